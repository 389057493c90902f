import { convergenceProblem, Violation } from '@skep/orchestrator/checkers';
import type { SimEngine } from './sim-engine.ts';

import { findLeak } from '../checkers/finally-nothing-leaked.ts';
import type { SimHost } from './sim-host.ts';
import type { SimManager } from './sim-manager.ts';

/** Number of entries by which a manager may lag. The leader's control loops keep writing. */
const LAG_MAX = 20;

/** A condition that has not converged, and the invariant that is violated if it persists. */
export interface Problem {
  readonly property: string;
  readonly text: string;
}

const notConverged = (text: string): Problem => ({ property: 'eventually_servicesConverge', text });

export const enginesOf = (hosts: readonly SimHost[]): ReadonlyMap<string, SimEngine> =>
  new Map(hosts.map(({ nodeId, agent }) => [nodeId, agent.engine]));

/** Returns the first condition that has not converged, or undefined if the cluster has converged. */
export function findProblem(hosts: readonly SimHost[]): Problem | undefined {
  const planes = hosts.map(({ manager }) => manager.plane).filter((plane) => plane !== undefined);
  const leader = planes.find(({ isLeading }) => isLeading);
  if (leader === undefined || planes.filter(({ isLeading }) => isLeading).length > 1) {
    return notConverged('there is no leader, or more than one');
  }
  const mismatch = findRoleMismatch(hosts, leader);
  if (mismatch !== undefined) {
    return { property: 'eventually_rolesAreTaken', text: mismatch };
  }
  if (planes.some(({ logIndex }) => logIndex + LAG_MAX < leader.logIndex)) {
    return notConverged('a manager is far behind');
  }
  const disconnected = hosts.find(
    ({ agent, nodeId }) => !agent.isConnected || !leader.connectedNodeIds.includes(nodeId),
  );
  if (disconnected !== undefined) {
    return notConverged(`${disconnected.nodeId} has no session`);
  }
  const tx = leader.replica.store.view();
  const unconverged = convergenceProblem(tx);
  if (unconverged !== undefined) {
    return notConverged(unconverged);
  }
  const leak = findLeak(tx, enginesOf(hosts));
  return leak === undefined ? undefined : { property: 'finally_nothingLeaked', text: leak };
}

/** Builds the violation for a cluster that did not converge in time, with the state of its managers and tasks. */
export function convergenceFailure(
  hosts: readonly SimHost[],
  afterMs: number,
  reported?: Problem,
): Violation {
  const problem =
    reported ?? findProblem(hosts) ?? notConverged('the last user command was not acknowledged');
  const leader = hosts.map(({ manager }) => manager.plane).find((plane) => plane?.isLeading === true);
  const tasks = (leader?.replica.store.view().list('task') ?? []).map(
    ({ id, serviceName, slot, nodeId, desiredState, status }) =>
      `${serviceName}.${String(slot)} ${id.slice(0, 6)} ${nodeId ?? '-'} ${desiredState}/${status.state} ${status.err ?? ''}`,
  );
  return new Violation(
    problem.property,
    `${problem.text} after ${String(afterMs)} ms without faults\n${[describeManagers(hosts), ...tasks].join('\n')}`,
  );
}

/** Returns one line per host with its manager's Raft state. */
export function describeManagers(hosts: readonly SimHost[]): string {
  const managers = hosts.map(({ nodeId, role, manager }) => {
    const status = manager.member?.node?.status();
    const at =
      status === undefined
        ? 'down'
        : `${status.role} term ${String(status.term)} commit ${String(status.commit)}`;
    const members = JSON.stringify(status?.membership.voters ?? []);
    return `${nodeId} ${role} raft ${String(manager.member?.raftId)} ${at} applied ${String(manager.plane?.logIndex)} voters ${members}`;
  });
  return managers.join('\n');
}

/**
 * eventually_rolesAreTaken: each host has its desired role. A manager is exactly one voter with a running process, and
 * a worker has neither. Describes the first mismatch.
 */
function findRoleMismatch(hosts: readonly SimHost[], leader: SimManager): string | undefined {
  const tx = leader.replica.store.view();
  for (const { nodeId, role, manager } of hosts) {
    const desired = tx.get('node', nodeId)?.spec.role;
    const members = leader.members.filter((member) => member.nodeId === nodeId);
    const memberships = members.map((member) => `${member.role} ${String(member.raftId)}`).join(', ');
    const runs = manager.process.isUp ? String(manager.member?.raftId) : 'nothing';
    const expected = desired === 'manager' ? `voter ${runs}` : '';
    if (role !== desired || memberships !== expected || manager.process.isUp !== (desired === 'manager')) {
      return `${nodeId}: desired role ${String(desired)}, certificate role ${role}, running ${runs}, Raft membership: ${memberships}`;
    }
  }
  return undefined;
}
