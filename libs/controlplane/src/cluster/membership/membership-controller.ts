import { processTimers, sleep } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, every, type Timers } from '@skep/kernel';
import type { ManagerStatus, Node } from '@skep/model';
import { voterRemovalObstacle } from '@skep/reasons';
import type { ReadTx } from '@skep/store';
import type { Logger } from 'pino';

import type { MembershipRequest, RaftMemberStatus, RaftStatus } from '../../consensus/driver/raft-handle.ts';
import type { ChangesState } from '../../consensus/state/state-access.ts';

export interface MembershipPorts extends ChangesState {
  readonly log: Logger;
  readonly nodeId: string;
  readonly newId: () => string;
  isLeading(): boolean;
  raftStatus(): RaftStatus;
  changeMembership(request: MembershipRequest): Promise<void>;
  transferLeadership(nodeId?: string): Promise<void>;
}

/** The metadata that a manager sends when it connects to the leader. */
export interface Announcement {
  readonly apiUrl: string | undefined;
  /** Undefined if the manager reports none. */
  readonly level: number | undefined;
}

/** The resync interval: the leader compares members and nodes this often even without a change. */
const RESYNC_MS = 1_000;
const HANDOVER_DELAY_MS = 500;

/** A member of unknown reachability counts as unreachable unless it is the leader. */
function obstacleOf(
  members: readonly RaftMemberStatus[],
  nodeId: string,
): 'lastManager' | 'quorum' | undefined {
  return voterRemovalObstacle(
    members
      .filter((member) => member.role === 'voter' && member.nodeId !== nodeId)
      .map((member) => ({ isReachable: member.isLeader || member.isReachable === true })),
  );
}

/** @throws SwarmError `failed_precondition`, with Docker Swarm's message, if the manager cannot be removed now. */
export function assertRemovable(members: readonly RaftMemberStatus[], nodeId: string): void {
  const member = members.find((candidate) => candidate.nodeId === nodeId);
  if (member?.role !== 'voter') {
    return;
  }
  const obstacle = obstacleOf(members, nodeId);
  if (obstacle === 'lastManager') {
    throw new SwarmError('failed_precondition', 'attempting to demote the last manager of the swarm');
  }
  if (obstacle === 'quorum') {
    throw new SwarmError(
      'failed_precondition',
      "can't remove member from the raft: this would result in a loss of quorum",
    );
  }
}

export function managerStatusOf(
  member: RaftMemberStatus,
  { apiUrl, level }: Pick<ManagerStatus, 'apiUrl' | 'level'>,
): ManagerStatus {
  return defined({
    raftId: member.raftId,
    addr: member.addr,
    reachability: member.isLeader || member.isReachable === true ? 'reachable' : 'unreachable',
    isLeader: member.isLeader,
    apiUrl,
    level,
  });
}

function isSameStatus(a: ManagerStatus | undefined, b: ManagerStatus): boolean {
  return (
    a?.raftId === b.raftId &&
    a.addr === b.addr &&
    a.reachability === b.reachability &&
    a.isLeader === b.isLeader &&
    a.apiUrl === b.apiUrl &&
    a.level === b.level
  );
}

/**
 * Reconciles Raft membership on the leader. Removes members whose desired role is not manager, and updates the manager
 * status of each node object. A new manager sends its own join request.
 */
export class MembershipController {
  readonly #ports: MembershipPorts;
  readonly #timers: Timers;
  readonly #announced = new Map<string, Announcement>();
  #stopTimer: (() => void) | undefined;
  #isBusy = false;
  #isDirty = false;

  constructor(ports: MembershipPorts, timers: Timers = processTimers) {
    this.#ports = ports;
    this.#timers = timers;
  }

