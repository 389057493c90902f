import { createHash } from 'node:crypto';

import { AwsV4Signer } from 'aws4fetch';

import type { BackupBucket } from '@skep/model';

interface Request {
  readonly method: string;
  readonly url: URL;
  readonly body: Uint8Array;
}

/** Returns the Signature Version 4 headers of an S3 request. The signature covers the body. */
export async function signedHeaders(
  { method, url, body }: Request,
  { region, accessKeyId, secretAccessKey }: Pick<BackupBucket, 'region' | 'accessKeyId' | 'secretAccessKey'>,
  nowMs: number,
): Promise<Record<string, string>> {
  const signer = new AwsV4Signer({
    service: 's3',
    region,
    accessKeyId,
    secretAccessKey,
    method,
    url: url.href,
    datetime: new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, ''),
    // By default, the signer does not sign the body.
    headers: {
      'x-amz-content-sha256': createHash('sha256').update(body).digest('hex'),
      // Buckets with Object Lock reject a PUT without a checksum.
      ...(method === 'PUT' ? { 'content-md5': createHash('md5').update(body).digest('base64') } : {}),
    },
  });
  const { headers } = await signer.sign();
  return Object.fromEntries(headers);
}
