import type { Logger } from 'pino';

import { errorMessage } from '@skep/kernel';
import type { Member, Message, MessageOf, SnapshotMeta } from '@skep/raft';

import { CLOSE_POLICY } from '../channel.ts';
import { startKeepalive } from '../keepalive.ts';
import type { AcceptedSocket } from '../manager-server.ts';
import type { TlsMaterial } from '../tls-options.ts';
import {
  CLONED_REASON,
  CLOSE_CLONED,
  CLOSE_REMOVED,
  REMOVED_REASON,
  admit,
  epochToAdopt,
  isClone,
  type Admission,
  type ManagerClones,
} from './admission.ts';
import { firstAlive, conflictingSockets } from './clone-probe.ts';
import { PeerLink } from './peer-link.ts';
import {
  SNAPSHOT_PART_BYTES,
  decodeRaftFrame,
  encodeRaftFrame,
  linkClassOf,
  type LinkClass,
} from './raft-wire.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';

export interface RaftTransportOptions {
  readonly clusterId: string;
  readonly self: () => Member;
  readonly tls: TlsMaterial;
  /** Whether to accept expired peer certificates, in both directions. */
  readonly acceptsExpired: () => boolean;
  readonly logger: Logger;
  readonly onMessages: (messages: readonly Message[]) => void;
  readonly onUnreachable: (raftId: number) => void;
  readonly onSnapshotSent: (raftId: number, hasArrived: boolean) => void;
  readonly onRemoved: () => void;
  /** Returns this member's cluster epoch. See `PeerHello`. */
  readonly epochMs: () => number | undefined;
  /** Called before the delivery of a message from a peer with a newer cluster epoch. */
  readonly onNewEpoch: (epochMs: number) => void;
  readonly loadSnapshot: (meta: SnapshotMeta) => Promise<Uint8Array>;
}

/** The maximum number of addresses learned from incoming connections. */
const LEARNED_MAX = 64;

const NO_CLONES: ManagerClones = new Map();
const ELECTION_TYPES = new Set<Message['type']>(['preVote', 'preVoteReply', 'vote', 'voteReply']);

const epochOf = (query: AcceptedSocket['query']): number | undefined =>
  query['begun'] === undefined ? undefined : Number(query['begun']);

interface Peer {
  readonly member: Member;
  readonly links: Readonly<Record<LinkClass, PeerLink>>;
}

/**
 * Returns the link of the message's class, or the other link if only that is up. A leader whose heartbeats arrive and
 * whose entries do not would stay the leader and commit nothing.
 */
function linkFor({ links }: Peer, message: Message): PeerLink {
  const preferred = links[linkClassOf(message)];
  return [preferred, links.control, links.bulk].find((link) => link.isOpen) ?? preferred;
}

/**
 * The Raft transport. Each member opens two connections to every peer, one for votes and heartbeats and one for entries
 * and snapshots. It sends only on outgoing connections.
 */
export class RaftTransport {
  readonly #options: RaftTransportOptions;
  #tls: TlsMaterial;
  readonly #peers = new Map<number, Peer>();
  /** Addresses that peers announced when they connected. They override the membership until it has them too. */
  readonly #learned = new Map<number, Member>();
  /** Accepted connections, by Raft ID. */
  readonly #incoming = new Map<number, Set<AcceptedSocket>>();
  #members: readonly Member[] = [];
  #removed: readonly number[] = [];
  #clones: ManagerClones | undefined;
  #isClosed = false;

  constructor(options: RaftTransportOptions) {
    this.#options = options;
    this.#tls = options.tls;
  }

  /** Updates the connections to match the membership. */
  setMembers(members: readonly Member[], removed: readonly number[]): void {
    this.#members = members;
    this.#removed = removed;
    for (const member of members) {
      if (this.#learned.get(member.raftId)?.addr === member.addr) {
        this.#learned.delete(member.raftId);
      }
    }
    for (const raftId of removed) {
      this.#learned.delete(raftId);
      for (const { socket } of this.#incoming.get(raftId) ?? []) {
        socket.close(CLOSE_REMOVED, REMOVED_REASON);
      }
    }
    this.#dropClones();
    this.#syncPeers();
  }

  /** Sets the known clones. Until the first call, any peer may be one, so election messages are dropped. */
  setClones(clones: ManagerClones): void {
    this.#clones = clones;
    this.#dropClones();
    this.#syncPeers();
  }

  /** Whether a connection comes from a known clone of a manager. */
  isFromClone({ peer, remoteAddress }: AcceptedSocket): boolean {
    const local = { members: this.#members, clones: this.#clones ?? NO_CLONES };
    return isClone({ nodeId: peer?.nodeId ?? '', remoteAddress }, local);
  }

  #dropClones(): void {
    for (const [raftId, sockets] of this.#incoming) {
      for (const { socket } of [...sockets].filter((accepted) => this.isFromClone(accepted))) {
        this.#learned.delete(raftId);
        socket.close(CLOSE_CLONED, CLONED_REASON);
      }
    }
  }

