// The planted bugs of the lease protocol, on the leader and on the nodes.
import type { LeaseGuard } from '@skep/agent/worker';
import type { LeasePorts } from '@skep/controlplane/parts';
import { SwarmError } from '@skep/kernel';
import { LEASE_MS } from '@skep/model/task-lease';
import { expiryDelayMs, isLeaseHolder } from '@skep/orchestrator';
import type { LeaseRequest, LeaseResponse } from '@skep/wire';

import type { Plant } from '../core/plants.ts';

export function plantedLeasePorts(plant: Plant | undefined, ports: LeasePorts): LeasePorts {
  switch (plant) {
    case 'grantWithoutQuorum':
      return { ...ports, confirmLeadership: () => Promise.resolve() };
    case 'forgetEarlierGrants':
      return withoutEarlierGrants(ports);
    case 'ignoreClockDrift':
      return withClockRate(ports, expiryDelayMs('normal') / (LEASE_MS.normal + 1_000));
    case 'neverExpire':
      return { ...ports, update: () => Promise.reject(new SwarmError('unavailable', 'planted bug')) };
    case 'grantWhileExpiring':
      return withMessages(ports, {}, ({ taskIds }) => grantsFromStore(ports, taskIds));
    case 'expireInLaterTerm':
      return { ...ports, update: ({ term: _term, ...context }, change) => ports.update(context, change) };
    case 'extendOnlyInMemory':
      return withMessages(ports, { isExtended: false }, ({ isExtended }) => ({ isExtended }));
    case 'refuseExtension':
      return withMessages(ports, { isExtended: false }, () => ({}));
    case 'ignoreUnknownLeases':
      return withMessages(ports, {}, () => ({ mayStart: true }));
    default:
      return ports;
  }
}

function grantsFromStore(ports: LeasePorts, taskIds: readonly string[]): Partial<LeaseResponse> {
  const tasks = ports.view((tx) => taskIds.flatMap((id) => tx.get('task', id) ?? []));
  const granted = tasks.filter(isLeaseHolder).map(({ id }) => id);
  return { granted, refused: taskIds.filter((id) => !granted.includes(id)) };
}

function withMessages(
  ports: LeasePorts,
  requestFields: Partial<LeaseRequest>,
  responseFields: (request: LeaseRequest) => Partial<LeaseResponse>,
): LeasePorts {
  const onRequest: LeasePorts['onRequest'] = (callback) =>
    ports.onRequest(({ session, request }) => {
      const post = (response: LeaseResponse): void =>
        session.post({ ...response, ...responseFields(request) });
      callback({
        session: { nodeId: session.nodeId, epoch: session.epoch, post },
        request: { ...request, ...requestFields },
      });
    });
  return { ...ports, onRequest };
}

/** A new leader dates the leases that it finds in the past. A controller reads the term first, and subscribes last. */
function withoutEarlierGrants(ports: LeasePorts): LeasePorts {
  let offsetMs = 0;
  return {
    ...ports,
    clock: { nowMs: () => ports.clock.nowMs(), monotonicMs: () => ports.clock.monotonicMs() - offsetMs },
    raftTerm: () => {
      offsetMs = LEASE_MS.normal;
      return ports.raftTerm();
    },
    onApplied: (callback) => {
      offsetMs = 0;
      return ports.onApplied(callback);
    },
  };
}

function withClockRate(ports: LeasePorts, rate: number): LeasePorts {
  const { clock, timers } = ports;
  return {
    ...ports,
    clock: { nowMs: () => clock.nowMs(), monotonicMs: () => clock.monotonicMs() * rate },
    timers: { after: (delayMs, run) => timers.after(delayMs / rate, run) },
  };
}

export function plantedGuard(plant: Plant | undefined, guard: LeaseGuard): LeaseGuard {
  const storedMs = (taskId: string): number => guard.load().get(taskId) ?? 0;
  const granted = new Set<string>();
  const countFromNow = (taskId: string, atMs: number): void => {
    const key = `${taskId}/${String(atMs)}`;
    if (!granted.has(key)) {
      granted.add(key);
      guard.setDeadline(
        taskId,
        atMs > guard.nowMs() ? Math.max(atMs, guard.nowMs() + LEASE_MS.normal) : atMs,
      );
    }
  };
  const changes: Partial<Record<Plant, Partial<LeaseGuard>>> = {
    startWithoutGuard: { watch: () => Promise.resolve() },
    leaseCountsFromResponse: { setDeadline: countFromNow },
    keepExtendedLease: { setDeadline: (id, atMs) => guard.setDeadline(id, Math.max(atMs, storedMs(id))) },
  };
  return {
    nowMs: () => guard.nowMs(),
    load: () => guard.load(),
    setDeadline: (taskId, deadlineMs) => guard.setDeadline(taskId, deadlineMs),
    watch: (taskId, cgroup) => guard.watch(taskId, cgroup),
    hasKilled: (taskId) => guard.hasKilled(taskId),
    release: (taskId) => guard.release(taskId),
    ...(plant && changes[plant]),
  };
}
