import { SwarmError, formatHostPort } from '@skep/kernel';

import type { MembershipState } from '../../cluster/identity-store.ts';
import type { NodeAddresses } from '../address/address.ts';
import { managerPortOf } from '../address/cluster-ports.ts';
import type { ManagerOrigin } from '../manager/manager-process.ts';

export function ownManagerAddress({
  advertiseAddr,
  listenAddr,
}: Pick<MembershipState, 'advertiseAddr' | 'listenAddr'>): string {
  return formatHostPort(advertiseAddr, managerPortOf({ listenAddr }));
}

/**
 * Returns the state for `--force-new-cluster`, with this node as the only manager.
 * @throws SwarmError `failed_precondition` on a worker, which has no cluster state.
 */
export function soleManagerState(state: MembershipState, addresses: Partial<NodeAddresses>): MembershipState {
  if (state.role !== 'manager') {
    throw new SwarmError(
      'failed_precondition',
      'this node is a worker and has no cluster state. Run the command on a manager, or restore a backup: swarm restore',
    );
  }
  const next: MembershipState = { ...state, ...addresses, managerOrigin: { kind: 'force' } };
  return { ...next, managers: [{ nodeId: state.nodeId, addr: ownManagerAddress(next) }] };
}

/** Returns the startup mode of the local manager. */
export function originOf({ managerOrigin }: MembershipState): ManagerOrigin {
  if (managerOrigin === undefined) {
    return { kind: 'run' };
  }
  return managerOrigin.kind === 'join' ? { kind: 'join', managers: managerOrigin.addrs } : managerOrigin;
}

/** Returns the state after a demotion to worker. */
export function formerManagerState(state: MembershipState): MembershipState {
  const { managerOrigin: _gone, ...rest } = state;
  return {
    ...rest,
    role: 'worker',
    managers: state.managers.filter(({ nodeId }) => nodeId !== state.nodeId),
  };
}
