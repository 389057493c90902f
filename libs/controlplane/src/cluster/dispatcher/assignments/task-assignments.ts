import { isStatusStale, originServiceIdOf, stopSettingsOf } from '@skep/model';
import type { WireTask } from '@skep/wire';

import type { AssignmentView } from './assignment-view.ts';
import type { DesiredObject } from './change-cache.ts';
import { egressOf } from './task-egress.ts';
import { withRevisionDigest } from './task-image.ts';
import { withPreflight } from './task-preflight.ts';
import { portCheckOf } from './task-traffic.ts';
import { isAssigned, toWireTask } from './wire-objects.ts';

/** Returns the assignment of a task, or nothing if the node must not run it. */
export function desiredTask(view: AssignmentView, id: string, nodeId: string): DesiredObject | undefined {
  const task = view.tx.get('task', id);
  if (task?.nodeId !== nodeId || !isAssigned(task)) {
    return undefined;
  }
  const service = view.tx.get('service', task.serviceId);
  const value = toWireTask(withPreflight(withRevisionDigest(view, task), service), service);
  const portCheck = portCheckOf(task, service, view.tx.cluster());
  const egress = egressOf(view.tx.get('service', originServiceIdOf(task)));
  const change = {
    op: 'put',
    kind: 'task',
    id,
    value: { ...value, ...(portCheck && { portCheck }), ...(egress && { egress }) },
  } as const;
  return {
    change,
    fingerprint: taskFingerprint(value) + JSON.stringify([portCheck, egress?.allowsMetadata]),
  };
}

/** Excludes `status`, which the agent reports itself. Only control plane decisions, and a stale status, cause a resend. */
function taskFingerprint(task: WireTask): string {
  const networks = task.networks.map(({ networkId, addresses }) => `${networkId}=${addresses.join(',')}`);
  const ending = JSON.stringify(stopSettingsOf(task.spec.container));
  return `${task.desiredState}|${isStatusStale(task.status) ? '?' : ''}|${String(task.specVersion)}|${String(task.startAfterMs ?? 0)}|${ending}|${String(task.digestRequest?.mustWait ?? task.spec.container.image)}|${networks.join(';')}|${task.awaitedSidecars?.join(',') ?? ''}`;
}
