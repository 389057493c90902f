import { SwarmError, errorMessage, every, type Clock, type Timers } from '@skep/kernel';
import type { Upgrade, UpgradeReport } from '@skep/model';
import {
  advanceUpgrade,
  nodeTitle,
  orderFor,
  packageOf,
  replaceUpgrade,
  observeCluster,
  latestUpgrade,
  type UpgradeLeaderState,
} from '@skep/orchestrator';
import type { AppliedEntry, ReadTx } from '@skep/store';
import {
  PACKAGE_PART_BYTES,
  UpgradeQuestion,
  decodeFrame,
  encodeFrame,
  toWireError,
  type UpgradeAnswer,
} from '@skep/wire';
import type { Logger } from 'pino';

import type { EventDraft } from '../control-plane-api.ts';
import type { LeaderDuty } from '../leadership.ts';
import { notLeader } from '../not-leader.ts';
import { processTimers } from '../process-timers.ts';
import type { ChangesState } from '../state-access.ts';
import type { Channel } from '../transport/channel.ts';
import type { PackageStore } from './package-store.ts';

const LOOK_MS = 1_000;
/** A node that has said nothing for so long is called again: its agent may have been restarted. */
const CALL_AGAIN_MS = 5_000;

export interface UpgradePorts extends ChangesState {
  readonly clock: Clock;
  readonly log: Logger;
  readonly newId: () => string;
  readonly shelf: PackageStore;
  /** Gets what other managers have of the packages and this one has not. */
  copyPackages(): Promise<void>;
  isLeader(): boolean;
  leaderAddr(): string | undefined;
  /** Whether a manager has yet to catch up with the log. */
  isBehind(nodeId: string): boolean;
  /** Has a node ask what it is to do. */
  call(nodeId: string): void;
}

type PackageRead = Extract<UpgradeQuestion, { t: 'read' }>;
type Heard = UpgradeReport & { readonly atMs: number };

const isOpen = (upgrade: Upgrade | undefined): upgrade is Upgrade =>
  upgrade?.state === 'running' || upgrade?.state === 'paused';

/** The leader's part in an upgrade of the cluster: hears the nodes, decides by the store, and tells each what to do. */
export class UpgradeController implements LeaderDuty {
  readonly #ports: UpgradePorts;
  readonly #timers: Timers;
  readonly #reports = new Map<string, Heard>();
  readonly #calledMs = new Map<string, number>();
  readonly #returned = new Set<string>();
  #stopTimer: (() => void) | undefined;
  #isBusy = false;

  constructor(ports: UpgradePorts, timers: Timers = processTimers) {
    this.#ports = ports;
    this.#timers = timers;
  }

