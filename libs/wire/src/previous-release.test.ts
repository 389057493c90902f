import { expect, test } from 'vitest';

import type { TaskStatus } from '@skep/model';

import type { AssignmentChange, WireTask } from './assignments.ts';
import { forPreviousAgent, forPreviousLeader } from './previous-release.ts';

const status: TaskStatus = { state: 'running', atMs: 1, message: 'started' };
const withData: TaskStatus = { ...status, localData: ['/srv'] };

test('a previous leader gets statuses without local data', () => {
  expect(
    forPreviousLeader({ t: 'status', batch: 1, updates: [{ taskId: 'a', status: withData }] }),
  ).toStrictEqual({ t: 'status', batch: 1, updates: [{ taskId: 'a', status }] });
  expect(forPreviousLeader({ t: 'heartbeat' })).toStrictEqual({ t: 'heartbeat' });
});

const peer = { nodeId: 'n', hostname: 'n', addr: '10.0.0.1', isReady: true };
const policy = { serviceId: 's', allowTo: [], nodePorts: [] };
const task: Partial<WireTask> = { id: 't', status: withData, egress: { allowsMetadata: false } };

test.for([
  ['task', task, { id: 't', status }],
  ['peer', { ...peer, hasEncryptedLinks: true }, peer],
  ['portSettings', { publishIpv6: true, hasEncryptedLinks: true }, { publishIpv6: true }],
  ['policy', { ...policy, isQuarantined: true }, policy],
] as const)('a previous agent gets a %s without the new fields', ([kind, value, expected]) => {
  const change = { op: 'put', kind, id: 'x', value } as AssignmentChange;
  expect(forPreviousAgent(change)).toStrictEqual({ ...change, value: expected });
});
