import { expect, test } from 'vitest';

import { signedHeaders } from './s3-signature.ts';

const KEY = {
  region: 'us-east-1',
  accessKeyId: 'AKIAIOSFODNN7EXAMPLE',
  secretAccessKey: 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
};
const AT = Date.parse('2013-05-24T00:00:00Z');

/** The examples in the S3 API reference, "Signature Calculations for the Authorization Header". */
test.each([
  ['/?lifecycle=', 'fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543'],
  ['/?prefix=J&max-keys=2', '34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7'],
])('signs GET %s as the reference does', async (path, signature) => {
  const url = new URL(`https://examplebucket.s3.amazonaws.com${path}`);
  const headers = await signedHeaders({ method: 'GET', url, body: new Uint8Array() }, KEY, AT);
  expect(headers['authorization']).toMatch(new RegExp(`Signature=${signature}$`));
});
