import { defined } from '@skep/kernel';
import { describe, expect, test } from 'vitest';

import type { AssignmentChange, Assignments } from '@skep/wire';

import { applyAssignments, emptyAssignmentState, isInSequence } from './assignment-state.ts';

const peer = (id: string): AssignmentChange => ({
  op: 'put',
  kind: 'peer',
  id,
  value: { nodeId: id, hostname: id, addr: '10.0.0.1', isReady: true },
});
const update = (mode: Assignments['mode'], changes: AssignmentChange[], appliesTo?: string): Assignments =>
  defined({
    t: 'assignments',
    mode,
    resultsIn: 's.1',
    changes,
    appliesTo,
  });

describe('applyAssignments', () => {
  test('replaces the state with a complete update', () => {
    const state = emptyAssignmentState();
    applyAssignments(state, update('complete', [peer('a'), peer('b')]));
    applyAssignments(state, update('complete', [peer('b')]));
    expect([...state.peers.keys()]).toEqual(['b']);
  });

  test('applies an incremental update and returns what changed', () => {
    const state = emptyAssignmentState();
    applyAssignments(state, update('complete', [peer('a')]));
    const delta = applyAssignments(
      state,
      update('incremental', [
        { op: 'remove', kind: 'peer', id: 'a' },
        { op: 'remove', kind: 'task', id: 'unknown' },
        { op: 'put', kind: 'secret', id: 'x', value: { id: 'x', name: 'x', data: new Uint8Array([1]) } },
      ]),
    );
    expect(state.peers.size).toBe(0);
    expect(delta).toMatchObject({ hasPayloadChange: true });
    expect(delta.removedTaskIds.size).toBe(0);
  });
});

test('accepts an incremental update only on top of the version that it names', () => {
  expect(isInSequence(update('complete', []), undefined)).toBe(true);
  expect(isInSequence(update('incremental', [], 's.0'), 's.0')).toBe(true);
  expect(isInSequence(update('incremental', [], 's.0'), 's.9')).toBe(false);
  expect(isInSequence(update('incremental', []), undefined)).toBe(false);
});
