import { processTimers } from '@skep/io/timers';
import { SwarmError, errorMessage, isSwarmError, Listeners, type Timers } from '@skep/kernel';
import { sessionLevelOf, type Node, type NodeRole } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { AppliedEntry } from '@skep/store';
import {
  CLOSE_RESTART,
  encodeFrame,
  type AgentMessage,
  type ManagerMessage,
  type StreamOpen,
} from '@skep/wire';

import type { Channel } from '../../transport/channel.ts';
import { effectiveRole } from '../ca/effective-role.ts';
import { ImageIndex } from '../images/image-index.ts';
import type { LeaseCall } from '../leases/lease-controller.ts';
import { readAgentFrame } from './agent-frame.ts';
import { AssignmentPublisher } from './assignment-publisher.ts';
import type { DispatcherPorts } from './dispatcher-ports.ts';
import { CloneGuard } from './nodes/clone-guard.ts';
import { storeDataPath } from './nodes/data-path.ts';
import { LevelGuard } from './nodes/level-guard.ts';
import { ConditionReports } from './nodes/node-conditions.ts';
import { NodeMonitor } from './nodes/node-monitor.ts';
import { recordExecEnd, storeDescription } from './nodes/node-records.ts';
import { applyReports, gracePeriodMs, systemContext } from './nodes/node-status.ts';
import { createProxyFeed } from './nodes/proxy-feed.ts';
import { RecentContacts } from './nodes/recent-contacts.ts';
import { registerNode, type Hello } from './nodes/registration.ts';
import { RetainedLogIndex } from './nodes/retained-log-index.ts';
import { StatusBatcher, type PendingReport } from './nodes/status-batcher.ts';
import { UsageCache, type UsageView } from './nodes/usage-cache.ts';
import { VolumeReports } from './nodes/volume-reports.ts';
import { leaderReply, sendWelcome } from './session-replies.ts';
import { AgentSession } from './session/agent-session.ts';
import type { AgentStream } from './session/session-streams.ts';
import { TimeSlicedQueue } from './time-sliced-queue.ts';

type NodeReport = Extract<AgentMessage, { t: 'images' | 'volumes' | 'retainedLogs' | 'wake' | 'trials' }>;

/**
 * Manages agent sessions on the leader: tracks liveness, sends assignments, and stores status reports. On a follower,
 * it only redirects agents to the leader.
 */
export class Dispatcher {
  readonly #ports: DispatcherPorts;
  readonly #sessions = new Map<string, AgentSession>();
  readonly #assignments: AssignmentPublisher;
  readonly #monitor: NodeMonitor;
  readonly #batcher: StatusBatcher;
  readonly #usage: UsageCache;
  readonly #conditions: ConditionReports;
  readonly #levels: LevelGuard;
  readonly #timers: Timers;
  readonly #handshakes: TimeSlicedQueue;
  /** The image inventories that nodes have reported. Empty on a follower. */
  readonly images = new ImageIndex();
  readonly volumes = new VolumeReports();
  readonly retainedLogs = new RetainedLogIndex();
  readonly clones: CloneGuard;
  readonly contacts: RecentContacts;
  readonly proxies: ReturnType<typeof createProxyFeed>;
  readonly leaseRequests = new Listeners<LeaseCall>();
  readonly #onSession = new Listeners<string>();
  #isLeading = false;

