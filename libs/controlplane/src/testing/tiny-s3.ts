import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';

import type { BackupBucket } from '@skep/model';

import { signedHeaders } from '../features/backups/storage/s3-signature.ts';

const KEY = { region: 'eu-west-1', accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret-of-the-bucket' };
const PAGE = 3;

interface TinyS3Options {
  readonly tls?: { readonly key: Buffer; readonly cert: Buffer };
  readonly secretAccessKey?: string;
}

/** Fake S3 server with one bucket. It verifies signatures and paginates listings. */
export class TinyS3 {
  readonly objects = new Map<string, Buffer>();
  /** Failures of the next requests, one each. `reset` closes the connection in the middle of the response. */
  readonly faults: ({ readonly status: number; readonly retryAfter?: string } | 'reset')[] = [];
  /** The `x-amz-date` of each request. */
  readonly dates: string[] = [];
  isVersioned = false;
  readonly #server: Server;
  readonly #scheme: string;
  readonly #key: typeof KEY;

  constructor({ tls, secretAccessKey = KEY.secretAccessKey }: TinyS3Options = {}) {
    this.#key = { ...KEY, secretAccessKey };
    const serve = (request: IncomingMessage, response: ServerResponse): void =>
      void this.#serve(request, response);
    this.#server = tls === undefined ? createServer(serve) : createTlsServer(tls, serve);
    this.#scheme = tls === undefined ? 'http' : 'https';
  }

  async start(address = '127.0.0.1', listenPort = 0): Promise<BackupBucket> {
    await new Promise<void>((resolve) => this.#server.listen(listenPort, address, resolve));
    const { port } = this.#server.address() as AddressInfo;
    const endpoint = `${this.#scheme}://${address}:${String(port)}`;
    return { type: 's3', endpoint, bucket: 'backups', prefix: 'skep/', isPathStyle: true, ...this.#key };
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  #fail(response: ServerResponse): boolean {
    const fault = this.faults.shift();
    if (fault === 'reset') {
      response.writeHead(200, { 'content-length': '100' }).write('half', () => response.destroy());
    } else if (fault !== undefined) {
      response
        .writeHead(fault.status, fault.retryAfter === undefined ? {} : { 'retry-after': fault.retryAfter })
        .end();
    }
    return fault !== undefined;
  }

  /** Every second page is empty, as in a bucket with many delete markers. */
  #page(query: URLSearchParams): string {
    const [kind, after = ''] = (query.get('continuation-token') ?? 'keys').split('+=');
    const keys = [...this.objects.keys()]
      .sort()
      .filter((each) => each.startsWith(query.get('prefix') ?? '') && each > after);
    const page = kind === 'keys' ? keys.slice(0, PAGE) : [];
    const token = `${kind === 'keys' ? 'gap' : 'keys'}+=${page.at(-1) ?? after}`;
    const isTruncated = keys.length > page.length;
    return [
      `<ListBucketResult><IsTruncated>${String(isTruncated)}</IsTruncated>`,
      isTruncated ? `<NextContinuationToken>${token}</NextContinuationToken>` : '',
      ...page.map((each) => `<Contents><Key>${each}</Key></Contents>`),
      '</ListBucketResult>',
    ].join('');
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request as AsyncIterable<Buffer>) {
      chunks.push(chunk);
    }
    const body = Buffer.concat(chunks);
    const { method = '', headers } = request;
    this.dates.push(String(headers['x-amz-date']));
    if (this.#fail(response)) {
      return;
    }
    const url = new URL(request.url ?? '', `http://${headers.host ?? ''}`);
    const time = String(headers['x-amz-date']).replace(
      /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)/,
      '$1-$2-$3T$4:$5:',
    );
    const atMs = Date.parse(time);
    const expected = Number.isNaN(atMs) ? {} : await signedHeaders({ method, url, body }, this.#key, atMs);
    const reject = (status: number, code: string): void => {
      response.writeHead(status).end(`<Error><Code>${code}</Code><Message>No.</Message></Error>`);
    };
    const [, bucket, ...rest] = url.pathname.split('/');
    const key = rest.join('/');
    const stored = this.objects.get(key);
    if (headers.authorization === undefined || headers.authorization !== expected['authorization']) {
      reject(403, 'SignatureDoesNotMatch');
    } else if (bucket !== 'backups') {
      reject(404, 'NoSuchBucket');
    } else if (method === 'PUT') {
      // A bucket with Object Lock does the same.
      if (headers['content-md5'] === createHash('md5').update(body).digest('base64')) {
        this.objects.set(key, body);
        // As on R2, the header does not depend on versioning.
        response.writeHead(200, { 'x-amz-version-id': 'v1' }).end();
      } else {
        reject(400, 'InvalidRequest');
      }
    } else if (method === 'DELETE') {
      this.objects.delete(key);
      response.writeHead(204, this.isVersioned ? { 'x-amz-delete-marker': 'true' } : {}).end();
    } else if (key === '') {
      response.end(this.#page(url.searchParams));
    } else if (stored === undefined) {
      reject(404, 'NoSuchKey');
    } else {
      response.end(stored);
    }
  }
}

// Run as a program, it serves the hosts of the lab: `tiny-s3.ts ADDRESS PORT SECRET-KEY`.
if (import.meta.main) {
  const [address, port, secretAccessKey = ''] = process.argv.slice(2);
  await new TinyS3({ secretAccessKey }).start(address, Number(port));
}
