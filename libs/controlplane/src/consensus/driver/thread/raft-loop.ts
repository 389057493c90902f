import type { Logger } from 'pino';

import { SwarmError, toErrorRecord } from '@skep/kernel';
import type { Entry, Member, Membership, Message, RaftNode, Ready } from '@skep/raft';

import { staleTermError } from '../../../transport/leader-errors.ts';
import type { RaftTransport } from '../../../transport/raft/raft-transport.ts';
import { probeForStall } from '../../../transport/raft/stall-probe.ts';
import type { SnapshotStore } from '../../wal/snapshot-file.ts';
import type { Wal } from '../../wal/wal.ts';
import type { DiskState } from '../raft-handle.ts';
import { DiskHealth } from '../storage/disk-health.ts';
import { DiskMonitor } from '../storage/disk-monitor.ts';
import { LogWriter } from '../storage/log-writer.ts';
import { Snapshotter } from '../storage/snapshotter.ts';
import { packEntries, unpackItems, type ThreadCommand, type ThreadEvent } from '../thread-protocol.ts';
import { ApplyWindow } from './apply-window.ts';
import { CommitBatcher } from './commit-batcher.ts';
import { LeaderHandover } from './leader-handover.ts';
import { LeaderStall } from './leader-stall.ts';
import { PendingProposals, lostProposalError } from './pending-proposals.ts';
import { PendingRequests } from './pending-requests.ts';
import { COMMIT_BROADCAST_MS } from './raft-timing.ts';
import { ReadRequests } from './read-requests.ts';

export interface RaftLoopOptions {
  readonly node: RaftNode;
  readonly wal: Wal;
  readonly snapshots: SnapshotStore;
  readonly snapshotIndex: number;
  readonly transport: RaftTransport;
  readonly logger: Logger;
  readonly electionTicks: number;
  readonly snapshotIntervalEntries: number;
  readonly snapshotKeepEntries: number;
  readonly post: (event: ThreadEvent) => void;
  /** Called when the leader, role or membership changes. */
  readonly onChange: () => void;
  readonly onFailure: (error: unknown) => void;
}

/**
 * Drives a {@link RaftNode}. All inputs are stepped into it, and its `Ready`s are processed once per event loop
 * iteration, so that concurrent inputs share one write and one round of messages.
 */