  constructor(ports: DispatcherPorts) {
    this.#ports = ports;
    this.#timers = ports.timers ?? processTimers;
    this.#handshakes = new TimeSlicedQueue({ clock: ports.clock, timers: this.#timers });
    this.#assignments = new AssignmentPublisher({
      clock: ports.clock,
      timers: this.#timers,
      view: (fn) => ports.view(fn),
    });
    this.contacts = new RecentContacts(ports.clock);
    this.#usage = new UsageCache(ports.clock);
    this.proxies = createProxyFeed(this.#usage.routes);
    this.#monitor = new NodeMonitor(ports, {
      timers: this.#timers,
      byNode: this.#sessions,
      timedOut: (nodeId) => this.#end(this.#sessions.get(nodeId), 'heartbeat timed out'),
    });
    this.clones = new CloneGuard(ports, {
      timers: this.#timers,
      of: (nodeId) => this.#sessions.get(nodeId),
      keepAlive: (nodeId) => this.#monitor.liveness.heartbeat(nodeId, ports.clock.monotonicMs()),
    });
    this.#levels = new LevelGuard(ports);
    this.#conditions = new ConditionReports(ports);
    this.#batcher = new StatusBatcher((reports) => this.#commitReports(reports), {
      timers: this.#timers,
      clock: ports.clock,
    });
  }

  connectedNodeIds(): string[] {
    return [...this.#sessions.keys()];
  }

  /** The resource usage of nodes and tasks. Empty on a follower. */
  get usage(): UsageView {
    return this.#usage;
  }

  notifyUpgrade(nodeId: string): void {
    this.#sessions.get(nodeId)?.notifyUpgrade();
  }

  onSession(callback: (nodeId: string) => void): () => void {
    return this.#onSession.add(callback);
  }

  /** Starts accepting sessions. Called once this manager is the leader and its state is current. */
  leadershipGained(): void {
    if (this.#isLeading) {
      return;
    }
    this.#isLeading = true;
    this.resync();
    const nowMs = this.#ports.clock.monotonicMs();
    this.#ports.view((tx) => {
      this.clones.start(tx.list('node'));
      this.#monitor.start(tx);
      for (const node of tx.list('node').filter(({ status }) => status.state === 'ready')) {
        this.images.expect(node.id, nowMs);
      }
    });
  }

  /** Closes all sessions and redirects the agents to the new leader. */
  leadershipLost(): void {
    if (!this.#isLeading) {
      return;
    }
    this.#isLeading = false;
    this.#monitor.stop();
    this.clones.stop();
    this.#usage.clear();
    this.images.clear();
    this.volumes.clear();
    this.retainedLogs.clear();
    const reply = this.#notLeader();
    for (const session of this.#sessions.values()) {
      session.post(reply);
      session.close('this manager is no longer the leader');
      this.#assignments.remove(session);
    }
    this.#assignments.stop();
    this.#sessions.clear();
  }

  /** Rebuilds the indexes and resends all assignments, such as after a snapshot restore. */
  resync(): void {
    if (!this.#isLeading) {
      return;
    }
    this.#assignments.rebuild();
    this.#sessions.forEach((session) => {
      this.#assignments.sendComplete(session);
    });
  }

  onApplied(applied: AppliedEntry): void {
    if (!this.#isLeading || applied.events.length === 0) {
      return;
    }
    this.#ports.view((tx) => {
      this.#assignments.applied(tx, applied.events);
    });
    for (const event of applied.events) {
      this.retainedLogs.applied(event);
      if (event.kind === 'node') {
        this.#onNodeChanged(event.id, event.new);
      }
    }
  }

  /** Sends the manager list to the agents if it has changed. */
  managersChanged(): void {
    const managers = this.#ports.managers();
    this.#sessions.forEach((session) => {
      session.sendManagers(managers);
    });
  }

  /** Accepts a connection to `/session`. */
  accept(channel: Channel): void {
    const peer = channel.peer;
    if (peer === undefined) {
      channel.close(1008, 'a node certificate is required');
      return;
    }
    if (!this.#isLeading) {
      this.contacts.record(peer.nodeId);
    } else if (!this.clones.isKnownClone(channel)) {
      this.#monitor.liveness.connected(
        peer.nodeId,
        this.#ports.clock.monotonicMs(),
        this.#ports.view(gracePeriodMs),
      );
    }
    let session: AgentSession | undefined;
    let isRegistering = false;
    const handshake = (frame: Uint8Array): void => {
      const message = isRegistering ? undefined : readAgentFrame(channel, frame, this.#ports.log);
      if (message?.t === 'whoLeads') {
        channel.send(encodeFrame(leaderReply('leader', this.#ports.managers(), this.#ports.leaderAddr())));
      } else if (message?.t === 'hello') {
        isRegistering = true;
        if (this.#isLeading && this.#levels.rejects(channel, peer.nodeId, message)) {
          return;
        }
        const register = (): Promise<AgentSession | undefined> => this.#handleHello(channel, message, peer);
        const applicant = { channel, nodeId: peer.nodeId };
        void (this.#isLeading ? this.clones.admit(applicant, register) : register()).then((result) => {
          session = result;
        });
      } else if (message !== undefined) {
        channel.close(1008, 'the first frame must be hello');
      }
    };
    channel.onFrame((frame) => {
      if (session === undefined) {
        this.#handshakes.run(() => {
          handshake(frame);
        });
        return;
      }
      const message = readAgentFrame(channel, frame, this.#ports.log);
      if (message !== undefined) {
        this.#handle(session, channel, message);
      }
    });
    channel.onDrain(() => {
      if (session !== undefined && this.#isLeading) {
        this.#assignments.unblocked(session);
      }
    });
    channel.onClose((code) => {
      if (session !== undefined) {
        this.#onClosed(session, code);
      }
    });
  }

  /**
   * Opens a stream to a node over its session.
   * @throws SwarmError `unavailable` if the node has no session with this manager.
   */
  openStream(nodeId: string, open: StreamOpen): AgentStream {
    const session = this.#sessions.get(nodeId);
    if (session === undefined) {
      const name = this.#ports.view((tx) => nodeTitle(tx, nodeId));
      throw new SwarmError('unavailable', `node ${name} is not connected to the leader`);
    }
    return session.streams.open(open);
  }

  stop(): void {
    this.leadershipLost();
  }

  async #handleHello(
    channel: Channel,
    hello: Hello,
    peer: { readonly nodeId: string; readonly role: NodeRole },
  ): Promise<AgentSession | undefined> {
    if (!this.#isLeading) {
      channel.send(encodeFrame(this.#notLeader()));
      channel.close(1000, 'not the leader');
      return undefined;
    }
    try {
      const { value: epoch } = await this.#ports.update(
        systemContext(this.#ports, { name: `node:${peer.nodeId}`, from: channel.remoteAddress }),
        (tx) => registerNode(tx, { nodeId: peer.nodeId, hello, remoteAddress: channel.remoteAddress }),
      );
      const level = sessionLevelOf(hello.description);
      return this.#openSession(channel, peer, { epoch, level, holds: hello.holds });
    } catch (error) {
      if (isSwarmError(error, 'not_found')) {
        this.#ports.log.info({ nodeId: peer.nodeId }, 'rejected a removed node');
        channel.send(encodeFrame({ t: 'removed' } satisfies ManagerMessage));
        channel.close(1000, 'this node was removed from the cluster');
      } else {
        this.#ports.log.warn({ nodeId: peer.nodeId, err: errorMessage(error) }, 'failed to register node');
        channel.send(encodeFrame(this.#notLeader()));
        channel.close(1013, 'try again');
      }
      return undefined;
    }
  }

  #openSession(
    channel: Channel,
    peer: { readonly nodeId: string; readonly role: NodeRole },
    result: { readonly epoch: number; readonly level: number; readonly holds: string | undefined },
  ): AgentSession | undefined {
    if (!this.#isLeading) {
      channel.close(1000, 'not the leader');
      return undefined;
    }
    // Track the node even if its agent has disconnected again, because the store has it as ready.
    const graceMs = this.#ports.view(gracePeriodMs);
    this.#monitor.liveness.track(peer.nodeId, this.#ports.clock.monotonicMs(), graceMs, result.epoch);
    if (!channel.isOpen) {
      return undefined;
    }
    this.#end(this.#sessions.get(peer.nodeId), 'the node has opened another session');
    const session = new AgentSession({
      channel,
      nodeId: peer.nodeId,
      sessionId: this.#ports.newId(),
      certificateRole: peer.role,
      ...result,
    });
    this.#sessions.set(peer.nodeId, session);
    this.images.expect(peer.nodeId, this.#ports.clock.monotonicMs());
    this.#ports.view((tx) => {
      sendWelcome(tx, session, this.#ports);
      this.#assignments.sendComplete(session);
      session.setUsageInterval(this.#usage.intervalMs());
      const node = tx.get('node', peer.nodeId);
      if (node !== undefined) {
        session.sendRole(effectiveRole(node));
      }
    });
    this.#ports.log.info(
      { nodeId: peer.nodeId, sessionId: session.sessionId, epoch: session.epoch },
      'session opened',
    );
    this.#onSession.emit(peer.nodeId);
    return session;
  }

  #handle(session: AgentSession, channel: Channel, message: AgentMessage): void {
    if (this.#sessions.get(session.nodeId) !== session) {
      channel.close(1000, 'this session is closed');
      return;
    }
    this.#monitor.liveness.heartbeat(session.nodeId, this.#ports.clock.monotonicMs());
    switch (message.t) {
      case 'hello':
      case 'whoLeads':
        channel.close(1008, 'duplicate hello frame');
        return;
      case 'heartbeat':
        session.ackHeartbeat();
        return;
      case 'status':
        this.#queueReport(session, message);
        return;
      case 'description':
        storeDescription(this.#ports, session.nodeId, message.description);
        return;
      case 'resync':
        this.#assignments.sendComplete(session);
        return;
      case 'leave':
        this.#leave(session);
        return;
      case 'stream':
        session.receiveStreamPart(message, this.#ports.clock.monotonicMs());
        return;
      case 'usage':
        session.setUsageInterval(this.#usage.record(session.nodeId, message));
        return;
      case 'dataPath':
        storeDataPath(this.#ports, session, message.result);
        return;
      case 'peersAlive':
        this.#monitor.peersAlive(session.nodeId, message.nodeIds);
        return;
      case 'renewLeases':
        this.leaseRequests.emit({ session, request: message });
        return;
      case 'conditions':
        this.#conditions.record(session, message.conditions);
        return;
      case 'shellEnded':
        recordExecEnd(this.#ports, session.nodeId, message);
        return;
      default:
        this.#record(session.nodeId, message);
    }
  }

  #record(nodeId: string, report: NodeReport): void {
    if (report.t === 'images') {
      this.images.record(nodeId, report);
    } else if (report.t === 'volumes') {
      this.volumes.record(nodeId, report);
    } else if (report.t === 'retainedLogs') {
      this.retainedLogs.record(nodeId, report);
    } else {
      this.proxies.emit(report);
    }
  }

  #queueReport(session: AgentSession, message: Extract<AgentMessage, { t: 'status' }>): void {
    this.#batcher.add({
      nodeId: session.nodeId,
      epoch: session.epoch,
      updates: message.updates,
      done: (error) => {
        if (error === undefined) {
          session.post({ t: 'statusAck', batch: message.batch });
        } else {
          // The agent retains the report and resends it to the next leader.
          this.#ports.log.warn(
            { nodeId: session.nodeId, err: errorMessage(error) },
            'failed to commit a status report',
          );
          session.close('the report could not be committed');
        }
      },
    });
  }

  async #commitReports(reports: readonly PendingReport[]): Promise<void> {
    await this.#ports.updateInBatches(systemContext(this.#ports), (tx) => {
      applyReports(tx, reports);
    });
  }

  #leave(session: AgentSession): void {
    this.retainedLogs.left(session.nodeId);
    void this.#monitor.left(session).finally(() => {
      session.post({ t: 'removed' });
      this.#end(session, 'the node has left');
    });
  }

  #onNodeChanged(id: string, node: Node | undefined): void {
    if (node?.status.state !== 'ready') {
      this.images.forget(id);
    }
    const session = this.#sessions.get(id);
    if (session === undefined) {
      return;
    }
    if (node === undefined) {
      this.#monitor.liveness.forget(id);
      this.#usage.forget(id);
      session.post({ t: 'removed' });
      this.#end(session, 'this node was removed from the cluster');
      return;
    }
    session.sendRole(effectiveRole(node));
  }

  #onClosed(session: AgentSession, code: number): void {
    session.lost();
    // The node may reconnect immediately. Only a heartbeat timeout marks it down.
    if (this.#sessions.get(session.nodeId) === session) {
      this.#forget(session);
      this.#monitor.liveness.closed(session.nodeId, code === CLOSE_RESTART);
      this.#ports.log.info({ nodeId: session.nodeId, sessionId: session.sessionId }, 'session closed');
    }
  }

  #end(session: AgentSession | undefined, reason: string): void {
    if (session !== undefined) {
      session.close(reason);
      this.#forget(session);
    }
  }

  #forget(session: AgentSession): void {
    this.#assignments.remove(session);
    if (this.#sessions.get(session.nodeId) === session) {
      this.#sessions.delete(session.nodeId);
      this.volumes.forget(session.nodeId);
    }
  }

  #notLeader(): ManagerMessage {
    return leaderReply(
      'notLeader',
      this.#ports.managers(),
      this.#isLeading ? undefined : this.#ports.leaderAddr(),
    );
  }
}
