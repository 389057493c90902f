import type { Service, Task, TaskReason, Volume } from '@skep/model';

import { claimsOf, identityOf, type SlotSpec } from '../../core/tasks/claims.ts';
import { isBinding, locate, type Location } from '../copies/locate.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import { WAIT, nodeNames } from '../copies/wait-reasons.ts';

export type FitTask = SlotSpec & Partial<Pick<Task, 'nodeId' | 'specVersion'>>;

interface ClaimLocation extends Location {
  /** The copies that hold the task's data. */
  readonly local: readonly Volume[];
}

export function locationsOf(index: VolumeIndex, service: Service, task: FitTask): ClaimLocation[] {
  const node = index.tx.get('node', task.nodeId ?? '');
  return claimsOf(service, task, node && identityOf(node)).map((claim) => {
    const location = locate(index, { service, task, claim });
    return { ...location, local: (location.required ?? []).filter((copy) => isBinding(claim, copy)) };
  });
}

/** Why one volume rules out a node. Volume failover is ignored: a node without the data is never recommended. */
export function volumeRejection(
  { wait, required = [], excluded = [] }: Location,
  nodeId: string,
): TaskReason | undefined {
  if (wait !== undefined) {
    return wait.reason;
  }
  const stale = excluded.find((copy) => copy.nodeId === nodeId);
  if (stale !== undefined) {
    return WAIT.stale(stale.name, [stale]).reason;
  }
  const [first] = required;
  return first === undefined || required.some((copy) => copy.nodeId === nodeId)
    ? undefined
    : { code: 'sched.volumeElsewhere', params: { volume: first.name, nodes: nodeNames(required) } };
}
