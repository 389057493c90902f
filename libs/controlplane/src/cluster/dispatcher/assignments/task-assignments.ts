import { isStatusStale, originServiceIdOf, sessionSupports, stopSettingsOf } from '@skep/model';
import { needsIsolation } from '@skep/orchestrator';
import type { WireTask } from '@skep/wire';

import type { AssignmentView } from './assignment-view.ts';
import type { DesiredObject } from './change-cache.ts';
import { egressOf } from './task-egress.ts';
import { withRevisionDigest } from './task-image.ts';
import { withPreflight } from './task-preflight.ts';
import { portCheckOf } from './task-traffic.ts';
import { isAssigned, toWireTask } from './wire-objects.ts';

/** Returns the assignment of a task, or nothing if the node must not run it. */
export function desiredTask(
  view: AssignmentView,
  id: string,
  { nodeId, sessionLevel }: { readonly nodeId: string; readonly sessionLevel: number },
): DesiredObject | undefined {
  const task = view.tx.get('task', id);
  if (task?.nodeId !== nodeId || !isAssigned(task)) {
    return undefined;
  }
  // A node that was downgraded would start a sidecar on the default bridge.
  if (task.targetTaskId !== undefined && !sessionSupports(sessionLevel, 'sidecars')) {
    return undefined;
  }
  // It would not enforce a lease.
  if (task.isLeased === true && !sessionSupports(sessionLevel, 'taskLeases')) {
    return undefined;
  }
  const service = view.tx.get('service', task.serviceId);
  // It would also run an isolated task without its rules.
  if (
    !sessionSupports(sessionLevel, 'isolation') &&
    service !== undefined &&
    needsIsolation(view.tx, service)
  ) {
    return undefined;
  }
  const pinned = withRevisionDigest(view, task, sessionLevel);
  const value = toWireTask(withPreflight(pinned, service, sessionLevel), {
    service,
    sessionLevel,
  });
  const portCheck = sessionSupports(sessionLevel, 'portReadiness')
    ? portCheckOf(task, service, view.tx.cluster())
    : undefined;
  const egress = sessionSupports(sessionLevel, 'safeDefaults')
    ? egressOf(view.tx.get('service', originServiceIdOf(task)))
    : undefined;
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
