import { requireIp } from '@skep/kernel';
import { expect, test } from 'vitest';

import { encodeBatch } from './netlink.ts';
import { redirectPorts } from './port-redirect.ts';

test('a redirect is one transaction in which only the delimiters are unacknowledged', () => {
  const address = requireIp('127.0.0.11');
  const requests = redirectPorts('dns', [
    { protocol: 'udp', address, port: 53, toPort: 65_053 },
    { protocol: 'tcp', address, port: 53, toPort: 65_053 },
  ]);
  expect(requests.map(({ type, isSilent }) => [type.toString(16), isSilent ?? false])).toEqual([
    ['10', true],
    ['a00', false],
    ['a02', false],
    ['a00', false],
    ['a03', false],
    ['a03', false],
    ['a06', false],
    ['a06', false],
    ['a06', false],
    ['a06', false],
    ['a06', false],
    ['11', true],
  ]);
  const [, , , , , , rule] = requests;
  for (const part of ['7f00000b', '0035', 'fe1d']) {
    expect(rule?.body.toString('hex')).toContain(part);
  }
  // Flags: NLM_F_REQUEST, plus NLM_F_ACK except for the batch delimiters.
  const [begin, table] = requests.map((request) => encodeBatch([request], 1).readUInt16LE(6));
  expect([begin, (table ?? 0) & 0x5]).toEqual([0x1, 0x5]);
});

test('NAT mode uses one rule per protocol', () => {
  const redirect = { protocol: 'udp', address: requireIp('127.0.0.11'), port: 53, toPort: 65_053 } as const;
  const requests = redirectPorts('dns', [redirect, { ...redirect, protocol: 'tcp' }], 'translating');
  expect(requests.map(({ type }) => type.toString(16))).toEqual([
    '10',
    'a00',
    'a02',
    'a00',
    'a03',
    'a06',
    'a06',
    '11',
  ]);
  expect(requests[5]?.body.includes('nat\0')).toBe(true);
});
