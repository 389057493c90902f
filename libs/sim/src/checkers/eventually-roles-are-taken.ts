import type { SimHost } from '../swarm/sim-host.ts';
import type { SimManager } from '../swarm/sim-manager.ts';

/**
 * eventually_rolesAreTaken: each host has its desired role. A manager is exactly one voter with a running process, and
 * a worker has neither. Describes the first mismatch.
 */
export function findRoleMismatch(hosts: readonly SimHost[], leader: SimManager): string | undefined {
  const tx = leader.replica.store.view();
  for (const { nodeId, role, manager } of hosts) {
    const desired = tx.get('node', nodeId)?.spec.role;
    const members = leader.members.filter((member) => member.nodeId === nodeId);
    const memberships = members.map((member) => `${member.role} ${String(member.raftId)}`).join(', ');
    const runs = manager.process.isUp ? String(manager.member?.raftId) : 'nothing';
    const expected = desired === 'manager' ? `voter ${runs}` : '';
    if (role !== desired || memberships !== expected || manager.process.isUp !== (desired === 'manager')) {
      return `${nodeId} is to be ${String(desired)}, has a certificate as ${role}, runs ${runs}, and is in the group as: ${memberships}`;
    }
  }
  return undefined;
}
