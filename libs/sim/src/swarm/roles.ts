import { effectiveRole } from '@skep/controlplane/parts';
import type { NodeRole } from '@skep/model';

import type { SimHost } from './sim-host.ts';
import type { WorldContext } from './world-context.ts';

const RETRY_MS = 1_000;

/** Handles a role change on a host: requests a new certificate from the leader and assumes the role in it. */
export function followRole(world: WorldContext, host: SimHost, desired: NodeRole): void {
  if (host.role === desired) {
    return;
  }
  host.agent.process.after(1 + world.random.nextInt(50), () => {
    const leader = world.hosts.find(
      ({ number, manager }) =>
        manager.plane?.isLeading === true &&
        !manager.process.isPaused &&
        world.network.areConnected(host.number, number),
    );
    const node = leader?.manager.plane?.replica.store.view().get('node', host.nodeId);
    if (node !== undefined) {
      assumeRole(world, host, effectiveRole(node));
    }
    if (host.role !== desired && node?.spec.role !== host.role) {
      host.agent.process.after(RETRY_MS, () => {
        followRole(world, host, desired);
      });
    }
  });
}

function assumeRole(world: WorldContext, host: SimHost, role: NodeRole): void {
  if (host.role === role) {
    return;
  }
  host.role = role;
  world.trace.record(world.queue.nowMs, role, host.number);
  if (role === 'manager') {
    host.manager.start();
  } else {
    world.connections.died(host.manager.process, true);
    host.manager.discard();
  }
  // Managers use the role in the certificate that opened the session.
  host.agent.reconnect();
}

/** Promotes or demotes a random node through any manager that considers itself the leader. */
export async function changeRole(world: WorldContext): Promise<void> {
  const leader = world.anyLeader();
  const host = world.random.pick(world.hosts);
  const managers = world.hosts.filter(({ role }) => role === 'manager').length;
  const isDemotion = host.role === 'manager' && (managers > 3 || world.random.chance(0.5));
  if (leader === undefined || (host.role === 'manager') !== isDemotion) {
    return;
  }
  await world.requests.asUser((context) =>
    isDemotion ? leader.nodes.demote(context, host.nodeId) : leader.nodes.promote(context, host.nodeId),
  );
}
