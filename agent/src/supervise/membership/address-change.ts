import { pollTimers } from '@skep/io/timers';
import { SwarmError, errorMessage, formatHostPort, hostOf } from '@skep/kernel';
import type { ManagerAddress } from '@skep/wire';

import type { MembershipState } from '../../cluster/identity-store.ts';
import { canBindAddress } from '../../network/kernel/local-address.ts';
import type { Worker } from '../../worker/worker.ts';
import { AddressAnnouncer } from '../address/address-announcer.ts';
import { AddressFollower } from '../address/address-follower.ts';
import { hostAddresses, type NodeAddresses } from '../address/address.ts';
import { managerPortOf } from '../address/cluster-ports.ts';
import { originOf, ownManagerAddress } from './manager-state.ts';
import type { MembershipOptions } from './membership-options.ts';

const MANAGER_RESTART_TIMEOUT_MS = 60_000;

interface Member {
  readonly state: () => MembershipState;
  /** Changes the state and stores it. */
  readonly patch: (patch: Partial<MembershipState>) => void;
  readonly worker: Pick<Worker, 'addressChanged' | 'setCondition' | 'isConnected'>;
  readonly renewCertificate: () => Promise<unknown>;
}

/** Keeps the worker, the manager and the other nodes up to date with this node's addresses, for one membership. */
export class AddressChange {
  readonly #parts: MembershipOptions;
  readonly #member: Member;
  readonly #follower: AddressFollower;
  readonly #announcer: AddressAnnouncer;

  constructor(parts: MembershipOptions, member: Member) {
    const { identity, log, defaultAdvertiseAddr, defaultDataPathAddr } = parts;
    this.#parts = parts;
    this.#member = member;
    this.#follower = new AddressFollower({
      store: identity,
      settings: { advertiseAddr: defaultAdvertiseAddr, dataPathAddr: defaultDataPathAddr },
      current: () => member.state() as NodeAddresses,
      hostAddresses,
      isAssigned: canBindAddress,
      move: (changed) => {
        this.#move(changed);
      },
      lost: (lost) => {
        member.worker.setCondition('addressLost', lost && { ...lost });
      },
      renewCertificate: async () => {
        // Clients compare the address only with the certificate of a manager's HTTPS port.
        if (member.state().role !== 'manager') {
          return;
        }
        if (!member.worker.isConnected) {
          throw new SwarmError('unavailable', 'the leader has not accepted this node at its new address yet');
        }
        await member.renewCertificate();
      },
      timers: pollTimers,
      log,
    });
    this.#announcer = new AddressAnnouncer({
      ...parts.announcements,
      self: () => {
        const state = member.state();
        const isDue = state.role === 'manager' && this.#follower.hasMoved;
        return isDue ? { nodeId: state.nodeId, addr: ownManagerAddress(state) } : undefined;
      },
      identity: () => identity.readTls(),
      timers: pollTimers,
      log,
    });
  }

  async start(): Promise<void> {
    this.#announcer.start();
    await this.#follower.start();
  }

  stop(): void {
    this.#follower.stop();
    this.#announcer.stop();
  }

  #move(changed: Partial<NodeAddresses>): void {
    const { manager, log } = this.#parts;
    const before = this.#member.state();
    const next = movedState(before, changed);
    // A running manager reads its new address from the state file. A restart would lock it if autolock is on.
    this.#member.patch(next);
    this.#member.worker.addressChanged();
    this.#announcer.announceToAll();
    if (next.role === 'manager' && manager?.isSupervised === true) {
      manager.start(next, originOf(next));
      if (next.listenAddr !== before.listenAddr) {
        manager.replace(MANAGER_RESTART_TIMEOUT_MS).catch((error: unknown) => {
          log.error({ err: errorMessage(error) }, 'failed to restart the manager on its new address');
        });
      }
    }
  }
}

/**
 * Returns the state with the changed addresses. A listen address bound to the old advertised address changes with it.
 */
export function movedState(state: MembershipState, changed: Partial<NodeAddresses>): MembershipState {
  const next = { ...state, ...changed };
  const port = managerPortOf(state);
  const isBound = hostOf(state.listenAddr) === state.advertiseAddr;
  const moved = isBound ? { ...next, listenAddr: formatHostPort(next.advertiseAddr, port) } : next;
  return { ...moved, managers: withOwnManager(moved, state.managers) };
}

/** Corrects the entry of the local manager, whose new address this node knows before the Raft membership does. */
export function withOwnManager(
  state: MembershipState,
  managers: readonly ManagerAddress[],
): ManagerAddress[] {
  return managers.map((manager) =>
    manager.nodeId === state.nodeId && hostOf(manager.addr) !== state.advertiseAddr
      ? { nodeId: manager.nodeId, addr: ownManagerAddress(state) }
      : manager,
  );
}

/** Returns the manager list with an announced address applied. */
export function withAnnounced(
  { managers }: MembershipState,
  manager: ManagerAddress,
): Pick<MembershipState, 'managers'> {
  return { managers: [manager, ...managers.filter(({ nodeId }) => nodeId !== manager.nodeId)] };
}