  #syncPeers(): void {
    if (this.#isClosed) {
      return;
    }
    const desired = new Map(this.#members.map((member) => [member.raftId, member]));
    for (const [raftId, member] of this.#learned) {
      desired.set(raftId, member);
    }
    desired.delete(this.#options.self().raftId);
    for (const [raftId, peer] of this.#peers) {
      const member = desired.get(raftId);
      if (member?.addr !== peer.member.addr || member.nodeId !== peer.member.nodeId) {
        this.#drop(raftId, peer);
      }
    }
    for (const member of desired.values()) {
      if (!this.#peers.has(member.raftId)) {
        this.#peers.set(member.raftId, {
          member,
          links: { control: this.#dial(member, 'control'), bulk: this.#dial(member, 'bulk') },
        });
      }
    }
  }

  #dial(member: Member, linkClass: LinkClass): PeerLink {
    const { clusterId, self, epochMs, acceptsExpired, logger, onRemoved } = this.#options;
    return new PeerLink({
      clusterId,
      from: self,
      epochMs,
      to: member,
      linkClass,
      tls: () => this.#tls,
      acceptsExpired,
      logger,
      onRemoved,
    });
  }

  #drop(raftId: number, peer: Peer): void {
    peer.links.control.close();
    peer.links.bulk.close();
    this.#peers.delete(raftId);
  }

  setTls(tls: TlsMaterial): void {
    this.#tls = tls;
    this.reconnect();
  }

  /** Reconnects to the peers, so that they learn this member's current certificate, address and epoch. */
  reconnect({ except }: { readonly except?: number } = {}): void {
    for (const [raftId, peer] of this.#peers) {
      if (raftId !== except) {
        peer.links.control.reconnect();
        peer.links.bulk.reconnect();
      }
    }
  }

  /** The local IP address of a peer connection. Undefined while none is up. */
  get localAddress(): string | undefined {
    return [...this.#peers.values()].map((peer) => peer.links.control.localAddress).find(Boolean);
  }

  /** Whether either link to a peer is up. Undefined until the first attempt has a result. */
  canReach(raftId: number): boolean | undefined {
    const links = Object.values(this.#peers.get(raftId)?.links ?? {});
    if (links.some((link) => link.isOpen)) {
      return true;
    }
    return links.some((link) => link.hasFailed) ? false : undefined;
  }

  /** Sends messages, batched into one frame per link. Undeliverable messages are dropped and reported. */
  send(messages: readonly Message[]): void {
    const batches = new Map<PeerLink, Message[]>();
    for (const message of messages) {
      const peer = this.#peers.get(message.to);
      if (peer === undefined) {
        this.#reportUnsent(message);
      } else if (message.type === 'snapshot') {
        void this.#sendSnapshot(peer, message);
      } else {
        const link = linkFor(peer, message);
        const batch = batches.get(link);
        if (batch === undefined) {
          batches.set(link, [message]);
        } else {
          batch.push(message);
        }
      }
    }
    for (const [link, batch] of batches) {
      const isSent = link.send(encodeRaftFrame({ kind: 'messages', messages: batch }));
      if (!isSent && batch.some((message) => linkClassOf(message) === 'bulk')) {
        this.#options.onUnreachable(link.raftId);
      }
    }
  }

  #reportUnsent(message: Message): void {
    if (message.type === 'snapshot') {
      this.#options.onSnapshotSent(message.to, false);
    } else if (message.type === 'append') {
      this.#options.onUnreachable(message.to);
    }
  }

  async #sendSnapshot(peer: Peer, message: MessageOf<'snapshot'>): Promise<void> {
    const link = linkFor(peer, message);
    const { meta } = message.snapshot;
    const fields = { peer: peer.member.nodeId, logIndex: meta.logIndex };
    try {
      const data = await this.#options.loadSnapshot(meta);
      const announced: Message = { ...message, snapshot: { meta, data: new Uint8Array(0) } };
      await link.sendAndFlush(
        encodeRaftFrame({ kind: 'snapshotBegin', message: announced, sizeBytes: data.length }),
      );
      for (let at = 0; at < data.length; at += SNAPSHOT_PART_BYTES) {
        const part = data.subarray(at, at + SNAPSHOT_PART_BYTES);
        await link.sendAndFlush(encodeRaftFrame({ kind: 'snapshotPart', data: part }));
      }
      await link.sendAndFlush(encodeRaftFrame({ kind: 'snapshotEnd' }));
      this.#options.logger.info({ ...fields, sizeBytes: data.length }, 'sent a snapshot to a manager');
      this.#options.onSnapshotSent(message.to, true);
    } catch (error) {
      this.#options.logger.warn({ ...fields, err: error }, 'failed to send a snapshot to a manager');
      this.#options.onSnapshotSent(message.to, false);
    }
  }

  /**
   * Accepts a connection to `/raft`, unless it is from a clone, which could vote twice and take over the member's
   * address.
   */
  accept(accepted: AcceptedSocket): void {
    const { socket, query, peer, remoteAddress } = accepted;
    const conflicting = conflictingSockets(accepted, this.#incoming.get(Number(query['from'])) ?? []);
    if (conflicting.length === 0) {
      this.#serve(accepted);
      return;
    }
    socket.pause();
    void firstAlive(conflicting).then((original) => {
      socket.resume();
      if (original !== undefined) {
        const fields = { peer: peer?.nodeId, addr: original.remoteAddress, cloneAddr: remoteAddress };
        this.#options.logger.warn(fields, 'rejected a second host with the identity of a manager');
        socket.close(CLOSE_CLONED, `this manager is already connected from ${original.remoteAddress}`);
      } else if (socket.readyState === socket.OPEN) {
        this.#serve(accepted);
      }
    });
  }

  #serve(accepted: AcceptedSocket): void {
    const { socket, query, peer } = accepted;
    const admission = this.#admit(accepted);
    if (!admission.isAccepted) {
      this.#options.logger.warn(
        { peer: peer?.nodeId, reason: admission.reason },
        'rejected a connection from a manager',
      );
      socket.close(admission.code, admission.reason);
      return;
    }
    this.#learn(query, peer?.nodeId ?? '');
    startKeepalive(socket);
    this.#track(Number(query['from']), accepted);
    const snapshots = new SnapshotReceiver();
    const from = Number(query['from']);
    const epochMs = epochOf(query);
    socket.on('message', (data: Buffer) => {
      // A socket that is closing still delivers messages.
      if (this.isFromClone(accepted)) {
        return;
      }
      this.#adoptEpoch(from, epochMs);
      try {
        const frame = decodeRaftFrame(data);
        const messages =
          frame.kind === 'messages' ? frame.messages : [snapshots.add(frame)].filter((m) => m !== undefined);
        this.#options.onMessages(messages.filter((message) => this.#isAllowed(message, from)));
      } catch (error) {
        this.#options.logger.warn(
          { peer: peer?.nodeId, err: error },
          'received a malformed frame from a manager',
        );
        socket.close(CLOSE_POLICY, errorMessage(error).slice(0, 100));
      }
    });
  }

  #adoptEpoch(from: number, senderMs: number | undefined): void {
    const epochMs = epochToAdopt(senderMs, this.#options.epochMs());
    if (epochMs !== undefined) {
      this.#options.onNewEpoch(epochMs);
      // The other peers admitted this member without that epoch. The sender is waiting for a response.
      this.reconnect({ except: from });
    }
  }

  #track(from: number, accepted: AcceptedSocket): void {
    const sockets = this.#incoming.get(from) ?? new Set<AcceptedSocket>();
    this.#incoming.set(from, sockets.add(accepted));
    accepted.socket.once('close', () => {
      sockets.delete(accepted);
      if (sockets.size === 0) {
        this.#incoming.delete(from);
      }
    });
  }

  /** A connection may only carry messages from its own member to this one. */
  #isAllowed(message: Message, from: number): boolean {
    return (
      message.from === from &&
      message.to === this.#options.self().raftId &&
      (this.#clones !== undefined || !ELECTION_TYPES.has(message.type))
    );
  }

  #admit({ query, peer, remoteAddress }: AcceptedSocket): Admission {
    const { self, epochMs } = this.#options;
    return admit(
      {
        version: query['v'],
        nodeId: peer?.nodeId ?? '',
        remoteAddress,
        from: Number(query['from']),
        to: Number(query['to']),
        epochMs: epochOf(query),
      },
      {
        raftId: self().raftId,
        isClosed: this.#isClosed,
        members: this.#members,
        removed: this.#removed,
        clones: this.#clones ?? NO_CLONES,
        epochMs: epochMs(),
      },
    );
  }

  #learn(query: AcceptedSocket['query'], nodeId: string): void {
    const raftId = Number(query['from']);
    const addr = query['addr'] ?? '';
    const existing = this.#members.find((member) => member.raftId === raftId);
    if (existing?.addr === addr) {
      // A clone may have announced another address while this member was away.
      this.#learned.delete(raftId);
    } else if (addr !== '' && this.#learned.size < LEARNED_MAX) {
      this.#learned.set(raftId, { raftId, nodeId, addr });
    }
    this.#syncPeers();
  }

  /** Whether the bulk link to a member is up. */
  isConnected(raftId: number): boolean {
    return this.#peers.get(raftId)?.links.bulk.isOpen === true;
  }

  /** Closes the transport permanently. Later connections are rejected. */
  close(): void {
    this.#isClosed = true;
    for (const [raftId, peer] of this.#peers) {
      this.#drop(raftId, peer);
    }
  }
}
