import { ControllerLoop } from '@skep/controlplane';
import {
  Dispatcher,
  Leadership,
  LeaseController,
  MembershipController,
  NodeAdmin,
  Replica,
  leaderLoops,
  managerIds,
  type Channel,
  type LeaderDuty,
  type LeasePorts,
  type MembershipRequest,
  type RaftStatus,
} from '@skep/controlplane/parts';
import { newObjectId, type Clock, type Prng } from '@skep/kernel';
import { MANAGER_LEVEL } from '@skep/model';
import type { Entry, Member, Membership, RaftNode, Snapshot } from '@skep/raft';
import { decodeEntry, encodeEntry, type AppliedEntry, type ReadTx, type WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import type { SimProcess } from '../core/sim-process.ts';
import type { MemberApplication } from '../raft/sim-member.ts';
import { plantedLeasePorts } from './lease-plants.ts';
import type { ManagerExtension, ManagerParts } from './manager-extension.ts';
import { RaftPort } from './raft-port.ts';
import { silentLog } from './silent-log.ts';
import { SimGroup } from './sim-group.ts';
import { plantedTx, withOverrides } from './swarm-plants.ts';

export interface SimManagerOptions {
  readonly nodeId: string;
  readonly addr: string;
  readonly process: SimProcess;
  readonly clock: Clock;
  readonly random: Prng;
  readonly plant: Plant | undefined;
  readonly extension: Required<ManagerExtension>;
  readonly newRaftId: () => number;
  readonly pump: () => void;
  readonly onApplied: (store: Replica['store'], applied: AppliedEntry) => void;
  readonly onFatal: (error: unknown) => void;
}

/**
 * One incarnation of a manager's control plane: the real replica, dispatcher and control loops on a simulated Raft
 * member.
 */
export class SimManager implements MemberApplication {
  readonly replica: Replica;
  /** Handles user requests for promotion and demotion. */
  readonly nodes: NodeAdmin;
  readonly #options: SimManagerOptions;
  readonly #port: RaftPort;
  readonly #dispatcher: Dispatcher;
  readonly #leadership: Leadership;
  readonly #group: SimGroup;
  readonly #membershipController: MembershipController;

  #membership: Membership | undefined;
  #leader: Member | undefined;
  #term = 0;

  constructor(options: SimManagerOptions) {
    this.#options = options;
    const { process, clock, random, pump } = options;
    const newId = (): string =>
      newObjectId((count) => Uint8Array.from({ length: count }, () => random.nextInt(256)));
    this.#port = new RaftPort(process, pump);
    this.replica = new Replica({
      raft: this.#port,
      clock,
      newId,
      log: silentLog,
      onBatch: (term) => {
        if (term !== undefined) {
          this.#leadership.applied(term);
        }
      },
      onFatal: options.onFatal,
    });
    const { store } = this.replica;
    const ports = {
      clock,
      newId,
      log: silentLog,
      view: <T>(fn: (tx: ReadTx) => T): T => fn(store.view()),
      update: this.replica.update.bind(this.replica),
      updateInBatches: this.replica.updateInBatches.bind(this.replica),
      managers: () => (this.#membership?.members ?? []).map(({ nodeId, addr }) => ({ nodeId, addr })),
      leaderAddr: () => this.#leader?.addr,
    };
    this.#group = new SimGroup({
      self: { nodeId: options.nodeId, addr: options.addr },
      process,
      pump,
      newRaftId: options.newRaftId,
      applied: () => store.logIndex,
    });
    this.#membershipController = new MembershipController(
      {
        ...ports,
        nodeId: options.nodeId,
        isLeading: () => this.isLeading,
        raftStatus: () => this.#group.status(),
        changeMembership: (request) => this.#changeMembership(request),
        transferLeadership: (nodeId) => this.#group.transferLeadership(nodeId),
      },
      process,
    );
    this.nodes = new NodeAdmin({ nodeId: options.nodeId, raft: this.#group, cluster: ports });
    this.#dispatcher = new Dispatcher({ ...ports, nodeId: options.nodeId, timers: process });
    const loopPorts: ManagerParts['ports'] = {
      ...ports,
      timers: process,
      onApplied: (callback) => store.onApplied(callback),
      onRestored: (callback) => store.onRestored(callback),
    };
    this.#leadership = new Leadership(this.#leaderDuties(loopPorts));
    this.#addExtensionDuties(loopPorts);
  }

  #addExtensionDuties(ports: ManagerParts['ports']): void {
    const { nodeId, process, extension } = this.#options;
    const duties = extension.duties({
      nodeId,
      process,
      ports,
      dispatcher: this.#dispatcher,
      watch: (options) => this.replica.store.watch(options),
      store: this.replica.store,
      isLeader: () => this.isLeading,
      raftStatus: () => this.#group.status(),
    });
    duties.leader?.forEach((duty) => this.#leadership.add(duty));
    duties.follower?.forEach((duty) => this.#leadership.add(duty, 'follower'));
  }

  #leaderDuties(ports: ManagerParts['ports']): LeaderDuty[] {
    const { store } = this.replica;
    const { plant, process, extension } = this.#options;
    const loops = leaderLoops(
      {
        ...ports,
        view: (fn) => ports.view((tx) => fn(withoutFastTimes(tx))),
        updateInBatches: (context, fn) =>
          ports.updateInBatches(context, (tx: WriteTx) =>
            fn(plantedTx(plant, extension.loopTx(withoutFastTimes(tx)))),
          ),
      },
      process,
    );
    store.onApplied((applied) => {
      this.#options.onApplied(store, applied);
      this.#dispatcher.onApplied(applied);
      if (applied.events.some(({ kind }) => kind === 'node')) {
        this.#group.admit(managerIds(store.view()));
        this.#membershipController.check();
      }
    });
    store.onRestored(() => {
      this.#group.admit(managerIds(store.view()));
      this.#dispatcher.resync();
    });
    const dispatcher: LeaderDuty = {
      start: () => {
        this.#dispatcher.leadershipGained();
      },
      stop: () => {
        this.#dispatcher.leadershipLost();
      },
    };
    const membership: LeaderDuty = {
      start: () => {
        this.members.forEach((member) => {
          this.#announce(member.nodeId);
        });
        this.#membershipController.start();
      },
      stop: () => {
        this.#membershipController.stop();
      },
    };
    return [dispatcher, loops, membership, this.#leaseDuty(ports)];
  }

  #leaseDuty(base: ManagerParts['ports']): LeaderDuty {
    const { plant, extension, process } = this.#options;
    const real: LeasePorts = {
      ...base,
      managers: () => this.#membership?.members ?? [],
      raftTerm: () => this.#term,
      confirmLeadership: () => this.#port.catchUp(),
      onRequest: (callback) => this.#dispatcher.leaseRequests.add(callback),
    };
    const ports = plantedLeasePorts(plant, extension.leasePorts(real, process));
    return new ControllerLoop(ports, (term) => new LeaseController(ports, term));
  }

  onRead(context: number, logIndex: number): void {
    this.#port.onRead(context, logIndex);
  }

  #announce(nodeId: string): void {
    this.#membershipController.announced(nodeId, {
      apiUrl: undefined,
      level: MANAGER_LEVEL,
    });
  }

  async #changeMembership(request: MembershipRequest): Promise<void> {
    const { plant, process } = this.#options;
    if (plant === 'keepDemoted') {
      // Planted bug: a demoted manager stays in the group.
      await new Promise<void>((resolve) => process.after(1_000, resolve));
    } else {
      await this.#group.changeMembership(request);
    }
  }

  get isLeading(): boolean {
    return this.#leadership.isLeading;
  }

  get connectedNodeIds(): string[] {
    return this.#dispatcher.connectedNodeIds();
  }

  /** The members of the group, according to this manager. */
  get members(): RaftStatus['members'] {
    return this.#group.status().members;
  }

  /** Adds another manager and returns its Raft ID. */
  addManager(joining: { readonly nodeId: string; readonly addr: string }): Promise<number> {
    this.#announce(joining.nodeId);
    return this.#group.addManager(joining);
  }

  accept(channel: Channel): void {
    this.#dispatcher.accept(channel);
  }

  get logIndex(): number {
    return this.replica.store.logIndex;
  }

  apply(entry: Entry): void {
    this.#port.commit(entry, entry.kind === 'normal' ? this.#planted(entry.data) : new Uint8Array(0));
  }

  /** Planted bug: applying an entry reads the local clock. */
  #planted(data: Uint8Array): Uint8Array {
    if (this.#options.plant !== 'applyUsesClock' || data.byteLength === 0) {
      return data;
    }
    return encodeEntry({ ...decodeEntry(data), atMs: Math.floor(this.#options.clock.nowMs()) });
  }

  snapshot(): Uint8Array {
    return this.replica.store.snapshot();
  }

  restore(snapshot: Snapshot): void {
    this.#port.restore(snapshot);
  }

  onReady(node: RaftNode): void {
    this.#port.onReady(node);
    this.#group.onReady(node);
    const { role, leaderId, term, membership } = node.status();
    this.#leader = membership.members.find(({ raftId }) => raftId === leaderId);
    this.#term = term;
    this.#leadership.observe({ isElected: role === 'leader', term });
    if (membership !== this.#membership) {
      this.#membership = membership;
      this.#membershipController.check();
      this.#dispatcher.managersChanged();
    }
  }

  onTick(node: RaftNode): void {
    this.#port.onTick(node);
    this.#group.onTick(node);
  }
}

/** Returns the listen address of a host's manager. */
export function addressOf(host: number): string {
  return `10.1.0.${String(host)}:2377`;
}

/** Controllers on `FastTime` write these kinds. The control loops would repair their times as those of a wrong clock. */
function withoutFastTimes<T extends ReadTx>(tx: T): T {
  const list: ReadTx['list'] = (kind) => (kind === 'cluster' || kind === 'certificate' ? [] : tx.list(kind));
  return withOverrides(tx, { list, find: tx.find.bind(tx) } as Partial<T>);
}
