import { type NodeRole } from '@skep/model';
import {
  encodeAssignments,
  encodeFrame,
  type Assignments,
  type ManagerAddress,
  type ManagerMessage,
  type StreamPart,
} from '@skep/wire';

import type { Channel } from '../../../transport/channel.ts';
import type { AssignmentFeed, AssignmentFeeds } from '../assignments/assignment-feed.ts';
import { AssignmentSet } from '../assignments/assignment-set.ts';
import type { ChangedObject, AssignmentView } from '../assignments/assignment-view.ts';
import { FeedReader } from '../assignments/feed-reader.ts';
import { runsProxy } from '../assignments/proxy-assignments.ts';
import { FrameQueue } from './frame-queue.ts';
import { SessionStreams } from './session-streams.ts';

/** The maximum number of changes queued for a slow agent. Beyond it, the agent gets a complete assignment set. */
const CHANGED_MAX = 50_000;
/** Each frame shows the agent that the leader is alive, so none may take long on a slow link. */
const PART_BYTES = 64 * 1024;
/** The interval between the acknowledgements that stream data triggers. */
const STREAM_ACK_INTERVAL_MS = 250;

/** Encoded once, because it is sent for every heartbeat. */
const HEARTBEAT_ACK = encodeFrame({ t: 'heartbeatAck' } satisfies ManagerMessage);

/** An agent's session on the leader. Tracks what was sent to the agent and what is pending. */
export class AgentSession {
  readonly nodeId: string;
  readonly sessionId: string;
  readonly epoch: number;
  readonly certificateRole: NodeRole;
  readonly streams: SessionStreams;
  readonly #channel: Channel;
  readonly #assignments: AssignmentSet;
  readonly #reader: FeedReader;
  readonly #level: number;
  /** Bulk data waits in these queues, and all other messages overtake it. */
  readonly #assignmentFrames: FrameQueue;
  readonly #streamFrames: FrameQueue;
  #sequence = 0;
  /** The version of the last update. */
  #version = '';
  #changed: ChangedObject[] = [];
  #needsComplete = true;
  #streamAckMs = -Infinity;
  #sentRole: NodeRole;
  #sentManagers = '';
  #sentIntervalMs = 0;

  constructor(options: {
    readonly channel: Channel;
    readonly nodeId: string;
    readonly sessionId: string;
    readonly epoch: number;
    readonly certificateRole: NodeRole;
    readonly level: number;
    /** The version of the assignments that the agent has from an earlier session. */
    readonly holds?: string | undefined;
  }) {
    this.#channel = options.channel;
    this.nodeId = options.nodeId;
    this.sessionId = options.sessionId;
    this.epoch = options.epoch;
    this.certificateRole = options.certificateRole;
    this.#sentRole = options.certificateRole;
    this.#level = options.level;
    this.#assignments = new AssignmentSet(options.nodeId);
    this.#reader = new FeedReader(options.nodeId, options.level, options.holds);
    this.#assignmentFrames = new FrameQueue(options.channel);
    this.#streamFrames = new FrameQueue(options.channel);
    this.streams = new SessionStreams((message) => {
      this.#streamFrames.push([encodeFrame(message)]);
    });
  }

  get remoteAddress(): string {
    return this.#channel.remoteAddress;
  }

  /** The node's networks, as of the last assignments sent. */
  get networkIds(): ReadonlySet<string> {
    return this.#assignments.networkIds;
  }

  /** The feed of the last assignments sent. */
  get feed(): AssignmentFeed | undefined {
    return this.#reader.feed;
  }

  post(message: ManagerMessage): void {
    this.#channel.send(encodeFrame(message));
  }

  ackHeartbeat(): void {
    this.#channel.send(HEARTBEAT_ACK);
  }

  /** Acknowledges stream data like a heartbeat, because the agent's heartbeats wait behind that data on a slow link. */
  receiveStreamPart(part: StreamPart, nowMs: number): void {
    if (nowMs - this.#streamAckMs >= STREAM_ACK_INTERVAL_MS) {
      this.#streamAckMs = nowMs;
      this.ackHeartbeat();
    }
    this.streams.receive(part);
  }

  /** Queues a change for the next {@link flush}. */
  enqueue(changed: ChangedObject): void {
    if (this.#needsComplete) {
      return;
    }
    this.#changed.push(changed);
    if (this.#changed.length > CHANGED_MAX) {
      this.requestComplete();
    }
  }

  /** Makes the next flush send the complete assignment set. */
  requestComplete(): void {
    this.#needsComplete = true;
    this.#changed = [];
  }

  /** Called when the send buffer has drained. */
  unblock(): void {
    this.#assignmentFrames.unblock();
    this.#streamFrames.unblock();
    this.#streamFrames.flush();
  }

  /**
   * Sends the pending assignments, unless the connection is under backpressure. Returns false if the node's feed is not
   * complete yet. Each call advances it.
   */
  flush(view: AssignmentView, feeds: AssignmentFeeds): boolean {
    if (!this.#channel.isOpen || !this.#assignmentFrames.flush()) {
      return true;
    }
    const feed = feeds.of(view, runsProxy(view, this.nodeId));
    if (!feed.build(view)) {
      return false;
    }
    const shared = this.#needsComplete ? undefined : this.#reader.next(feed);
    const changed = this.#changed;
    this.#changed = [];
    this.#needsComplete = false;
    if (shared === undefined) {
      const update = this.#reader.restart(feed);
      this.#send(view, { ...update, changes: [...update.changes, ...this.#assignments.complete(view)] });
      return true;
    }
    const changes =
      changed.length === 0 ? shared : [...shared, ...this.#assignments.incremental(view, changed)];
    if (changes.length > 0) {
      this.#send(view, { mode: 'incremental', appliesTo: this.#version, changes });
    }
    return true;
  }

  /** Sends the desired role if it has changed. */
  sendRole(role: NodeRole): void {
    if (role !== this.#sentRole) {
      this.#sentRole = role;
      this.post({ t: 'role', role });
    }
  }

  sendManagers(managers: readonly ManagerAddress[]): void {
    const text = JSON.stringify(managers);
    if (text !== this.#sentManagers) {
      this.#sentManagers = text;
      this.post({ t: 'managers', managers: [...managers] });
    }
  }

  /** Sets the usage reporting interval. */
  setUsageInterval(everyMs: number): void {
    if (everyMs !== this.#sentIntervalMs) {
      this.#sentIntervalMs = everyMs;
      this.post({ t: 'measure', everyMs });
    }
  }

  /** Notifies the agent to poll for upgrade instructions. */
  notifyUpgrade(): void {
    this.post({ t: 'upgrade' });
  }

  /** Records the manager list that the welcome message contained. */
  recordManagers(managers: readonly ManagerAddress[]): void {
    this.#sentManagers = JSON.stringify(managers);
  }

  close(reason: string): void {
    this.streams.closeAll(reason);
    this.#channel.close(1000, reason);
  }

  /** Called when the connection is lost. */
  lost(): void {
    this.streams.closeAll('the connection to the node was lost');
  }

  #send({ shared }: AssignmentView, update: Omit<Assignments, 't' | 'resultsIn'>): void {
    this.#sequence += 1;
    this.#version = `${this.sessionId}.${String(this.#sequence)}${this.#reader.versionSuffix()}`;
    this.#assignmentFrames.push(
      encodeAssignments(
        { ...update, resultsIn: this.#version },
        (change) => shared.encode(change, this.#level),
        PART_BYTES,
      ),
    );
  }
}