export class RaftLoop {
  readonly #options: RaftLoopOptions;
  readonly #node: RaftNode;
  readonly #writer: LogWriter;
  readonly #health = new DiskHealth();
  readonly #disk: DiskMonitor;
  readonly #proposals = new PendingProposals();
  readonly #applyWindow = new ApplyWindow();
  readonly #batcher = new CommitBatcher((entries) => {
    this.#deliver(entries);
  });
  readonly #leaderStall = new LeaderStall(() => {
    const leader = this.#node.isLeader ? undefined : this.#leader;
    return leader === undefined ? undefined : probeForStall(leader.addr);
  });
  readonly #reads: ReadRequests;
  readonly handover: LeaderHandover;
  readonly requests = new PendingRequests();
  readonly snapshotter: Snapshotter;
  #isScheduled = false;
  #isStopped = false;
  #ticksWithoutLeadership = 0;
  #commitTimer: NodeJS.Timeout | undefined;

  constructor(options: RaftLoopOptions) {
    this.#options = options;
    this.#node = options.node;
    const { node, wal, snapshots, logger } = options;
    const health = this.#health;
    const nowMs = (): number => performance.now();
    this.handover = new LeaderHandover(node, logger);
    const onChange = (): void => {
      this.handover.resetRetry();
      options.onChange();
    };
    this.#disk = new DiskMonitor({ node, health, logger, nowMs, onChange });
    this.#writer = new LogWriter({
      wal,
      snapshots,
      logger,
      health,
      onDurable: (ready) => {
        this.#onDurable(ready);
      },
      onError: options.onFailure,
    });
    this.#reads = new ReadRequests(node, (id, value, error) => {
      this.respond(id, value, error);
    });
    this.snapshotter = new Snapshotter(
      {
        node,
        wal,
        snapshots,
        logger,
        intervalEntries: options.snapshotIntervalEntries,
        keepEntries: options.snapshotKeepEntries,
        requestSnapshot: (logIndex) => {
          options.post({ op: 'snapshotNeeded', logIndex });
        },
      },
      options.snapshotIndex,
    );
    this.#applyWindow.onApplied(options.snapshotIndex);
  }

  get #leader(): Member | undefined {
    return this.#node.membership.members.find((item) => item.raftId === this.#node.leaderId);
  }

  get applied(): number {
    return this.#applyWindow.applied;
  }

  get disk(): DiskState {
    return this.#disk.state;
  }

  get slowestWriteMs(): number | undefined {
    return this.#health.slowestWriteMs;
  }

  get writeCount(): number {
    return this.#writer.writeCount;
  }

  /** Responds to a request from the main thread. */
  respond(id: number, value: number, error?: unknown): void {
    this.#options.post({
      op: 'answer',
      id,
      value,
      error: error === undefined ? undefined : toErrorRecord(error),
    });
  }

  tick(): void {
    if (!this.#leaderStall.tick()) {
      this.#node.tick();
    }
    this.handover.tick(this.#disk.tick());
    this.#ticksWithoutLeadership = this.#node.isLeader ? 0 : this.#ticksWithoutLeadership + 1;
    if (this.#ticksWithoutLeadership > this.#options.electionTicks * 2 && this.#proposals.size > 0) {
      const lost = new SwarmError(
        'unavailable',
        'this manager lost leadership before the change was confirmed; it may or may not have been applied',
      );
      this.#reject(this.#proposals.takeAll(), lost);
    }
    this.#reads.tick();
    this.requests.tick();
    this.schedule();
  }

  /** Steps messages from other members into the node. */
  step(messages: readonly Message[]): void {
    for (const message of messages) {
      this.#node.step(message);
      if (message.type === 'heartbeat' && message.from === this.#node.leaderId) {
        this.#leaderStall.reset();
      }
    }
    this.schedule();
  }

  onCommand(command: Extract<ThreadCommand, { op: 'propose' | 'applied' | 'snapshot' | 'readIndex' }>): void {
    switch (command.op) {
      case 'propose':
        this.#propose(command.firstId, unpackItems(command.packed), command.term);
        break;
      case 'applied':
        this.#onApplied(command.logIndex);
        break;
      case 'readIndex':
        this.#reads.add(command.id);
        break;
      case 'snapshot':
        this.snapshotter.onData(command.logIndex, command.data).catch(this.#options.onFailure);
        break;
    }
    this.schedule();
  }

  #propose(firstId: number, items: readonly Uint8Array[], term: number | undefined): void {
    const ids = (): number[] => items.map((_item, i) => firstId + i);
    if (term !== undefined && term !== this.#node.term) {
      this.#reject(ids(), staleTermError());
      return;
    }
    const proposed = this.#node.proposeBatch(items);
    if (proposed.ok) {
      this.#proposals.add(firstId, items.length, proposed.value);
    } else {
      this.#reject(ids(), this.withLeader(proposed.error));
    }
  }

  #reject(ids: readonly number[], error: SwarmError): void {
    this.#options.post({ op: 'rejected', ids, error: toErrorRecord(error) });
  }

  /** Adds the leader's address to a `not_leader` error, and a full disk to an `unavailable` error. */
  withLeader(error: SwarmError): SwarmError {
    if (error.code === 'unavailable' && this.disk === 'full') {
      return new SwarmError(
        'unavailable',
        `${error.message}; the disk of this manager is full, free some space on it`,
      );
    }
    const leader = this.#leader;
    if (error.code !== 'not_leader' || leader === undefined) {
      return error;
    }
    return new SwarmError(
      'not_leader',
      `${error.message}; the leader is ${leader.nodeId} at ${leader.addr}`,
      {
        details: { leaderNodeId: leader.nodeId, leaderAddr: leader.addr },
      },
    );
  }

  #onApplied(logIndex: number): void {
    this.#applyWindow.onApplied(logIndex);
    this.#node.setApplyPaused(this.#applyWindow.isFull);
    this.snapshotter.onApplied(logIndex);
  }

  /** Schedules `Ready` processing for after the pending I/O callbacks. */
  schedule(): void {
    if (!this.#isScheduled && !this.#isStopped && (this.#node.hasReady() || this.requests.size > 0)) {
      this.#isScheduled = true;
      setImmediate(() => {
        this.#isScheduled = false;
        this.#run();
      });
    }
  }

  #run(): void {
    try {
      while (!this.#isStopped && this.#node.hasReady()) {
        this.#processReady(this.#node.ready());
      }
      this.requests.check();
    } catch (error) {
      this.#options.onFailure(error);
    }
  }

  #processReady(ready: Ready): void {
    // Send before writing, so that replication and the disk write run in parallel with the rest.
    this.#options.transport.send(ready.messages);
    this.#writer.add(ready);
    if (ready.committed.length > 0) {
      this.#batcher.add(ready.committed, this.#node.isLeader || this.#proposals.size > 0);
    }
    for (const read of ready.readStates) {
      this.#batcher.onRead(read.logIndex);
      this.#reads.onConfirmed(read.context, read.logIndex);
    }
    if (ready.membership !== undefined) {
      this.#onMembership(ready.membership);
    }
    if (ready.softState !== undefined) {
      this.#leaderStall.reset();
      this.#reads.retry();
      this.#batcher.flush();
    }
    if (ready.membership !== undefined || ready.softState !== undefined) {
      this.#options.onChange();
    }
    if (ready.hardState !== undefined && this.#node.isLeader) {
      this.#broadcastCommitSoon();
    }
  }

  /** Debounced by {@link COMMIT_BROADCAST_MS}. */
  #broadcastCommitSoon(): void {
    if (this.#commitTimer !== undefined) {
      this.#commitTimer.refresh();
      return;
    }
    this.#commitTimer = setTimeout(() => {
      this.#node.broadcastCommit();
      this.schedule();
    }, COMMIT_BROADCAST_MS);
  }

  #onMembership(membership: Membership): void {
    this.#options.transport.setMembers(membership.members, membership.removed);
  }

  #deliver(committed: readonly Entry[]): void {
    const { resolved, lost } = this.#proposals.settle(committed);
    const packed = packEntries(committed);
    this.#applyWindow.add(committed.at(-1)?.logIndex ?? 0, packed.length);
    this.snapshotter.onDelivered(packed.length);
    this.#node.setApplyPaused(this.#applyWindow.isFull);
    this.#options.post({ op: 'committed', packed, snapshot: undefined, resolved });
    if (lost.length > 0) {
      this.#reject(lost, this.withLeader(lostProposalError()));
    }
  }

  #onDurable(ready: Ready): void {
    if (ready.snapshot !== undefined) {
      this.#batcher.flush();
      const { meta, data } = ready.snapshot;
      const { logIndex } = meta;
      this.#options.logger.info({ logIndex, sizeBytes: data.length }, 'installed a snapshot from the leader');
      const packed = packEntries([]);
      // Copied, not transferred: the core may still need it.
      const copy = { logIndex, data: new Uint8Array(data) };
      this.#options.post({ op: 'committed', packed, snapshot: copy, resolved: [] });
      this.snapshotter.onInstalled(logIndex).catch(this.#options.onFailure);
    }
    this.#options.transport.send(ready.messagesAfterWrite);
    this.#node.advance();
    this.schedule();
  }

  /** Stops the loop and waits for the write in progress. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#leaderStall.reset();
    clearTimeout(this.#commitTimer);
    this.#batcher.flush();
    await this.#writer.stop();
  }
}
