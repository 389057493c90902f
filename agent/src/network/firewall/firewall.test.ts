import { describe, expect, test } from 'vitest';

import { isPortClosed } from './closed-ports.ts';
import { filterChains, hasRulesForDevices, parseForeignTable } from './foreign-table.ts';
import { renderOpenings } from './openings.ts';

type Rules = Readonly<Record<string, readonly (readonly object[])[]>>;

const jump = (target: string): object => ({ jump: { target } });
const goto = (target: string): object => ({ goto: { target } });
const counter = { counter: { packets: 0, bytes: 0 } };
const xt = (type: string, name: string): object => ({ xt: { type, name } });
const payload = (protocol: string, field: string, right: unknown): object => ({
  match: { op: '==', left: { payload: { protocol, field } }, right },
});
const meta = (key: string, right: unknown): object => ({
  match: { op: '==', left: { meta: { key } }, right },
});
const [accept, drop, reject] = [{ accept: null }, { drop: null }, { reject: null }];

/** Builds the output of `nft -j list table ip filter`. Rule handles count from 1. */
function listing(bases: Readonly<Record<string, [hook: string, policy: string]>>, rules: Rules): string {
  let handle = 0;
  const [family, table] = ['ip', 'filter'];
  return JSON.stringify({
    nftables: [
      { metainfo: { version: '1.0.6' } },
      { table: { family, name: table } },
      ...[...new Set([...Object.keys(bases), ...Object.keys(rules)])].map((name) => {
        const [hook, policy] = bases[name] ?? [];
        return { chain: { family, table, name, ...(hook ? { type: 'filter', hook, prio: 0, policy } : {}) } };
      }),
      ...Object.entries(rules).flatMap(([chain, list]) =>
        list.map((expr) => ({ rule: { family, table, chain, handle: (handle += 1), expr } })),
      ),
    ],
  });
}

const change = (text: string, devices: readonly string[] = ['skb*']): ReturnType<typeof renderOpenings> =>
  renderOpenings({ table: 'ip filter', content: parseForeignTable(text), ours: 'skep', devices });
const transaction = (text: string, devices: readonly string[] = ['skb*']): string[] =>
  change(text, devices)
    .transaction.split('\n')
    .filter((line) => line !== '');

const OWN = [
  'add chain ip filter skep',
  'flush chain ip filter skep',
  'add rule ip filter skep iifname "skb*" counter accept',
  'add rule ip filter skep oifname "skb*" counter accept',
];
const OWN_RULES = [
  [meta('iifname', 'skb*'), counter, accept],
  [meta('oifname', 'skb*'), counter, accept],
];

/** The structure of ufw's iptables rules. */
const UFW: Rules = {
  FORWARD: [
    [counter, jump('before')],
    [counter, jump('after')],
    [counter, jump('log')],
    [counter, jump('reject')],
  ],
  before: [[xt('match', 'conntrack'), counter, accept], [jump('user')]],
  user: [[payload('ip', 'saddr', '203.0.113.7'), counter, drop]],
  after: [],
  log: [[{ limit: { rate: 3 } }, counter, xt('target', 'LOG')]],
  reject: [],
};

describe('accepting container traffic in a foreign firewall', () => {
  test('inserts the jump after its rules and before it logs and drops', () => {
    expect(transaction(listing({ FORWARD: ['forward', 'drop'] }, UFW))).toEqual([
      ...OWN,
      'insert rule ip filter FORWARD position 3 counter jump skep',
    ]);
  });

  test('changes only what is misplaced or missing', () => {
    const [before, after, ...rest] = UFW['FORWARD'] ?? [];
    const FORWARD = [before ?? [], after ?? [], [counter, jump('skep')], ...rest];
    const base = { FORWARD: ['forward', 'drop'] as [string, string] };
    expect(transaction(listing(base, { ...UFW, FORWARD, skep: OWN_RULES }))).toEqual([]);
    // The firewall was reloaded after our jump, but its deny rules must come first.
    const moved = { ...UFW, FORWARD: [[counter, jump('skep')], ...(UFW['FORWARD'] ?? [])], skep: OWN_RULES };
    expect(transaction(listing(base, moved))).toEqual([
      'delete rule ip filter FORWARD handle 1',
      'insert rule ip filter FORWARD position 4 counter jump skep',
    ]);
    // A new interface pattern.
    expect(transaction(listing(base, { ...UFW, FORWARD, skep: OWN_RULES }), ['skb*', 'br0'])).toEqual([
      ...OWN,
      'add rule ip filter skep iifname "br0" counter accept',
      'add rule ip filter skep oifname "br0" counter accept',
    ]);
  });

  test('inserts the jump into the chain that rejects everything', () => {
    const zones: Rules = {
      fwd: [[meta('iifname', 'lo'), accept], [jump('zones')], [reject]],
      zones: [[meta('iifname', 'eth0'), goto('public')], [goto('public')]],
      public: [[payload('ip', 'saddr', '203.0.113.7'), drop], [reject]],
    };
    const text = listing({ fwd: ['forward', 'accept'] }, zones);
    expect(transaction(text)).toEqual([...OWN, 'insert rule ip filter public position 7 counter jump skep']);
    // A change to any of these chains can alter the default path.
    expect([...change(text).chains]).toEqual(['fwd', 'zones', 'public']);
  });

  test('inserts a jump before each default drop', () => {
    const rules: Rules = {
      fwd: [[jump('local')], [payload('ip', 'saddr', '10.9.0.0/16'), accept]],
      local: [[xt('match', 'addrtype'), { return: null }], [drop]],
    };
    expect(transaction(listing({ fwd: ['forward', 'drop'] }, rules))).toEqual([
      ...OWN,
      'insert rule ip filter local position 4 counter jump skep',
      'add rule ip filter fwd counter jump skep',
    ]);
  });

  test('leaves an open firewall alone and removes rules that are not needed', () => {
    const open = {
      fwd: ['forward', 'accept'] as [string, string],
      in: ['input', 'drop'] as [string, string],
    };
    const rules = { fwd: [[meta('iifname', 'eth1'), drop]], in: [] };
    expect(transaction(listing(open, rules))).toEqual([]);
    const opened = { ...rules, fwd: [...rules.fwd, [jump('skep')]], skep: OWN_RULES };
    const removal = [
      'delete rule ip filter fwd handle 2',
      'flush chain ip filter skep',
      'delete chain ip filter skep',
    ];
    expect(transaction(listing(open, opened))).toEqual(removal);
    expect(transaction(listing({ fwd: ['forward', 'drop'] }, opened), [])).toEqual(removal);
  });
});

