import { sleep } from '@skep/io/timers';
import type { Timers } from '@skep/kernel';
import type { Task } from '@skep/model';
import { targetKeyOf } from '@skep/wire';

import type { ContainerApi } from '../../engine/api/container-api.ts';
import type { TcpActivity, readTcpActivity } from '../../network/kernel/tcp-activity.ts';
import type { AssignmentState } from '../state/assignment-state.ts';

/** How long a task must be without traffic. All nodes get the update at once, and most apply it in this time. */
const QUIET_MS = 300;
/** Limits the wait to 3 seconds, after which a node that is still behind is usually marked as down. */
const PERIODS_MAX = 10;

export interface WithdrawalPorts {
  readonly containers: Pick<ContainerApi, 'inspect'>;
  readonly timers: Timers;
  readonly assignments: Pick<AssignmentState, 'endpoints' | 'routes' | 'peers'>;
  /** Resolves when this node's proxy has the latest assignments. */
  readonly proxyReady: Promise<unknown> | undefined;
  readonly readTcpActivity: typeof readTcpActivity | undefined;
}

type StoppingTask = Pick<Task, 'id' | 'serviceId' | 'networks'>;

/**
 * Resolves when the other nodes no longer send traffic to a task that has left load balancing. Nodes do not confirm
 * updates, so it watches the task's connections. Never rejects.
 */
export async function waitForWithdrawal(
  ports: WithdrawalPorts,
  task: StoppingTask,
  containerId: string,
): Promise<void> {
  if (task.networks.length === 0) {
    return;
  }
  const { assignments, timers } = ports;
  const targets = assignments.endpoints.get(`${task.id}/${task.networks[0]?.networkId ?? ''}`)?.targets;
  const proxyPorts =
    assignments.routes
      .get(task.serviceId)
      ?.routes.map((route) => (targets?.[targetKeyOf(route)] ?? route).port) ?? [];
  const read = hasReplacement(task, assignments)
    ? await activityReader(ports, containerId, proxyPorts.length > 0)
    : undefined;
  let before = await read?.();
  for (let period = 0; period < PERIODS_MAX; period += 1) {
    await Promise.all([sleep(QUIET_MS, { timers }), ports.proxyReady]);
    const now = before && (await read?.());
    if (before === undefined || now === undefined || !hasTraffic(before, now, proxyPorts, assignments)) {
      return;
    }
    before = now;
  }
}

/** The returned function gives undefined if the container has exited. */
async function activityReader(
  { containers, readTcpActivity: read }: WithdrawalPorts,
  containerId: string,
  hasConnections: boolean,
): Promise<() => Promise<TcpActivity | undefined>> {
  const details = read && (await containers.inspect(containerId).catch(() => undefined));
  return async () => details && read(details.state.pid, hasConnections).catch(() => undefined);
}

/** Without another task, the service is unavailable already, and a longer wait would extend that. */
function hasReplacement(
  { id, serviceId }: StoppingTask,
  { endpoints }: WithdrawalPorts['assignments'],
): boolean {
  return [...endpoints.values()].some(
    (each) => each.serviceId === serviceId && each.isServing && each.taskId !== id,
  );
}

/** A proxy connects from its node's address. It closes its connections to a withdrawn task as soon as they are idle. */
function hasTraffic(
  before: TcpActivity,
  now: TcpActivity,
  proxyPorts: readonly number[],
  { peers }: WithdrawalPorts['assignments'],
): boolean {
  const proxies = new Set([...peers.values()].flatMap(({ addr, isReady }) => (isReady ? [addr] : [])));
  return (
    now.acceptedTotal > before.acceptedTotal ||
    now.connections.some(({ localPort, peer }) => proxyPorts.includes(localPort) && proxies.has(peer))
  );
}
