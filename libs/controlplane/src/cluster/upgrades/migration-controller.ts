import { SwarmError, type Clock } from '@skep/kernel';
import { MANAGER_LEVEL, type EventRecord, type Node } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import {
  describeMixedManagers,
  isOfPreviousRelease,
  outdatedManagers,
} from '@skep/orchestrator/admin/upgrades/cluster-version';
import { isInstalling } from '@skep/orchestrator/admin/upgrades/upgrade';
import { toEntry } from '@skep/store';

import type { Controller, LoopLog, Term } from '../../consensus/leadership/controller.ts';
import type { Replica } from '../../consensus/state/replica.ts';

const INTERVAL_MS = 250;
/** The last manager usually returns upgraded within this time, and the others have reported whether they are reachable. */
const HANDOVER_DELAY_MS = 5_000;
const PROPOSAL_TIMEOUT_MS = 60_000;

export interface MigrationPorts {
  readonly nodeId: string;
  readonly clock: Clock;
  readonly log: LoopLog;
  readonly newId: () => string;
  readonly replica: Pick<Replica, 'store' | 'propose'>;
  /** Returns the node IDs of the Raft members. */
  memberIds(): readonly string[];
  transferLeadership(nodeId: string): Promise<void>;
  /** Saves a backup of the state durably, and returns its path. */
  keepCopy(): Promise<string>;
}

/**
 * Leader controller that migrates the state once all managers have this version. Until then, this leader runs no control
 * loops, so it returns the leadership to a manager of the previous release if it can.
 */
export class MigrationController implements Controller {
  readonly retryMs = INTERVAL_MS;
  readonly #ports: MigrationPorts;
  readonly #term: Term;
  #handoverAtMs: number;

  constructor(ports: MigrationPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#handoverAtMs = ports.clock.monotonicMs() + HANDOVER_DELAY_MS;
  }

  async reconcile(): Promise<number | undefined> {
    const { nodeId, replica } = this.#ports;
    if (replica.store.isMigrated) {
      return undefined;
    }
    const tx = replica.store.view();
    // After a restore, the state still lists the managers of the former cluster.
    const others = this.#ports.memberIds().filter((id) => id !== nodeId);
    if (others.every((id) => (tx.get('node', id)?.manager?.level ?? 0) >= MANAGER_LEVEL)) {
      await this.#migrate();
      return undefined;
    }
    const outdated = outdatedManagers(tx).filter(({ id }) => others.includes(id));
    const canLead = (node: Node): boolean =>
      isOfPreviousRelease(node) &&
      node.spec.role === 'manager' &&
      node.manager?.reachability === 'reachable' &&
      !isInstalling(tx, node.id);
    const successor = outdated.find(canLead);
    const nowMs = this.#ports.clock.monotonicMs();
    if (successor !== undefined && nowMs >= this.#handoverAtMs) {
      this.#handoverAtMs = nowMs + HANDOVER_DELAY_MS;
      this.#ports.log.info(
        { to: successor.id },
        'the managers have different versions; transferring leadership',
      );
      await this.#ports.transferLeadership(successor.id);
      return INTERVAL_MS;
    }
    // A wait that lasts becomes a finding, like any pass that keeps failing.
    throw new SwarmError('failed_precondition', describeMixedManagers(outdated));
  }

  async #migrate(): Promise<void> {
    const { replica, clock, newId, nodeId, log } = this.#ports;
    const path = await this.#ports.keepCopy();
    const node = nodeTitle(replica.store.view(), nodeId);
    const event: EventRecord = {
      type: 'event',
      atMs: clock.nowMs(),
      action: 'cluster.migrated',
      severity: 'info',
      target: { kind: 'cluster' },
      message: `Cluster state migrated. The previous state is in ${path} on ${node}`,
      attributes: { path, node },
    };
    const plans = replica.store.planMigration({ nowMs: event.atMs });
    for (const planned of plans) {
      this.#term.signal.throwIfAborted();
      const history = planned === plans.at(-1) ? [event] : [];
      const { error } = await replica.propose(
        toEntry({ ...planned, history }, { newId }),
        PROPOSAL_TIMEOUT_MS,
      );
      if (error !== undefined) {
        throw error;
      }
    }
    log.info({ level: MANAGER_LEVEL, copy: path }, 'cluster state migrated');
  }
}
