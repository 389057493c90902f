import type { Request, Response } from 'express';
import { expect, test } from 'vitest';

import { httpSafety, isForeignHost } from './http-safety.ts';
import { openContext } from './request-context.ts';

test.each([
  [{ 'x-forwarded-proto': 'https' }, 'max-age=31536000'],
  [{ 'x-forwarded-proto': 'http' }, undefined],
  [{}, undefined],
])('sends HSTS only behind a TLS proxy: %j', (forwarded, expected) => {
  const headersIn = { host: 'any.example', ...forwarded };
  const request = { headers: headersIn, path: '/', socket: {} } as unknown as Request;
  openContext(request, { listener: 'network', isSecure: true, hostname: 'manager-1' });
  const headers = new Map<string, unknown>();
  const response = { setHeader: (name: string, value: unknown) => headers.set(name, value) };
  httpSafety('manager-1')(request, response as unknown as Response, () => undefined);
  expect(headers.get('strict-transport-security')).toBe(expected);
  expect(headers.get('x-content-type-options')).toBe('nosniff');
});

test.each([
  ['127.0.0.1:8377', {}],
  ['[::1]:8377', {}],
  ['localhost:8377', {}],
  ['console.localhost', {}],
  ['manager-1:8377', {}],
  ['Manager-1.example.org.', {}],
  ['swarm.example.org', { 'sec-fetch-site': 'same-origin' }],
  ['swarm.example.org', { 'x-forwarded-for': '192.0.2.1' }],
  ['swarm.example.org:8377', { authorization: 'Bearer SKEP-x' }],
])('accepts the host %s with %j', (host, headers) => {
  expect(isForeignHost({ host, ...headers }, 'manager-1')).toBe(false);
});

test.each(['rebound.example:8377', '127.0.0.1.rebound.example', 'localhost.example', 'a:b:c', 'manager-12'])(
  'rejects the host %s as DNS rebinding',
  (host) => {
    expect(isForeignHost({ host, origin: `http://${host}` }, 'manager-1')).toBe(true);
  },
);
