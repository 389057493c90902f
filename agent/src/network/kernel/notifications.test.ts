import { expect, test } from 'vitest';

import { decodeRemovals, decodeNftEvents } from './notifications.ts';

/** One message: length, type, flags, sequence, port, body. */
function message(type: number, hex: string): Buffer {
  const body = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  const header = Buffer.alloc(16);
  header.writeUInt32LE(16 + body.length, 0);
  header.writeUInt16LE(type, 4);
  return Buffer.concat([header, body]);
}

test('decodes removed addresses, routes and rules into object keys', () => {
  const datagram = Buffer.concat([
    // ifaddrmsg of 172.17.0.1/16; IFA_LOCAL, IFA_LABEL "skb0"
    message(21, '02 10 80 00 07000000  0800 0200 ac110001  0900 0300 736b623000 000000'),
    // rtmsg of 10.0.1.0/24; RTA_TABLE 5300, RTA_DST
    message(25, '02 18 00 00 fc 02 00 07 00000000  0800 0f00 b4140000  0800 0100 0a000100'),
    // A default route has no RTA_DST, and a small table number is only in the header.
    message(25, '02 00 00 00 fe 03 00 01 00000000'),
    // fib_rule_hdr; FRA_PRIORITY 9396
    message(33, '02 00 00 00 00 00 00 01 00000000  0800 0600 b4240000'),
    // Additions are ignored.
    message(24, '02 18 00 00 fc 02 00 07 00000000  0800 0100 0a000100'),
    message(25, '0a 40 00 00 fe 02 00 01 00000000 1400 0100 fd000001 00000000 00000000 00000000'),
  ]);
  expect(decodeRemovals(datagram)).toEqual([
    'address skb0 172.17.0.1/16',
    'route 5300 10.0.1.0/24',
    'route 254 0.0.0.0/0',
    'rule 9396',
    'route 254 fd00:1::/64',
  ]);
});

test('decodes changes to nft tables with family and name', () => {
  const datagram = Buffer.concat([
    // nfgenmsg; NFTA_TABLE_NAME "skep"
    message(0xa02, '02 00 0000  0900 0100 736b657000 000000'),
    // Chains "c": one with a hook, one without; and a rule of it.
    message(0xa03, '01 00 0000  0700 0100 667700 00  0600 0300 6300 0000  0400 0480'),
    message(0xa05, '01 00 0000  0700 0100 667700 00  0600 0300 6300 0000'),
    message(0xa08, '0a 00 0000  0700 0100 667700 00  0600 0200 6300 0000'),
    // A new element of a set, and the end of a transaction.
    message(0xa0c, '02 00 0000  0700 0100 667700 00'),
    message(0xa0f, '00 00 0000  0800 0100 00000005'),
  ]);
  expect(decodeNftEvents(datagram)).toEqual([
    { table: 'ip skep', what: 'table', isRemoval: true },
    { table: 'inet fw', what: 'chain', isRemoval: false, chain: 'c', isBase: true },
    { table: 'inet fw', what: 'chain', isRemoval: true, chain: 'c', isBase: false },
    { table: 'ip6 fw', what: 'rule', isRemoval: true, chain: 'c' },
  ]);
});