test('detects a firewall that has rules for all our interfaces', () => {
  const zones = {
    fwd: [
      [meta('iifname', 'skb*'), goto('zone')],
      [meta('oifname', 'skx*'), accept],
    ],
    zone: [],
  };
  const table = parseForeignTable(listing({ fwd: ['forward', 'drop'] }, zones));
  expect(hasRulesForDevices(table, ['skb*', 'skx*'])).toBe(true);
  expect(hasRulesForDevices(table, ['skb*', 'skv*'])).toBe(false);
});

describe('a port that the cluster needs', () => {
  const vxlan = { protocol: 'udp', number: 4789 } as const;
  const isClosed = (rules: readonly (readonly object[])[], policy = 'drop', more: Rules = {}): boolean => {
    const table = parseForeignTable(listing({ INPUT: ['input', policy] }, { INPUT: rules, ...more }));
    const base = table.get('INPUT');
    return base !== undefined && isPortClosed(table, base, vxlan);
  };
  const usual = [
    [meta('iifname', 'lo'), accept],
    [xt('match', 'conntrack'), accept],
    [{ match: { op: 'in', left: { ct: { key: 'state' } }, right: ['established', 'related'] } }, accept],
    [meta('l4proto', { set: ['icmp', 'ipv6-icmp'] }), accept],
    [payload('tcp', 'dport', 22), accept],
    [payload('udp', 'dport', { range: [60_000, 61_000] }), accept],
  ];

  test('is closed if no rule accepts it', () => {
    expect(isClosed(usual)).toBe(true);
    expect(isClosed([...usual, [reject]], 'accept')).toBe(true);
    // An accept in a chain that only other ports reach.
    expect(
      isClosed([...usual, [payload('tcp', 'dport', 22), jump('limited')]], 'drop', { limited: [[accept]] }),
    ).toBe(true);
  });

  test('VRRP is closed unless a rule accepts its protocol', () => {
    const dropsVrrp = (...opening: object[]): boolean => {
      const rules = [...usual, [payload('th', 'dport', '@ports'), accept], [...opening, accept]];
      const table = parseForeignTable(listing({ INPUT: ['input', 'drop'] }, { INPUT: rules }));
      return isPortClosed(table, table.get('INPUT')!, { protocol: 'vrrp' });
    };
    expect(dropsVrrp(xt('match', 'udp'))).toBe(true);
    expect([meta('l4proto', 112), payload('ip', 'protocol', 'vrrp')].map((each) => dropsVrrp(each))).toEqual([
      false,
      false,
    ]);
  });

  test('is open if a rule accepts it, or accepts everything from some source', () => {
    expect(isClosed(usual, 'accept')).toBe(false);
    for (const opening of [
      payload('udp', 'dport', 4789),
      payload('udp', 'dport', { set: [53, { range: [4000, 5000] }] }),
      payload('th', 'dport', '@cluster'),
      payload('ip', 'saddr', { prefix: { addr: '10.0.0.0', len: 8 } }),
      meta('iifname', 'eth1'),
    ]) {
      expect(isClosed([...usual, [opening, accept]])).toBe(false);
    }
    expect(isClosed([...usual, [xt('match', 'conntrack'), payload('udp', 'dport', 4789), accept]])).toBe(
      false,
    );
    const vmap = { vmap: { key: { meta: { key: 'iifname' } }, data: { set: [['eth1', jump('inside')]] } } };
    expect(isClosed([...usual, [vmap]], 'drop', { inside: [[accept]] })).toBe(false);
  });
});

test('lists only forward and input filter chains', () => {
  const chain = (more: object): object => ({ chain: { family: 'ip', table: 'filter', name: 'c', ...more } });
  const text = JSON.stringify({
    nftables: [
      chain({ type: 'filter', hook: 'forward', policy: 'drop' }),
      chain({ family: 'inet', type: 'filter', hook: 'input' }),
      chain({ family: 'bridge', type: 'filter', hook: 'forward' }),
      chain({ type: 'nat', hook: 'input' }),
      chain({}),
    ],
  });
  expect(filterChains(text)).toEqual([
    { table: 'ip filter', name: 'c', hook: 'forward' },
    { table: 'inet filter', name: 'c', hook: 'input' },
  ]);
  expect(filterChains('none')).toEqual([]);
});
