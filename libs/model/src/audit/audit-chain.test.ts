import { createHash } from 'node:crypto';

import { expect, test } from 'vitest';

import { ChainVerifier, linkAfter, type ChainExpectations, type ChainReport } from './audit-chain.ts';

type Entry = Parameters<ChainVerifier['add']>[0];

const RECORD = {
  atMs: 5,
  actor: { name: 'user:ada', from: '10.0.0.9', via: 'cli' },
  user: { id: 'u1', name: 'ada' },
  credential: { type: 'token', id: 't1', name: 'ci' },
  action: 'user.update',
  target: { kind: 'user', id: 'u2', name: 'bob' },
  project: 'staging',
  outcome: 'ok',
  detail: 'role',
  changes: [{ kind: 'user', name: 'bob', path: 'role', before: '"admin"', after: '"viewer"' }],
  requestId: 'r1',
} satisfies Omit<Entry, 'id'>;

const headOf = (entry: Entry | undefined) => entry?.chain && { ...entry.chain, atMs: entry.atMs };

/** Appends entries to a chain, oldest first. Each has its number as time. */
function extend(chain: readonly Entry[], count: number, prefix = 'e'): Entry[] {
  const entries = [...chain];
  for (let number = chain.length + 1; number <= chain.length + count; number += 1) {
    const id = `${prefix}${String(number)}`;
    const record = { ...RECORD, atMs: number, requestId: id };
    entries.push({ ...record, id, chain: linkAfter(headOf(entries.at(-1)), record) });
  }
  return entries;
}

const CHAIN = extend([], 6);
const UNCHAINED = { ...RECORD, id: 'x' };

function verify(entries: readonly Entry[], expected: ChainExpectations = {}): ChainReport {
  const verifier = new ChainVerifier({ head: headOf(CHAIN.at(-1)), ...expected });
  entries.toReversed().forEach((entry) => verifier.isDone || verifier.add(entry));
  return verifier.finish();
}

test('the hash has the documented format', () => {
  const text = String.raw`[1,null,null,5,"r1","user:ada","10.0.0.9","cli","u1","ada","token","t1","ci","user.update","user","u2","bob","staging","ok","role",null,"user","bob","role","\"admin\"","\"viewer\""]`;
  expect(linkAfter(undefined, RECORD).hash).toBe(createHash('sha256').update(text).digest('hex'));
});

test('accepts an intact chain, also with entries newer than the head', () => {
  expect(verify(CHAIN)).toEqual({ verified: 6, unchained: 0, branches: 0, problemCount: 0, problems: [] });
  expect(verify(extend(CHAIN, 2))).toMatchObject({ verified: 8, branches: 0, problems: [] });
});

test('reports a modified entry once', () => {
  const entries = CHAIN.with(2, { ...CHAIN[2]!, outcome: 'denied' });
  expect(verify(entries).problems).toEqual([{ type: 'modified', id: 'e3' }]);
});

test('reports every removed range, including both ends', () => {
  for (let from = 1; from <= 6; from += 1) {
    for (let to = from; to <= 6; to += 1) {
      expect(verify(CHAIN.toSpliced(from - 1, to - from + 1)).problems).toEqual([
        { type: 'missing', from, to },
      ]);
    }
  }
});

test('detects a copied, moved or unchained entry at every position', () => {
  for (let at = 0; at <= 6; at += 1) {
    for (const [index, entry] of CHAIN.entries()) {
      expect(verify(CHAIN.toSpliced(at, 0, entry)).problems).not.toEqual([]);
      const moved = CHAIN.toSpliced(index, 1).toSpliced(at, 0, entry);
      expect(verify(moved).problemCount > 0).toBe(moved[index] !== entry);
    }
    expect(verify(CHAIN.toSpliced(at, 0, UNCHAINED))).toMatchObject(
      at === 0 ? { unchained: 1, problems: [] } : { problems: [{ type: 'inserted', id: 'x' }] },
    );
  }
});

test('a gap does not cast doubt on the entries before the chain', () => {
  expect(verify([UNCHAINED, ...CHAIN.toSpliced(2, 1)]).problems).toEqual([
    { type: 'missing', from: 3, to: 3 },
  ]);
});

test('nothing can precede the creation of the cluster', () => {
  const record = { ...RECORD, action: 'cluster.init' };
  const first = { ...record, id: 'e1', chain: linkAfter(undefined, record) };
  expect(verify([UNCHAINED, first], { head: headOf(first) }).problems).toEqual([
    { type: 'inserted', id: 'x' },
  ]);
});

test('excuses only the entries that expired or were excluded', () => {
  expect(verify(CHAIN.slice(2), { expiredBeforeMs: 3 }).problems).toEqual([]);
  expect(verify(CHAIN.slice(3), { expiredBeforeMs: 3 }).problems).toMatchObject([{ type: 'missing', to: 3 }]);
  expect(verify([], { expiredBeforeMs: 7 }).problems).toEqual([]);
  expect(verify(CHAIN.slice(3), { from: 4 }).problems).toEqual([]);
  expect(verify(CHAIN.slice(3), { from: 3 }).problems).toEqual([{ type: 'missing', from: 3, to: 3 }]);
});

test('accepts the entries that a restore or a downgrade left behind', () => {
  const restored = extend(CHAIN.slice(0, 3), 2, 'r');
  const afterRestore = verify([...CHAIN, ...restored.slice(3)], { head: headOf(restored.at(-1)) });
  expect(afterRestore).toMatchObject({ verified: 8, branches: 1, problems: [] });
  const afterDowngrade = verify([...extend([], 2, 'old'), UNCHAINED, ...CHAIN]);
  expect(afterDowngrade).toMatchObject({ verified: 8, unchained: 1, branches: 1, problems: [] });
});

test('an outside hash reveals a chain that was rewritten', () => {
  const rewritten = extend([], 6, 'forged');
  const expected = { head: undefined, isExcerpt: true, hash: CHAIN[4]?.chain?.hash };
  expect(verify(CHAIN.slice(2), expected).problems).toEqual([]);
  expect(verify(rewritten, expected).problems).toEqual([{ type: 'hashNotFound' }]);
});
