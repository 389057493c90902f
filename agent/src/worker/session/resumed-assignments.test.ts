import type { AssignmentChange, Assignments } from '@skep/wire';
import { expect, test } from 'vitest';

import { endpoint, owner } from '../../proxy/testing/assignments.ts';
import { applyAssignments, emptyAssignmentState } from '../state/assignment-state.ts';
import { withoutRetention } from './resumed-assignments.ts';

const putEndpoint = (id: string, nodeId: string, networkId: string): AssignmentChange => ({
  op: 'put',
  kind: 'endpoint',
  id,
  value: { ...endpoint('web', '10.0.0.2', nodeId), networkId },
});
const putSecret = (id: string, byte: number): AssignmentChange => ({
  op: 'put',
  kind: 'secret',
  id,
  value: { id, name: id, data: Uint8Array.of(byte) },
});

test('a resumed session keeps what is retained, and replaces the rest', () => {
  const state = emptyAssignmentState();
  const held: AssignmentChange[] = [
    { op: 'put', kind: 'routes', id: 'kept', value: owner('kept', { '': 'a.test' }) },
    putEndpoint('remote', 'other', 'ingress'),
    putEndpoint('own', 'self', 'ingress'),
    putEndpoint('elsewhere', 'other', 'net1'),
    ...['same', 'changed', 'revoked'].map((id) => putSecret(id, 1)),
  ];
  applyAssignments(state, { t: 'assignments', mode: 'complete', resultsIn: '1', changes: held });
  const update: Assignments = {
    t: 'assignments',
    mode: 'incremental',
    appliesTo: '1',
    resultsIn: '2',
    retained: { kinds: ['routes'], networkIds: ['ingress'] },
    changes: [putSecret('same', 1), putSecret('changed', 2)],
  };
  expect(withoutRetention(update, state, 'self').changes.map(({ op, id }) => `${op} ${id}`)).toEqual([
    'put changed',
    'remove revoked',
    'remove own',
    'remove elsewhere',
  ]);
});
