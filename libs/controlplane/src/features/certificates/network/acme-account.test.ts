import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import type { OutgoingHttpHeaders } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { DEFAULT_CERTIFICATE_SETTINGS } from '@skep/model';

import { createRootCa, issueNodeCertificate } from '../../../cluster/ca/authority.ts';
import { createKey } from '../../../cluster/ca/keys.ts';
import { newNodeKey } from '../../../testing/test-cluster.ts';
import type { AcmeAccount, NetworkContext } from '../certificate-ports.ts';
import type { IssuanceError } from '../issuance-error.ts';
import { openAccount } from './acme-account.ts';
import { renewalInfo } from './renewal-info.ts';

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
let context: NetworkContext;
/** The paths and payloads of the requests that got one of `replies`. */
const requests: [string, object][] = [];
let isBindingRequired = false;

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
      renewalInfo: `${origin}/ari/`,
    };
    void text(request).then((jws) => {
      const { url = '' } = request;
      const payload = JSON.parse(
        Buffer.from(/"payload":"(.*?)"/.exec(jws)?.[1] ?? '', 'base64url').toString() || '{}',
      ) as object;
      let reply: Reply = [200, directory, { location: `${origin}/account/1` }];
      if (/^\/(order|ari)/.test(url)) {
        requests.push([url, payload]);
        reply = replies.shift()!;
      } else if (url === '/account' && isBindingRequired && !('externalAccountBinding' in payload)) {
        reply = [401, problem('externalAccountRequired')];
      }
      const [status, body, headers] = reply;
      response.writeHead(status, { 'replay-nonce': 'nonce', location: `${origin}${url}`, ...headers });
      response.end(typeof body === 'string' ? body : JSON.stringify(body));
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const settings = { ...DEFAULT_CERTIFICATE_SETTINGS, directoryUrl: origin, caPem: root.certificatePem };
  context = { settings, signal: new AbortController().signal };
  account = await openAccount(createKey(), context);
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
  [
    'a Retry-After that does not bind',
    [403, problem('unauthorized'), { 'retry-after': '86400' }],
    { retryAfterMs: undefined },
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

test('gives up after six rejected nonces', async () => {
  replies = Array.from({ length: 7 }, (): Reply => [400, problem('badNonce')]);
  await expect(account.createOrder('app.example.com')).rejects.toMatchObject({
    failure: { code: 'certificate.unavailable' },
  });
  expect(replies).toHaveLength(1);
});

test('rejects a response that is not an order', async () => {
  replies = [[200, '<html>']];
  await expect(account.readOrder(`${origin}/order`, 'http-01')).rejects.toThrow('invalid ACME order');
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

test('finds the account at a CA that requires the binding for a lookup', async () => {
  isBindingRequired = true;
  await expect(openAccount(createKey(), context)).rejects.toThrow('externalAccountRequired');
  const settings = { ...context.settings, externalAccount: { keyId: 'kid', hmacKey: 'a2V5' } };
  await expect(openAccount(createKey(), { ...context, settings })).resolves.toBeDefined();
});

test('requests renewal information, and names the replaced certificate unless the CA rejects that', async () => {
  const command =
    'req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=a -set_serial 0x87654321 -addext subjectKeyIdentifier=010203 -addext authorityKeyIdentifier=keyid:always';
  const output = execFileSync('openssl', command.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  const chainPem = output.slice(output.indexOf('-----BEGIN CERT')) + context.settings.caPem!;
  const [start, end] = ['1970-01-01T00:00:01Z', '1970-01-01T01:00:02.000000001+01:00'];
  replies = [
    [200, { suggestedWindow: { start: end, end: start } }],
    [200, { suggestedWindow: { start, end } }, { 'retry-after': '60' }],
    [409, problem('alreadyReplaced')],
    [201, {}],
  ];
  await expect(renewalInfo(chainPem, context)).rejects.toThrow('invalid renewal window');
  expect(await renewalInfo(chainPem, context)).toEqual({ startMs: 1000, endMs: 2000, retryAfterMs: 60_000 });
  await account.createOrder('a', chainPem);
  const identifiers = [{ type: 'dns', value: 'a' }];
  expect(requests.slice(-3)).toEqual([
    ['/ari/AQID.AIdlQyE', {}],
    ['/order', { identifiers, replaces: 'AQID.AIdlQyE' }],
    ['/order', { identifiers }],
  ]);
});