  start(): void {
    this.#stopTimer ??= every(this.#timers, LOOK_MS, () => {
      void this.look();
    });
  }

  stop(): void {
    this.#stopTimer?.();
    this.#stopTimer = undefined;
    this.#reports.clear();
    this.#calledMs.clear();
    this.#returned.clear();
  }

  /** A node has opened a session: its agent was restarted, and knows of no upgrade until it is called. */
  returned(nodeId: string): void {
    this.#returned.add(nodeId);
  }

  /** Every manager has the packages as long as the upgrade goes on: any of them may have to lead it. */
  onApplied({ events }: AppliedEntry): void {
    if (events.some(({ kind }) => kind === 'upgrade')) {
      const upgrade = this.#ports.view(latestUpgrade);
      if (upgrade !== undefined && !isOpen(upgrade)) {
        this.#ports.shelf.clear();
      } else {
        this.#copyPackages();
      }
    }
  }

  #copyPackages(): void {
    this.#ports.copyPackages().catch((error: unknown) => {
      this.#ports.log.warn({ err: errorMessage(error) }, 'failed to copy the upgrade packages');
    });
  }

  /** Takes one more step, if it is time for one. */
  async look(): Promise<void> {
    const upgrade = this.#ports.view(latestUpgrade);
    if (this.#isBusy || !isOpen(upgrade)) {
      return;
    }
    this.#isBusy = true;
    this.#copyPackages();
    try {
      this.#callNodes(upgrade);
      if (this.#ports.view((tx) => this.#next(tx, upgrade)) !== upgrade) {
        await this.#advance();
      }
    } catch (error) {
      this.#ports.log.warn({ err: errorMessage(error) }, 'failed to advance the upgrade');
    } finally {
      this.#isBusy = false;
    }
  }

  /** Takes a connection to `/upgrade`: one answer to each question. */
  accept(channel: Channel): void {
    const nodeId = channel.peer?.nodeId ?? '';
    let isAnswering = false;
    channel.onFrame((frame) => {
      if (isAnswering) {
        channel.close(1008, 'only one request at a time is allowed');
        return;
      }
      isAnswering = true;
      void this.#answerOrRefuse(nodeId, frame).then((answer) => {
        isAnswering = false;
        channel.send(encodeFrame(answer));
      });
    });
  }

  /**
   * Hears a report, or reads from a package that the node was told to fetch.
   * @throws SwarmError `not_leader`, `permission_denied`.
   */
  async answer(nodeId: string, question: UpgradeQuestion): Promise<UpgradeAnswer> {
    if (question.t === 'read' && this.#mayCopy(nodeId, question.digest)) {
      return this.#read(nodeId, question);
    }
    if (!this.#ports.isLeader()) {
      throw notLeader(this.#ports.leaderAddr());
    }
    const order = orderFor(this.#ports.view(latestUpgrade), nodeId);
    if (question.t === 'report') {
      if (order.do !== 'end') {
        this.#reports.set(nodeId, { ...question.report, atMs: this.#ports.clock.nowMs() });
      }
      return { t: 'order', order };
    }
    if (order.do !== 'fetch' || order.package.digest !== question.digest) {
      throw new SwarmError('permission_denied', 'this node has no pending upgrade to that package');
    }
    return this.#read(nodeId, question);
  }

  /** Managers may have any package of the upgrade, and from any manager. */
  #mayCopy(nodeId: string, digest: string): boolean {
    return this.#ports.view((tx) => {
      const upgrade = latestUpgrade(tx);
      const isPart = isOpen(upgrade) && upgrade.packages.some((each) => each.digest === digest);
      return isPart && tx.get('node', nodeId)?.spec.role === 'manager';
    });
  }

  async #read(nodeId: string, { digest, offset }: PackageRead): Promise<UpgradeAnswer> {
    const { clock, shelf } = this.#ports;
    if (shelf.find(digest) === undefined) {
      throw new SwarmError('unavailable', 'this manager does not have the package yet');
    }
    const heard = this.#reports.get(nodeId);
    if (heard !== undefined) {
      this.#reports.set(nodeId, { ...heard, atMs: clock.nowMs() });
    }
    return { t: 'part', data: await shelf.read(digest, offset, PACKAGE_PART_BYTES) };
  }

  async #answerOrRefuse(nodeId: string, frame: Uint8Array): Promise<UpgradeAnswer> {
    try {
      return await this.answer(nodeId, decodeFrame(UpgradeQuestion, frame));
    } catch (error) {
      return { t: 'refused', error: toWireError(error) };
    }
  }

  #callNodes(upgrade: Upgrade): void {
    const nowMs = this.#ports.clock.nowMs();
    for (const { nodeId } of upgrade.nodes) {
      const heardMs = Math.max(this.#reports.get(nodeId)?.atMs ?? 0, this.#calledMs.get(nodeId) ?? 0);
      const isDue = this.#returned.delete(nodeId) || nowMs - heardMs >= CALL_AGAIN_MS;
      if (orderFor(upgrade, nodeId).do !== 'end' && isDue) {
        this.#calledMs.set(nodeId, nowMs);
        this.#ports.call(nodeId);
      }
    }
  }

  #next(tx: ReadTx, upgrade: Upgrade): Upgrade {
    const nowMs = this.#ports.clock.nowMs();
    const knowledge: UpgradeLeaderState = {
      nowMs,
      reportOf: (nodeId) => this.#reports.get(nodeId),
      holds: (digest) => this.#ports.shelf.find(digest) !== undefined,
      isBehind: (nodeId) => this.#ports.isBehind(nodeId),
    };
    return advanceUpgrade(upgrade, observeCluster(tx, knowledge), nowMs);
  }

  async #advance(): Promise<void> {
    const { newId } = this.#ports;
    await this.#ports.update<readonly EventDraft[]>(
      {
        actor: { name: 'system', from: 'upgrade', via: 'system' },
        requestId: newId(),
        events: (events) => events,
      },
      (tx) => {
        const upgrade = latestUpgrade(tx);
        const next = upgrade === undefined ? undefined : this.#next(tx, upgrade);
        if (upgrade === undefined || next === undefined || next === upgrade) {
          return [];
        }
        replaceUpgrade(tx, next, { newId });
        return eventsOf(tx, upgrade, next);
      },
    );
  }
}

/** What people hear of a step. */
function eventsOf(tx: ReadTx, before: Upgrade, after: Upgrade): EventDraft[] {
  const former = new Map(before.nodes.map((node) => [node.nodeId, node]));
  const events = after.nodes.flatMap((node): EventDraft[] => {
    const name = nodeTitle(tx, node.nodeId);
    const target = { kind: 'node', id: node.nodeId, name };
    const version = packageOf(after, node)?.version ?? '';
    const was = former.get(node.nodeId);
    if (node.failure !== undefined && was?.failure === undefined) {
      const message = `Upgrade stopped at ${name}: ${node.failure}`.slice(0, 1_000);
      const attributes = { why: node.failure.slice(0, 1_000) };
      return [{ action: 'upgrade.paused', severity: 'error', target, message, attributes }];
    }
    return node.step === 'done' && was?.step !== 'done'
      ? [
          {
            action: 'node.upgraded',
            severity: 'info',
            target,
            message: `Node ${name} upgraded to ${version}`,
            attributes: { version },
          },
        ]
      : [];
  });
  return after.state !== 'done'
    ? events
    : [
        ...events,
        {
          action: 'upgrade.done',
          severity: 'info',
          target: { kind: 'upgrade', id: after.run },
          message: 'Upgrade completed',
        },
      ];
}
