import { expect, test } from 'vitest';

import type { DeploymentRow, ServiceRow } from '../../../live/rows.ts';
import { endState } from './end-state.ts';

const service = (failedSlots?: number) =>
  ({ id: 's1', spec: { name: 'web' }, updateStatus: { state: 'completed', failedSlots } }) as ServiceRow;
const failedBy = (name: string) => ({ state: 'failed', failure: { service: name, message: '' } }) as const;

test.each<[Partial<DeploymentRow>, number | undefined, string]>([
  [{ state: 'live' }, undefined, 'rollout.completed'],
  [{ state: 'live' }, 1, 'rollout.completedWithFailures'],
  [{ state: 'inProgress' }, undefined, 'deployment.inProgress'],
  [failedBy('web'), 1, 'deployment.failed'],
  [{ ...failedBy('db'), kind: 'stack' }, undefined, 'rollout.completed'],
])('a completed update with the deployment %j and %s failed slots is %s', (latest, failedSlots, label) => {
  const rows = [failedBy('web'), latest].map(
    (row, sequence) =>
      ({ id: String(sequence), kind: 'service', serviceIds: ['s1'], sequence, ...row }) as DeploymentRow,
  );
  expect(endState(service(failedSlots), rows).label).toBe(label);
});
