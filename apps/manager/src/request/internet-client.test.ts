import type { IncomingHttpHeaders } from 'node:http';

import { expect, test } from 'vitest';

import { suggestsInternet } from './internet-client.ts';

const HOSTNAME = 'manager-1.example.com';
const REMOTE = { localAddress: '10.0.0.1', remoteAddress: '10.0.0.9' };

test.each<[IncomingHttpHeaders, boolean]>([
  [{ host: '10.0.0.1:8377' }, false],
  [{ host: '[fd00::1]:8377' }, false],
  [{ host: 'localhost:8377' }, false],
  [{ host: 'skep.internal', 'x-forwarded-for': '10.0.0.7' }, false],
  [{ host: `${HOSTNAME}:8377` }, false],
  [{}, false],
  [{ host: 'skep.example.com' }, true],
  [{ host: 'Skep.Example.com.:8377', 'x-forwarded-for': '10.0.0.7' }, true],
  [{ host: 'skep.example.com:x' }, true],
  [{ host: '203.0.113.1' }, true],
  [{ host: '10.0.0.1:8377', 'x-forwarded-host': 'skep.example.com' }, true],
  [{ host: 'skep.internal', 'x-real-ip': '203.0.113.7' }, true],
])('a private peer with %j may be on the internet: %s', (headers, expected) => {
  expect(suggestsInternet(headers, REMOTE, HOSTNAME)).toBe(expected);
});

test("a proxy on the manager's host can serve its host name", () => {
  const local = { localAddress: '127.0.0.1', remoteAddress: '127.0.0.1' };
  expect(suggestsInternet({ host: HOSTNAME }, local, HOSTNAME)).toBe(true);
});
