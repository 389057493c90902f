import { once } from 'node:events';
import type { OutgoingHttpHeaders } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { DEFAULT_CERTIFICATE_SETTINGS } from '@skep/model';

import { createRootCa, issueNodeCertificate } from '../../ca/authority.ts';
import { newNodeKey } from '../../testing/test-cluster.ts';
import type { AcmeAccount } from '../certificate-ports.ts';
import type { IssuanceError } from '../issuance-error.ts';
import { createKey } from '../x509/keys.ts';
import { openAccount } from './acme-account.ts';

type Reply = readonly [status: number, body: object | string, headers?: OutgoingHttpHeaders];

const problem = (type: string) => ({
  type: `urn:ietf:params:acme:error:${type}`,
  detail: `${type}\nat the CA.`,
});

/** The responses to requests for orders, in order. Pebble cannot be made to send most of them. */
let replies: Reply[] = [];
let server: Server;
let origin: string;
let account: AcmeAccount;

beforeAll(async () => {
  const nowMs = Date.now();
  const root = await createRootCa(nowMs);
  const { keyPem, csrPem } = await newNodeKey();
  const identity = { nodeId: 'ca', role: 'manager', clusterId: 'test', hosts: ['127.0.0.1'] } as const;
  const { certificatePem } = await issueNodeCertificate(root, {
    ...identity,
    csrPem,
    nowMs,
    validMs: 3_600_000,
  });
  server = createServer({ cert: certificatePem, key: keyPem }, (request, response) => {
    const directory = {
      newNonce: `${origin}/nonce`,
      newAccount: `${origin}/account`,
      newOrder: `${origin}/order`,
    };
    const [status, body, headers] = request.url === '/order' ? replies.shift()! : [200, directory];
    response.writeHead(status, { 'replay-nonce': 'nonce', location: `${origin}${request.url}`, ...headers });
    response.end(typeof body === 'string' ? body : JSON.stringify(body));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const settings = { ...DEFAULT_CERTIFICATE_SETTINGS, directoryUrl: origin, caPem: root.certificatePem };
  account = await openAccount(createKey(), { settings, signal: new AbortController().signal });
});

afterAll(() => {
  server.close();
});

test.each<[string, Reply, object]>([
  [
    'a rate limit',
    [429, problem('rateLimited'), { 'retry-after': '7200' }],
    { code: 'certificate.rateLimited', retryAfterMs: 7_200_000, params: { detail: 'rateLimited at the CA' } },
  ],
  [
    'an outage until a date',
    [503, '<html>', { 'retry-after': new Date(Date.now() + 86_400_000).toUTCString() }],
    { code: 'certificate.unavailable', retryAfterMs: expect.closeTo(86_400_000, -6) },
  ],
  ['a rejected name', [400, problem('rejectedIdentifier')], { code: 'certificate.rejected' }],
])('reports %s without a retry', async (_, reply, failure) => {
  replies = [reply, [201, {}]];
  await expect(account.createOrder('app.example.com')).rejects.toMatchObject({ failure });
  expect(replies).toHaveLength(1);
});

test('repeats a request whose nonce was rejected', async () => {
  replies = [
    [400, problem('badNonce')],
    [201, {}],
  ];
  expect(await account.createOrder('app.example.com')).toBe(`${origin}/order`);
});

test('passes on the Retry-After of an order that is being processed', async () => {
  replies = [[200, { status: 'processing' }, { 'retry-after': '3' }]];
  expect(await account.readOrder(`${origin}/order`, 'http-01')).toEqual({
    status: 'processing',
    retryAfterMs: 3000,
  });
});

test('gives up an order that the CA has deleted, but not after an internal error', async () => {
  const isLost = (reply: Reply): Promise<unknown> => {
    replies = [reply];
    return account
      .readOrder(`${origin}/order`, 'http-01')
      .catch((error: unknown) => (error as IssuanceError).failure.isOrderLost);
  };
  expect([await isLost([404, '']), await isLost([500, problem('serverInternal')])]).toEqual([
    true,
    undefined,
  ]);
});

test('does not send a request without TLS', async () => {
  await expect(account.respond(origin.replace('https', 'http'))).rejects.toThrow('ACME requires HTTPS');
});
