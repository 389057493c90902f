import { sessionSupports, type NodeRole } from '@skep/model';
import {
  encodeAssignments,
  encodeFrame,
  type Assignments,
  type ManagerAddress,
  type ManagerMessage,
} from '@skep/wire';

import type { Channel } from '../../transport/channel.ts';
import { AssignmentSet } from '../assignments/assignment-set.ts';
import type { ChangedObject, AssignmentView } from '../assignments/assignment-view.ts';
import type { ChangeCache } from '../assignments/change-cache.ts';
import { SessionStreams } from './session-streams.ts';

/** The maximum number of changes queued for a slow agent. Beyond it, the agent gets a complete assignment set. */
const CHANGED_MAX = 50_000;
/** The maximum secret and config bytes per message. A frame is limited to 16 MiB. */
const STEP_PAYLOAD_BYTES_MAX = 8 * 1024 * 1024;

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
  #sequence = 0;
  #changed: ChangedObject[] = [];
  #needsComplete = true;
  #isBlocked = false;
  #sentRole: NodeRole;
  #sentManagers = '';
  #sentIntervalMs = 0;
  /** The agent's protocol level. See `sessionLevelOf`. */
  readonly level: number;

  constructor(options: {
    readonly channel: Channel;
    readonly nodeId: string;
    readonly sessionId: string;
    readonly epoch: number;
    readonly certificateRole: NodeRole;
    readonly level: number;
  }) {
    this.#channel = options.channel;
    this.nodeId = options.nodeId;
    this.sessionId = options.sessionId;
    this.epoch = options.epoch;
    this.certificateRole = options.certificateRole;
    this.#sentRole = options.certificateRole;
    this.level = options.level;
    this.#assignments = new AssignmentSet(options.nodeId, options.level);
    this.streams = new SessionStreams((message) => {
      this.post(message);
    });
  }

  get remoteAddress(): string {
    return this.#channel.remoteAddress;
  }

  /** The node's networks, as of the last assignments sent. */
  get networkIds(): ReadonlySet<string> {
    return this.#assignments.networkIds;
  }

  post(message: ManagerMessage): void {
    this.#postFrame(encodeFrame(message));
  }

  #postFrame(frame: Uint8Array): void {
    if (!this.#channel.send(frame)) {
      this.#isBlocked = true;
    }
  }

  ackHeartbeat(): void {
    this.#postFrame(HEARTBEAT_ACK);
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
    this.#isBlocked = false;
  }

  /** Sends the pending assignments, unless the connection is under backpressure. */
  flush(view: AssignmentView): void {
    if (this.#isBlocked || !this.#channel.isOpen) {
      return;
    }
    if (this.#needsComplete) {
      this.#needsComplete = false;
      this.#send(view, 'complete', this.#assignments.complete(view));
      return;
    }
    if (this.#changed.length === 0) {
      return;
    }
    const changed = this.#changed;
    this.#changed = [];
    const changes = this.#assignments.incremental(view, changed);
    if (changes.length > 0) {
      this.#send(view, 'incremental', changes);
    }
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

  /** Sets the usage reporting interval, if the agent supports it. */
  setUsageInterval(everyMs: number): void {
    if (sessionSupports(this.level, 'usageInterval') && everyMs !== this.#sentIntervalMs) {
      this.#sentIntervalMs = everyMs;
      this.post({ t: 'measure', everyMs });
    }
  }

  /** Notifies the agent to poll for upgrade instructions, if it supports them. */
  notifyUpgrade(): void {
    if (sessionSupports(this.level, 'selfUpgrade')) {
      this.post({ t: 'upgrade' });
    }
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

  /** Sends secrets and configs in separate messages if they would not fit into one frame. */
  #send({ shared }: AssignmentView, mode: Assignments['mode'], changes: Assignments['changes']): void {
    const { head, payloads } = splitPayloads(changes, STEP_PAYLOAD_BYTES_MAX);
    this.#sendStep(shared, mode, head);
    payloads.forEach((part) => {
      this.#sendStep(shared, 'incremental', part);
    });
  }

  #sendStep(shared: ChangeCache, mode: Assignments['mode'], changes: Assignments['changes']): void {
    const appliesTo = this.#stepName();
    this.#sequence += 1;
    const resultsIn = this.#stepName();
    this.#postFrame(
      encodeAssignments(
        { mode, ...(mode === 'incremental' ? { appliesTo } : {}), resultsIn },
        changes.map((change) => shared.encode(change)),
      ),
    );
  }

  #stepName(): string {
    return `${this.sessionId}.${String(this.#sequence)}`;
  }
}

/**
 * Splits off secrets and configs that exceed `bytesMax`. Returns the other changes, and the payloads in parts that fit.
 * The agent holds a task until its payloads arrive.
 */
export function splitPayloads(
  changes: Assignments['changes'],
  bytesMax: number,
): { readonly head: Assignments['changes']; readonly payloads: Assignments['changes'][] } {
  const sizeOf = (change: Assignments['changes'][number]): number =>
    change.op === 'put' && (change.kind === 'secret' || change.kind === 'config')
      ? change.value.data.byteLength
      : 0;
  // Certificates stay in the head, because a proxy must never see a partial set. They count toward its size.
  const certificateSize = (change: Assignments['changes'][number]): number =>
    change.op === 'put' && change.kind === 'certificate'
      ? change.value.bundle.chainPem.length + change.value.bundle.keyPem.length
      : 0;
  if (changes.reduce((sum, change) => sum + sizeOf(change) + certificateSize(change), 0) <= bytesMax) {
    return { head: changes, payloads: [] };
  }
  const payloads: Assignments['changes'][] = [];
  let part: Assignments['changes'] = [];
  let partBytes = 0;
  for (const change of changes.filter((candidate) => sizeOf(candidate) > 0)) {
    if (part.length > 0 && partBytes + sizeOf(change) > bytesMax) {
      payloads.push(part);
      part = [];
      partBytes = 0;
    }
    part.push(change);
    partBytes += sizeOf(change);
  }
  payloads.push(part);
  return { head: changes.filter((change) => sizeOf(change) === 0), payloads };
}