  start(): void {
    this.#stopTimer ??= every(this.#timers, RESYNC_MS, () => {
      this.check();
    });
    this.check();
  }

  stop(): void {
    this.#stopTimer?.();
    this.#stopTimer = undefined;
  }

  announced(nodeId: string, announcement: Announcement): void {
    this.#announced.set(nodeId, announcement);
    this.check();
  }

  /** Starts a reconcile pass, or schedules another one if a pass is running. */
  check(): void {
    if (this.#stopTimer === undefined || !this.#ports.isLeading()) {
      return;
    }
    if (this.#isBusy) {
      this.#isDirty = true;
      return;
    }
    this.#isBusy = true;
    void this.#run().finally(() => {
      this.#isBusy = false;
      if (this.#isDirty) {
        this.#isDirty = false;
        this.check();
      }
    });
  }

  async #run(): Promise<void> {
    try {
      await this.#ensureOneManager();
      await this.#removeDemoted();
      await this.#updateManagerStatuses();
    } catch (error) {
      this.#ports.log.warn({ err: errorMessage(error) }, 'failed to reconcile Raft membership');
    }
  }

  /**
   * Restores the manager role of the leader if no manager is left. That happens when the last two managers are demoted
   * concurrently, because each request sees the other manager as remaining.
   */
  async #ensureOneManager(): Promise<void> {
    const hasManager = (tx: ReadTx): boolean => tx.list('node').some(({ spec }) => spec.role === 'manager');
    const self = this.#ports.view((tx) => (hasManager(tx) ? undefined : tx.get('node', this.#ports.nodeId)));
    if (self === undefined) {
      return;
    }
    const name = self.description?.hostname ?? self.id;
    const event = {
      action: 'manager.kept',
      severity: 'warning',
      target: { kind: 'node', id: self.id, name },
      message: `Manager ${name} was not demoted because it is the last manager`,
    } as const;
    await this.#ports.update<boolean>(
      {
        actor: { name: 'system', from: 'membership', via: 'system' },
        requestId: this.#ports.newId(),
        events: (isKept) => (isKept ? [event] : []),
      },
      (tx) => {
        const node = tx.get('node', self.id);
        if (node === undefined || hasManager(tx)) {
          return false;
        }
        tx.update('node', { ...node, spec: { ...node.spec, role: 'manager' } });
        return true;
      },
    );
  }

  async #removeDemoted(): Promise<void> {
    const { members, isChangingMembership } = this.#ports.raftStatus();
    if (isChangingMembership) {
      return;
    }
    const demoted = members.filter(
      ({ nodeId }) => this.#ports.view((tx) => tx.get('node', nodeId))?.spec.role !== 'manager',
    );
    const first = demoted.find(({ nodeId }) => nodeId !== this.#ports.nodeId) ?? demoted[0];
    if (first === undefined || members.length <= 1) {
      return;
    }
    assertRemovable(members, first.nodeId);
    if (first.nodeId === this.#ports.nodeId) {
      this.#ports.log.info({}, 'this manager is being demoted or removed; transferring leadership');
      // Lets the response to the demotion request go out first.
      await sleep(HANDOVER_DELAY_MS, { timers: this.#timers });
      await this.#ports.transferLeadership();
      return;
    }
    await this.#ports.changeMembership({ kind: 'remove', nodeId: first.nodeId });
    this.#ports.log.info({ nodeId: first.nodeId }, 'removed a manager from the Raft group');
    this.#isDirty = true;
  }

  async #updateManagerStatuses(): Promise<void> {
    const changes = this.#pendingChanges();
    if (changes.length === 0) {
      return;
    }
    await this.#ports.update(
      {
        actor: { name: 'system', from: 'membership', via: 'system' },
        requestId: this.#ports.newId(),
        events: changes.flatMap(({ event }) => event ?? []),
      },
      (tx) => {
        for (const { node, manager } of changes) {
          if (tx.get('node', node.id) !== undefined) {
            tx.patch('node', node.id, { manager });
          }
        }
      },
    );
  }

  #pendingChanges(): ManagerChange[] {
    const { members } = this.#ports.raftStatus();
    const nodes = this.#ports.view((tx) => tx.list('node'));
    return nodes.flatMap((node): ManagerChange[] => {
      const member = members.find(({ nodeId }) => nodeId === node.id);
      if (member === undefined) {
        return node.manager === undefined ? [] : [{ node, manager: undefined, event: undefined }];
      }
      const announcement = this.#announced.get(node.id);
      const manager = managerStatusOf(member, {
        apiUrl: announcement?.apiUrl ?? node.manager?.apiUrl,
        level: announcement === undefined ? node.manager?.level : announcement.level,
      });
      return isSameStatus(node.manager, manager) ? [] : [{ node, manager, event: eventOf(node, manager) }];
    });
  }
}

interface ManagerChange {
  readonly node: Node;
  readonly manager: ManagerStatus | undefined;
  readonly event:
    | {
        action: string;
        severity: 'info' | 'warning';
        target: { kind: string; id: string; name?: string };
        message: string;
      }
    | undefined;
}

function eventOf(node: Node, manager: ManagerStatus): ManagerChange['event'] {
  const hostname = node.description?.hostname;
  const target = { kind: 'node', id: node.id, ...(hostname === undefined ? {} : { name: hostname }) };
  const name = hostname ?? node.id;
  if (manager.isLeader && node.manager?.isLeader !== true) {
    return {
      action: 'leader.changed',
      severity: 'info',
      target,
      message: `Manager ${name} is the leader`,
    };
  }
  if (node.manager !== undefined && manager.reachability !== node.manager.reachability) {
    return manager.reachability === 'reachable'
      ? {
          action: 'manager.reachable',
          severity: 'info',
          target,
          message: `Manager ${name} is reachable again`,
        }
      : {
          action: 'manager.unreachable',
          severity: 'warning',
          target,
          message: `Manager ${name} is unreachable`,
        };
  }
  return undefined;
}
