import fc from 'fast-check';
import { describe, expect, test } from 'vitest';

import {
  applyMembershipChange,
  initialMembership,
  isJoint,
  type Member,
  type MemberChange,
  type Membership,
  type MembershipChange,
} from './membership.ts';
import { hasQuorum } from './quorum.ts';

const member = (raftId: number): Member => ({
  raftId,
  nodeId: `n${String(raftId)}`,
  addr: `a${String(raftId)}`,
});

const anyId = fc.integer({ min: 1, max: 8 });
const anyChange: fc.Arbitrary<MemberChange> = fc.oneof(
  anyId.map((id): MemberChange => ({ kind: 'addVoter', member: member(id) })),
  anyId.map((id): MemberChange => ({ kind: 'addLearner', member: member(id) })),
  anyId.map((id): MemberChange => ({ kind: 'update', member: { ...member(id), addr: 'elsewhere' } })),
  anyId.map((raftId): MemberChange => ({ kind: 'remove', raftId })),
);
const anyStep: fc.Arbitrary<MembershipChange> = fc.record({
  transition: fc.constantFrom('auto', 'joint', 'jointExplicit'),
  changes: fc.array(anyChange, { maxLength: 4 }),
});

/** Returns the sequence of memberships that the steps produce. Rejected steps are skipped. */
function history(steps: readonly MembershipChange[]): readonly Membership[] {
  const all = [initialMembership([member(1), member(2), member(3)])];
  for (const step of steps) {
    const next = applyMembershipChange(all.at(-1) as Membership, step);
    if (next.ok) {
      all.push(next.value);
    }
  }
  return all;
}

function isSorted(ids: readonly number[]): boolean {
  return ids.every((id, i) => i === 0 || id > (ids[i - 1] ?? 0));
}

describe('any sequence of changes', () => {
  test('keeps every membership well formed', () => {
    fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 12 }), (steps) => {
        for (const current of history(steps)) {
          expect(current.voters.length).toBeGreaterThan(0);
          for (const ids of [
            current.voters,
            current.votersOutgoing,
            current.learners,
            current.learnersNext,
          ]) {
            expect(isSorted(ids)).toBe(true);
          }
          const inAny = new Set([
            ...current.voters,
            ...current.votersOutgoing,
            ...current.learners,
            ...current.learnersNext,
          ]);
          expect(current.members.map((item) => item.raftId)).toEqual([...inAny].sort((a, b) => a - b));
          // A learner is not a voter in either half. A demoted voter stays in the outgoing half until the joint
          // configuration ends.
          expect(
            current.learners.some((id) => current.voters.includes(id) || current.votersOutgoing.includes(id)),
          ).toBe(false);
          expect(current.learnersNext.every((id) => current.votersOutgoing.includes(id))).toBe(true);
          expect(current.removed.some((id) => inAny.has(id))).toBe(false);
          if (!isJoint(current)) {
            expect([current.learnersNext.length, current.autoLeave]).toEqual([0, false]);
          }
        }
      }),
    );
  });

  test('keeps the quorums of consecutive memberships overlapping', () => {
    const sides = fc.array(fc.boolean(), { minLength: 9, maxLength: 9 });
    fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 8 }), sides, (steps, side) => {
        const all = history(steps);
        for (const [i, current] of all.entries()) {
          const next = all[i + 1];
          if (next !== undefined) {
            const isOne = hasQuorum(current, (id) => side[id] === true);
            const isOther = hasQuorum(next, (id) => side[id] !== true);
            expect(isOne && isOther).toBe(false);
          }
        }
      }),
      { numRuns: 500 },
    );
  });

  test('gives the same result as one joint change or as simple changes', () => {
    fc.assert(
      fc.property(fc.uniqueArray(anyChange, { maxLength: 3, selector: idOf }), (changes) => {
        const start = initialMembership([member(1), member(2), member(3)]);
        const entered = applyMembershipChange(start, { transition: 'joint', changes });
        fc.pre(changes.length > 0 && entered.ok);
        const left = applyMembershipChange(entered.value, { transition: 'auto', changes: [] });
        // Additions first, so that no intermediate step removes the last voter.
        const ordered = [...changes].sort((a, b) => rank(a) - rank(b));
        let simple: Membership | undefined = start;
        for (const change of ordered) {
          const next = applyMembershipChange(simple, { transition: 'auto', changes: [change] });
          fc.pre(next.ok);
          simple = next.value;
        }
        const plain = (value: Membership): Membership => ({ ...value, removed: [...value.removed].sort() });
        expect(left.ok && plain(left.value)).toEqual(plain(simple));
      }),
    );
  });
});

function idOf(change: MemberChange): number {
  return change.kind === 'remove' ? change.raftId : change.member.raftId;
}

function rank(change: MemberChange): number {
  return ['addVoter', 'update', 'addLearner', 'remove'].indexOf(change.kind);
}

describe('invalid changes', () => {
  const start = initialMembership([member(1), member(2)]);
  test.each<[string, MemberChange[], string]>([
    ['an unknown member', [{ kind: 'remove', raftId: 9 }], 'member 9 is not part of the group'],
    [
      'a duplicate ID',
      [
        { kind: 'remove', raftId: 1 },
        { kind: 'remove', raftId: 1 },
      ],
      'member 1 is changed twice',
    ],
    [
      'removing all voters',
      [
        { kind: 'remove', raftId: 1 },
        { kind: 'remove', raftId: 2 },
      ],
      'leave no voter',
    ],
    [
      'an ID that is not positive',
      [{ kind: 'addVoter', member: member(0) }],
      'raft id 0 is not a positive integer',
    ],
  ])('rejects %s', (_name, changes, message) => {
    const rejected = applyMembershipChange(start, { transition: 'auto', changes });
    expect(rejected.ok ? '' : rejected.error.message).toContain(message);
  });

  test('rejects the reuse of a removed ID', () => {
    const without = applyMembershipChange(start, {
      transition: 'auto',
      changes: [{ kind: 'remove', raftId: 2 }],
    });
    const again = without.ok
      ? applyMembershipChange(without.value, {
          transition: 'auto',
          changes: [{ kind: 'addLearner', member: member(2) }],
        })
      : without;
    expect(again.ok ? '' : again.error.message).toContain('needs a new raft id');
  });

  test('rejects a second change during a joint configuration', () => {
    const joint = applyMembershipChange(start, {
      transition: 'jointExplicit',
      changes: [{ kind: 'addVoter', member: member(3) }],
    });
    const second = joint.ok
      ? applyMembershipChange(joint.value, { transition: 'auto', changes: [{ kind: 'remove', raftId: 1 }] })
      : joint;
    expect(second.ok ? '' : second.error.message).toContain('is in progress');
  });
});
