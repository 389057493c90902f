import { errorMessage, every, type Clock, type Timers } from '@skep/kernel';
import { failoverSettingsOf } from '@skep/model';
import { failoverStageOf, planFailover, type Absence, type Hold } from '@skep/orchestrator';
import { isInstalling } from '@skep/orchestrator/admin/upgrades/upgrade';
import { ENTRY_CHANGES_MAX, type ReadTx, type WriteTx } from '@skep/store';
import { PINGED_PEERS_MAX, type ManagerMessage } from '@skep/wire';

import { AWAIT_MAX_MS, NodeLiveness, STALL_MS, type SilentNode } from './node-liveness.ts';
import { advanceNode, advanceNodes } from './node-stages.ts';
import { gracePeriodMs, reconnectGraceMs, systemContext } from './node-status.ts';
import type { NodeUpdatePorts } from './node-update-ports.ts';
import { Witnesses } from './witnesses.ts';

const SWEEP_MS = 200;
const PING_INTERVAL_MS = 350;

interface MonitorPorts extends NodeUpdatePorts {
  readonly nodeId: string;
  readonly clock: Clock;
}

interface MonitoredSessions {
  readonly timers: Timers;
  readonly byNode: ReadonlyMap<string, { post(message: ManagerMessage): void }>;
  readonly timedOut: (nodeId: string) => void;
}

interface AbsentNode extends SilentNode {
  readonly sinceMs: number;
  downAtMs?: number;
}

/** Detects silent nodes on the leader, has other nodes ping them, and stores the decisions of `planFailover`. */
export class NodeMonitor {
  readonly liveness = new NodeLiveness();
  readonly #ports: MonitorPorts;
  readonly #sessions: MonitoredSessions;
  readonly #absent = new Map<string, AbsentNode>();
  /** When each node last missed a heartbeat on an open session. */
  readonly #lateAtMs = new Map<string, number>();
  #witnesses = new Witnesses();
  #pinged: ReadonlySet<string> = new Set();
  #hold: Hold | undefined;
  /** A monotonic time that leaves out the stalls of this process. */
  #nowMs = 0;
  #sweptAtMs = 0;
  #pingedAtMs = -Infinity;
  #isWriting = false;
  #stopSweep: () => void = () => undefined;

  constructor(ports: MonitorPorts, sessions: MonitoredSessions) {
    this.#ports = ports;
    this.#sessions = sessions;
  }

