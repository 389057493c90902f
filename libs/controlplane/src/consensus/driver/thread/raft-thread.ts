import { randomBytes } from 'node:crypto';
import { fstatSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';

import { pino, type Logger } from 'pino';

import { processTimers } from '@skep/io/timers';
import { Prng, every, isJournal, journalLine, present, toErrorRecord } from '@skep/kernel';
import { RAFT_CONFIG_DEFAULTS, RaftNode, type Member } from '@skep/raft';
import { RPC_ENDPOINTS } from '@skep/wire';

import { ChannelBridge } from '../../../transport/bridge/channel-bridge.ts';
import { SocketChannel, peerClient } from '../../../transport/dial-channel.ts';
import { ManagerServer, serverPath, type ServerPath } from '../../../transport/manager-server.ts';
import { isValidExceptForDates } from '../../../transport/peer-identity.ts';
import { AddressTracker } from '../../../transport/raft/address-tracker.ts';
import { CLONED_REASON, CLOSE_CLONED } from '../../../transport/raft/admission.ts';
import { RaftTransport } from '../../../transport/raft/raft-transport.ts';
import { RAFT_FRAME_BYTES_MAX } from '../../../transport/raft/raft-wire.ts';
import { CallServer } from '../../../transport/rpc-server.ts';
import type { TlsMaterial } from '../../../transport/tls-options.ts';
import { acceptsExpiredMembers } from '../group/expired-members.ts';
import { startMember, type MemberStart, newRaftId } from '../group/start-member.ts';
import type { RaftStartOptions, RaftStatus } from '../raft-handle.ts';
import { KeyRotation } from '../storage/key-rotation.ts';
import { isNewMember, saveClusterEpoch, readMemberFile } from '../storage/member-file.ts';
import { openStorage, type RaftStorage } from '../storage/raft-storage.ts';
import { RemovalMark } from '../storage/removal-mark.ts';
import { packEntries, type ThreadCommand, type ThreadData, type ThreadEvent } from '../thread-protocol.ts';
import { GroupAdmin } from './group-admin.ts';
import { RaftLoop } from './raft-loop.ts';
import { statusSignature, toRaftStatus } from './raft-status.ts';
import { ELECTION_TICKS, HEARTBEAT_TICKS, INFLIGHT_MESSAGES_MAX, TICK_MS } from './raft-timing.ts';

/** The polling interval for status changes that raise no event. */
const STATUS_TICKS = 3;
const LOCAL_ADDRESS_TICKS = 40;
/** The status is also sent at this interval when it is unchanged. */
const STATUS_REPEAT_TICKS = 20;

/** Wires up the Raft thread: storage, node, loop, manager port and peer transport. */
class RaftThread {
  readonly #options: RaftStartOptions;
  readonly #logger: Logger;
  readonly #bridge: ChannelBridge;
  readonly #server: ManagerServer;
  readonly #storage: RaftStorage;
  readonly #node: RaftNode;
  readonly #transport: RaftTransport;
  readonly #loop: RaftLoop;
  readonly #admin: GroupAdmin;
  readonly #rotation: KeyRotation;
  readonly #localAddress: AddressTracker;
  #self: Member;
  #tls: TlsMaterial;
  #stopTimer: (() => void) | undefined;
  #ticks = 0;
  readonly #removal: RemovalMark;
  #isRemoved = false;
  /** Whether this manager started with an expired certificate. */
  readonly #wasExpired: boolean;
  /** The cluster epoch. Undefined for a new member until its first Raft message arrives. */
  #epochMs: number | undefined;
  /** The last term in which this member was the leader. */
  #ledTerm = 0;
  #lastSignature = '';

  private constructor(
    base: { options: RaftStartOptions; logger: Logger; bridge: ChannelBridge; storage: RaftStorage },
    server: ManagerServer,
    member: MemberStart,
  ) {
    const { options, logger, storage } = base;
    this.#options = options;
    this.#logger = logger;
    this.#bridge = base.bridge;
    this.#storage = storage;
    this.#server = server;
    this.#tls = options.tls;
    this.#wasExpired = isValidExceptForDates(options.tls.certificatePem, options.tls.caPem);
    this.#node = new RaftNode(
      {
        ...RAFT_CONFIG_DEFAULTS,
        raftId: member.self.raftId,
        random: new Prng(randomBytes(8).readBigUInt64LE()),
        inflightMessagesMax: INFLIGHT_MESSAGES_MAX,
        electionTicks: ELECTION_TICKS,
        heartbeatTicks: HEARTBEAT_TICKS,
        piggybackCommit: true,
      },
      member.stored,
    );
    this.#self = member.self;
    this.#localAddress = new AddressTracker(member.self.addr);
    this.#removal = new RemovalMark(options.dataDir);
    this.#epochMs = readMemberFile(options.dataDir)?.begunMs ?? (isNewMember(member.stored) ? undefined : 0);
    this.#transport = this.#createTransport();
    this.#loop = new RaftLoop({
      node: this.#node,
      wal: storage.wal,
      snapshots: storage.snapshots,
      snapshotIndex: member.stored.snapshot?.logIndex ?? 0,
      transport: this.#transport,
      logger,
      electionTicks: ELECTION_TICKS,
      snapshotIntervalEntries: options.snapshotIntervalEntries ?? 10_000,
      snapshotKeepEntries: options.snapshotKeepEntries ?? 500,
      post,
      onChange: () => {
        this.#reportStatus();
      },
      onFailure: failThread,
    });
    const { keys, wal, snapshots } = storage;
    this.#rotation = new KeyRotation({ dataDir: options.dataDir, keys, wal, snapshots, logger });
    this.#admin = new GroupAdmin({
      node: this.#node,
      loop: this.#loop,
      self: () => this.#self,
      newRaftId,
      reportAddress: ({ addr: to }, { raftId, addr }) =>
        peerClient([to], { clusterId: options.clusterId, tls: this.#tls }).call('setMemberAddress', {
          raftId,
          addr,
        }),
      admitsAll: options.admission !== 'named',
      logger,
    });
  }

  /** Opens the storage and the port, joins the group if requested, and starts ticking. */
  static async start(data: ThreadData): Promise<RaftThread> {
    const { options } = data;
    // The main thread writes the lines, because a write can block while the disk is saturated.
    const output = { write: (line: string) => post({ op: 'log', line }) };
    const journal = { write: (line: string) => output.write(journalLine(line)) };
    const logger = pino(
      { level: data.logLevel, base: { component: 'raft', nodeId: options.nodeId } },
      isJournal(process.env['JOURNAL_STREAM'], fstatSync(2)) ? journal : output,
    );
    const storage = await openStorage(options, logger);
    const bridge = new ChannelBridge(data.channelPort, logger);
    const paths = new Map<string, ServerPath>();
    const server = new ManagerServer({
      clusterId: options.clusterId,
      tls: options.tls,
      logger,
      pathOf: (path) => paths.get(path) ?? bridge.pathOf(path),
    });
    // Listen before joining, because the leader connects back immediately.
    await server.listen(options.listen.host, options.listen.port);
    const member = await startMember(options, storage, logger);
    const thread = new RaftThread({ options, logger, bridge, storage }, server, member);
    thread.#servePaths(paths, logger);
    thread.#run(member);
    return thread;
  }

  #createTransport(): RaftTransport {
    const { clusterId, tls } = this.#options;
    return new RaftTransport({
      clusterId,
      self: () => this.#self,
      tls,
      acceptsExpired: () => this.#acceptsExpired(),
      logger: this.#logger,
      onMessages: (messages) => {
        this.#loop.step(messages);
      },
      onUnreachable: (raftId) => {
        this.#node.reportUnreachable(raftId);
      },
      onSnapshotSent: (raftId, hasArrived) => {
        this.#node.reportSnapshot(raftId, hasArrived);
        this.#loop.schedule();
      },
      onRemoved: () => {
        if (!this.#isRemoved) {
          this.#logger.error(
            {},
            'this manager was removed from the cluster; it no longer accepts changes and cannot be leader',
          );
          this.#removal.set({ isLastLeader: this.#ledTerm === this.#node.term });
          this.#isolate();
        }
      },
      epochMs: () => this.#epochMs,
      onNewEpoch: (epochMs) => {
        this.#epochMs = epochMs;
        saveClusterEpoch(this.#options.dataDir, epochMs);
      },
      loadSnapshot: async (meta) => (await this.#storage.snapshots.load(meta)).data,
    });
  }

  #acceptsExpired(): boolean {
    const { hasQuorum } = this.#node;
    return acceptsExpiredMembers({ hasQuorum, wasExpired: this.#wasExpired, upMs: performance.now() });
  }

  /**
   * Disconnects from all members. Otherwise removed members could form a quorum among themselves and cause a split
   * brain.
   */
  #isolate(): void {
    this.#isRemoved = true;
    this.#transport.close();
    this.#reportStatus();
  }

  #servePaths(paths: Map<string, ServerPath>, log: Logger): void {
    paths.set('/raft', {
      roles: ['manager'],
      allowsAnonymous: false,
      acceptsExpired: () => this.#acceptsExpired(),
      frameBytesMax: RAFT_FRAME_BYTES_MAX,
      accept: (accepted) => {
        this.#transport.accept(accepted);
      },
    });
    const endpoint = RPC_ENDPOINTS.membership;
    const calls = new CallServer(
      endpoint,
      {
        addMember: (request, { nodeId }) => this.#admin.addMember(request, nodeId),
        setMemberAddress: (request, { nodeId }) => this.#admin.setMemberAddress(request, nodeId),
      },
      { log, timers: processTimers, assertLeader: () => this.#admin.assertLeader() },
    );
    paths.set(
      endpoint.path,
      serverPath(endpoint, (accepted) => {
        // A clone must not report its address as the member's.
        if (this.#transport.isFromClone(accepted)) {
          accepted.socket.close(CLOSE_CLONED, CLONED_REASON);
        } else {
          calls.accept(new SocketChannel(accepted));
        }
      }),
    );
  }

  #run(member: MemberStart): void {
    const { membership } = this.#node;
    const members = membership.members.length > 0 ? membership.members : member.peers;
    this.#transport.setMembers(members, membership.removed);
    if (this.#options.admission !== 'named') {
      this.#transport.setClones(new Map());
    }
    if (this.#options.origin.kind === 'forceNewCluster') {
      this.#removal.clear();
    } else if (this.#removal.isSet) {
      this.#isolate();
    }
    const newest = member.restored ?? this.#storage.newest;
    // Send the status first, because the code that applies the snapshot may read it.
    this.#reportStatus();
    if (newest !== undefined) {
      const snapshot = { logIndex: newest.meta.logIndex, data: new Uint8Array(newest.data) };
      post({ op: 'committed', packed: packEntries([]), snapshot, resolved: [] });
    }
    this.#rotation.resume();
    this.#stopTimer = every(processTimers, this.#options.tickMs ?? TICK_MS, () => {
      this.#tick();
    });
    this.#loop.schedule();
    if (membership.members.length === 0 && member.peers.length === 0) {
      // The only member of a new group does not need to wait for an election timeout.
      setImmediate(() => {
        this.#node.campaign();
        this.#loop.schedule();
      });
    }
  }

  #tick(): void {
    this.#ticks += 1;
    this.#loop.tick();
    this.#admin.tick();
    if (this.#ticks % LOCAL_ADDRESS_TICKS === 0) {
      this.#checkLocalAddress();
    }
    if (this.#ticks % STATUS_TICKS === 0) {
      this.#reportStatus();
    }
  }

  #reportStatus(): void {
    this.#ledTerm = this.#node.isLeader ? this.#node.term : this.#ledTerm;
    const status: RaftStatus = toRaftStatus({
      node: this.#node.status(),
      nodeId: this.#options.nodeId,
      applied: this.#loop.applied,
      snapshotIndex: this.#loop.snapshotter.snapshotIndex,
      hasQuorum: this.#node.hasQuorum,
      isRemoved: this.#isRemoved,
      isConnected: (raftId) => this.#transport.canReach(raftId),
      disk: this.#loop.disk,
      slowestWriteMs: this.#loop.slowestWriteMs,
    });
    const signature = statusSignature(status);
    if (signature !== this.#lastSignature || this.#ticks % STATUS_REPEAT_TICKS === 0) {
      if (signature !== this.#lastSignature) {
        const { term, role, leader } = status;
        this.#logger.info({ term, role, leader: leader?.nodeId }, 'Raft state changed');
      }
      this.#lastSignature = signature;
      post({ op: 'status', status });
    }
  }

  onCommand(command: ThreadCommand): void {
    this.#loop.handover.onCommand();
    switch (command.op) {
      case 'statusReceived':
        break;
      case 'propose':
      case 'applied':
      case 'snapshot':
      case 'readIndex':
        this.#loop.onCommand(command);
        break;
      case 'changeMembership':
        this.#request(command.id, (done) => {
          this.#admin.change(command.request, done);
        });
        break;
      case 'transfer':
        this.#request(command.id, (done) => {
          this.#admin.transfer(command.nodeId, done);
        });
        break;
      case 'setSnapshotPolicy':
        this.#loop.snapshotter.setPolicy(command.policy);
        break;
      case 'admit':
        this.#admin.admit(command.nodeIds);
        this.#transport.setClones(command.clones);
        break;
      case 'setAddress':
        this.#request(command.id, (done) => {
          this.#setAddress(command.addr);
          done();
        });
        break;
      case 'setTls':
        this.#request(command.id, (done) => {
          this.#setTls(command.tls);
          done();
        });
        break;
      case 'setKeyEncryptionKey':
        this.#request(command.id, (done) => {
          this.#storage.keys.save(this.#options.dataDir, command.key);
          // The old data key may have been stored in plaintext, or wrapped with a compromised key.
          this.#rotation.start();
          done();
        });
        break;
      case 'stop':
        this.#stop(command.id).catch(failThread);
        break;
    }
  }

  #request(id: number, run: (done: (error?: unknown) => void) => void): void {
    const done = (error?: unknown): void => {
      this.#loop.respond(id, 0, error);
    };
    try {
      run(done);
    } catch (error) {
      done(error);
    }
  }

  #setAddress(addr: string): void {
    this.#logger.info({ addr, was: this.#self.addr }, 'the address of this manager changed');
    this.#self = { ...this.#self, addr };
    this.#localAddress.set(addr);
    this.#transport.reconnect();
  }

  /** Detects a change of the host's address at runtime, such as by DHCP. */
  #checkLocalAddress(): void {
    const listed = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
    const moved = this.#localAddress.detectChange(
      listed.map((item) => item.address),
      this.#transport.localAddress,
    );
    if (moved !== undefined) {
      this.#setAddress(moved);
    }
  }

  #setTls(tls: TlsMaterial): void {
    this.#server.setTls(tls);
    this.#tls = tls;
    this.#transport.setTls(tls);
  }

  async #stop(id: number): Promise<void> {
    this.#stopTimer?.();
    await this.#loop.stop();
    this.#transport.close();
    await this.#server.close();
    await this.#rotation.stop();
    await this.#storage.wal.close();
    this.#loop.respond(id, 0);
    this.#bridge.close();
    parentPort?.close();
  }
}

const port = present(parentPort, 'parent port of the Raft thread');

/** Buffers of committed entries belong to a single message, so they are transferred instead of copied. */
function post(event: ThreadEvent): void {
  if (event.op !== 'committed') {
    port.postMessage(event);
    return;
  }
  const buffers = [event.packed.buffer, event.snapshot?.data.buffer];
  port.postMessage(
    event,
    buffers.filter((buffer) => buffer instanceof ArrayBuffer),
  );
}

function failThread(error: unknown): void {
  post({ op: 'failed', error: toErrorRecord(error) });
}

let started: RaftThread | undefined;
const early: ThreadCommand[] = [];
port.on('message', (command: ThreadCommand) => {
  if (started === undefined) {
    early.push(command);
  } else {
    started.onCommand(command);
  }
});

RaftThread.start(workerData as ThreadData).then((thread) => {
  started = thread;
  post({ op: 'started' });
  for (const command of early) {
    thread.onCommand(command);
  }
}, failThread);
