import { expect, test } from 'vitest';

import { parseForeignTable } from './foreign-table.ts';
import { ipv4OnlyRestriction } from './port-restrictions.ts';

const match = (left: object, right: unknown, op = '=='): object => ({ match: { op, left, right } });
const field = (protocol: string, name: string): object => ({ payload: { protocol, field: name } });
const port = (right: unknown): object => match(field('tcp', 'dport'), right);
const source = (op: string): object => match(field('ip', 'saddr'), '192.0.2.1', op);
const tcp = match({ meta: { key: 'l4proto' } }, 'tcp');
const xt = (name: string): object => ({ xt: { type: 'match', name } });
const [accept, drop, jump] = [{ accept: null }, { drop: null }, { jump: { target: 'inner' } }];

type Rules = readonly (readonly object[])[];

function isClosed(forward: Rules, inner: Rules): boolean {
  const names = { family: 'ip', table: 'host' };
  const nftables = [
    { chain: { ...names, name: 'forward', type: 'filter', hook: 'forward', policy: 'drop' } },
    { chain: { ...names, name: 'inner' } },
    ...Object.entries({ forward, inner }).flatMap(([chain, rules]) =>
      rules.map((expr, handle) => ({ rule: { chain, handle, expr } })),
    ),
  ];
  const tables = new Map([['ip host', parseForeignTable(JSON.stringify({ nftables }))]]);
  const published = { protocol: 'tcp', port: 8080, targetPort: 80, targets: ['10.0.0.0/24'] } as const;
  return (
    ipv4OnlyRestriction({ tables, ours: 'skep-forward', uplinks: ['eth0'], devices: ['skv*'] }, published) !==
    undefined
  );
}

test.each<[string, boolean, Rules, Rules?]>([
  ['the default drop', false, [[jump]], [[drop]]],
  ['a range of ports', true, [[port({ range: [70, 90] }), drop]]],
  ['an allow list in another chain', true, [[port(80), jump]], [[source('=='), { return: null }], [drop]]],
  ['an allow list for all ports', true, [[source('!='), drop]]],
  ['a block list for all ports', false, [[source('=='), drop]]],
  [
    'a drop after the port was accepted',
    false,
    [
      [port(80), accept],
      [source('!='), drop],
    ],
  ],
  [
    'a drop after translated connections were accepted',
    false,
    [
      [match({ ct: { key: 'status' } }, 'dnat', 'in'), accept],
      [tcp, drop],
    ],
  ],
  ['a check of TCP flags', false, [[match({ '&': [field('tcp', 'flags'), 'syn'] }, 'syn', '!='), drop]]],
  [
    "the tasks' subnet",
    true,
    [[match(field('ip', 'daddr'), { prefix: { addr: '10.0.0.0', len: 8 } }), drop]],
  ],
  ['another subnet', false, [[match(field('ip', 'daddr'), { prefix: { addr: '10.1.0.0', len: 16 } }), drop]]],
  ['an unreadable port of iptables', true, [[tcp, xt('conntrack'), drop]]],
  ['an unreadable state of iptables', false, [[xt('conntrack'), drop]]],
  ['another protocol', false, [[match(field('udp', 'dport'), 80), drop]]],
])('%s closes the port on IPv6: %s', (_, expected, forward, inner = []) => {
  expect(isClosed(forward, inner)).toBe(expected);
});