  /** A new leader has its own view of the network, so the time limits of absent nodes start again. */
  start(tx: ReadTx): void {
    const graceMs = reconnectGraceMs(tx);
    this.#sweptAtMs = this.#ports.clock.monotonicMs();
    for (const node of tx.list('node')) {
      const { id: nodeId, sessionEpoch: epoch } = node;
      const stage = failoverStageOf(node);
      if (stage === 'held') {
        this.#absent.set(nodeId, { nodeId, epoch, sinceMs: this.#nowMs });
      } else if (stage !== 'down') {
        this.liveness.awaitReconnect(nodeId, this.#sweptAtMs, graceMs, epoch);
      }
    }
    this.#stopSweep = every(this.#sessions.timers, SWEEP_MS, () => this.#sweep());
  }

  stop(): void {
    this.#stopSweep();
    this.liveness.clear();
    this.#absent.clear();
    this.#lateAtMs.clear();
    this.#witnesses = new Witnesses();
    this.#hold = undefined;
  }

  peersAlive(witnessId: string, nodeIds: readonly string[]): void {
    const requested = nodeIds.filter((id) => this.#pinged.has(id));
    this.#witnesses.record(witnessId, requested, this.#nowMs);
  }

  /** Marks a node that leaves the cluster as down. If that fails, its heartbeat times out. */
  async left({ nodeId, epoch }: SilentNode): Promise<void> {
    if (
      await this.#write((tx) =>
        advanceNode(tx, { nodeId, epoch, stage: 'down', message: 'left the swarm', hasLeft: true }),
      )
    ) {
      this.liveness.forget(nodeId);
    }
  }

  #sweep(): void {
    const ports = this.#ports;
    const atMs = ports.clock.monotonicMs();
    this.#nowMs += Math.min(atMs - this.#sweptAtMs, STALL_MS);
    this.#sweptAtMs = atMs;
    const graceMs = ports.view(gracePeriodMs);
    const isRestarting = (nodeId: string): boolean => ports.view((tx) => isInstalling(tx, nodeId));
    for (const silent of this.liveness.takeSilent(atMs, { own: ports.nodeId, isRestarting, graceMs })) {
      ports.log.warn({ nodeId: silent.nodeId }, 'node heartbeat timed out');
      this.#absent.set(silent.nodeId, { ...silent, sinceMs: this.#nowMs });
      this.#sessions.timedOut(silent.nodeId);
    }
    this.#witnesses.expire(this.#nowMs - graceMs);
    const absences = ports.view((tx) => this.#absences(tx));
    const late = this.liveness.late(atMs);
    const lateCount = this.#countRecentlyLate(late, graceMs);
    const open = absences.filter(({ stage }) => stage === 'ready' || stage === 'disconnected');
    this.#ping(new Set([...late, ...open.map(({ nodeId }) => nodeId)]));
    if (absences.every(({ stage }) => stage === 'down')) {
      this.#hold = undefined;
    } else if (!this.#isWriting) {
      this.#advance(absences, lateCount);
    }
  }

  /** Includes the nodes that have just recovered or returned: when a mass silence ends, the slower nodes can still time out. */
  #countRecentlyLate(late: readonly string[], graceMs: number): number {
    late.filter((id) => this.#sessions.byNode.has(id)).forEach((id) => this.#lateAtMs.set(id, this.#nowMs));
    for (const [id, atMs] of this.#lateAtMs) {
      if (this.#nowMs - atMs > graceMs / 2) {
        this.#lateAtMs.delete(id);
      }
    }
    return new Set([...late, ...this.#lateAtMs.keys()].filter((id) => this.liveness.has(id))).size;
  }

  /** Also forgets the nodes that have returned or were removed. */
  #absences(tx: ReadTx): Absence[] {
    return [...this.#absent.values()].flatMap((absent) => {
      const node = tx.get('node', absent.nodeId);
      if (node === undefined || node.sessionEpoch !== absent.epoch) {
        this.#absent.delete(absent.nodeId);
        // The session of a committed registration may still open, or its request may have timed out.
        if (node !== undefined && !this.liveness.has(node.id)) {
          this.liveness.track(node.id, this.#sweptAtMs, AWAIT_MAX_MS, node.sessionEpoch);
        }
        return [];
      }
      const stage = failoverStageOf(node);
      if (stage === 'down') {
        absent.downAtMs ??= this.#nowMs;
      }
      return [{ ...absent, stage, isReachedByPeers: this.#witnesses.hasReached(absent.nodeId) }];
    });
  }

  #ping(silent: ReadonlySet<string>): void {
    this.#pinged = silent;
    if (silent.size === 0 || this.#nowMs - this.#pingedAtMs < PING_INTERVAL_MS) {
      return;
    }
    this.#pingedAtMs = this.#nowMs;
    const { byNode } = this.#sessions;
    const targets = [...silent].slice(0, PINGED_PEERS_MAX);
    const candidates = [...byNode.keys()].filter((id) => !silent.has(id));
    for (const [id, nodeIds] of this.#witnesses.assign(targets, candidates)) {
      byNode.get(id)?.post({ t: 'pingPeers', nodeIds });
    }
  }

  /** A change that is not committed is planned again in the next sweep. */
  #advance(absences: readonly Absence[], late: number): void {
    const plan = planFailover({
      absences,
      present: { total: this.liveness.size, late },
      settings: this.#ports.view((tx) => failoverSettingsOf(tx.cluster())),
      hold: this.#hold,
      nowMs: this.#nowMs,
    });
    this.#hold = plan.hold;
    const changes = plan.changes.slice(0, ENTRY_CHANGES_MAX).map(({ nodeId, stage }) => ({
      nodeId,
      stage,
      epoch: this.#absent.get(nodeId)?.epoch,
      message: stage === 'disconnected' ? 'no heartbeat, but other nodes reach it' : 'heartbeat failure',
    }));
    if (changes.length > 0) {
      this.#isWriting = true;
      void this.#write((tx) => advanceNodes(tx, changes, plan.counts)).then(() => (this.#isWriting = false));
    }
  }

  async #write(change: (tx: WriteTx) => unknown): Promise<boolean> {
    try {
      await this.#ports.update(systemContext(this.#ports), change);
      return true;
    } catch (error) {
      this.#ports.log.warn({ err: errorMessage(error) }, 'failed to store the state of a node');
      return false;
    }
  }
}
