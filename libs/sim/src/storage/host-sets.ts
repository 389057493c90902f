import { SwarmError, defined } from '@skep/kernel';
import type { DataVersion } from '@skep/model';
import type { HostResponse, SetRole, SetStatus, VolumeSetRequest } from '@skep/wire';

import type { Plant } from '../core/plants.ts';
import type { HostVolumes, SimVolume } from './host-volumes.ts';

type RequestOf<K extends VolumeSetRequest['ask']> = Extract<VolumeSetRequest, { ask: K }>;

interface Snapshot {
  readonly term: number;
  /** In simulated time, which no host knows exactly. */
  readonly atMs: number;
  readonly volumes: ReadonlyMap<string, DataVersion & { readonly writes: readonly number[] }>;
}

interface StoredSet {
  revision: number;
  role?: SetRole | undefined;
  /** The last snapshot that it has received, or that a standby has received from it. */
  snapshot?: Snapshot | undefined;
  /** On a primary: the last snapshot of each standby. */
  bases?: Map<string, Snapshot | undefined>;
  promotion?: string | undefined;
  error?: string | undefined;
  pass?: { readonly id: string; readonly startMs: number };
}

export interface HostSetsPorts {
  readonly nodeId: string;
  readonly disk: HostVolumes;
  readonly plant: Plant | undefined;
  readonly nowMs: () => number;
  /** Runs `run` after a transfer, unless the agent has crashed. */
  readonly afterTransfer: (run: () => void) => void;
  /** The sets of another node; undefined while it cannot be reached from this one. */
  readonly reach: (nodeId: string) => HostSets | undefined;
  readonly onChanged: () => void;
}

const precondition = (message: string): SwarmError => new SwarmError('failed_precondition', message);

/** The volume sets of one host, and its side of the replication protocol. Roles and snapshots survive crashes. */
export class HostSets {
  /** The writes of former primaries that no standby had received. */
  readonly diverged: (readonly number[])[] = [];
  readonly #ports: HostSetsPorts;
  readonly #sets = new Map<string, StoredSet>();

  constructor(ports: HostSetsPorts) {
    this.#ports = ports;
    ports.disk.setIds = () => this.#ids();
  }

  /** Every list of writes that is stored outside the host's volumes. */
  get savedWrites(): (readonly number[])[] {
    const snapshots = [...this.#sets.values()].flatMap(({ snapshot }) => [
      ...(snapshot?.volumes.values() ?? []),
    ]);
    return [...this.diverged, ...snapshots.map(({ writes }) => writes)];
  }

  /** Starts to receive a snapshot of each set. */
  pullAll(): void {
    this.#sets.forEach((_set, setId) => this.#pull(setId));
  }

  handle(request: VolumeSetRequest): HostResponse<VolumeSetRequest['ask']> {
    switch (request.ask) {
      case 'inspectSets':
        return this.#ids().map((setId) => this.#statusOf(setId));
      case 'configureSet':
        this.#configure(request);
        return { port: 1 };
      case 'syncSet':
        return this.#sync(request);
      case 'promoteSet':
        return this.#promote(request);
    }
  }

  #ids(): string[] {
    const own = [...this.#ports.disk.volumes.values()].flatMap(({ setId }) => setId ?? []);
    const standbys = [...this.#sets].filter(([, { role }]) => role?.type === 'standby').map(([id]) => id);
    return [...new Set([...own, ...standbys])];
  }

  #members(setId: string): SimVolume[] {
    return [...this.#ports.disk.volumes.values()].filter((volume) => volume.setId === setId);
  }

  #statusOf(setId: string): SetStatus {
    const { revision = 0, snapshot, error } = this.#sets.get(setId) ?? {};
    if (this.#members(setId).length > 0) {
      return { setId, revision, role: 'primary' };
    }
    // Planted bug: the leader does not learn of the lag.
    const ageMs = this.#ports.plant === 'hideLag' ? 0 : this.#ports.nowMs() - (snapshot?.atMs ?? 0);
    const reported = snapshot && {
      term: snapshot.term,
      atMs: snapshot.atMs,
      ageMs,
      volumes: [...snapshot.volumes.keys()],
    };
    return defined<SetStatus>({ setId, revision, role: 'standby', snapshot: reported, error });
  }

  #accept({ setId, revision }: { readonly setId: string; readonly revision: number }): StoredSet {
    const set = this.#sets.get(setId) ?? { revision };
    if (revision < set.revision) {
      throw precondition('the role was changed after this request was made');
    }
    this.#sets.set(setId, Object.assign(set, { revision }));
    return set;
  }

  #configure(request: RequestOf<'configureSet'>): void {
    const { disk, plant } = this.#ports;
    const { setId, role } = request;
    const members = role.type === 'primary' ? [] : this.#members(setId);
    if (members.some(({ name, lineage }) => lineage.stale === undefined || disk.isInUse(name))) {
      throw precondition('the node has current or used volumes in the set');
    }
    const set = this.#accept(request);
    for (const { name, writes, lineage } of members) {
      // A failover may have promoted any of the standbys.
      const received =
        lineage.stale === 'replaced'
          ? [...(set.bases?.values() ?? [undefined]), set.snapshot]
          : [set.snapshot];
      const hasDiverged = received.some(
        (snapshot) => snapshot?.volumes.get(name)?.writes.length !== writes.length,
      );
      if (hasDiverged && plant !== 'discardDivergedCopy') {
        this.diverged.push(writes);
      }
      disk.remove(name);
    }
    Object.assign(set, { role, promotion: undefined }, role.type === 'none' && { snapshot: undefined });
    if (role.type === 'primary') {
      set.bases = new Map(role.standbyIds.map((id) => [id, set.bases?.get(id)]));
    }
    this.#ports.onChanged();
    this.#pull(setId);
  }

  #capture(setId: string, standbyId: string): Snapshot | undefined {
    const { role } = this.#sets.get(setId) ?? {};
    const members = this.#members(setId);
    if (role?.type !== 'primary' || !role.standbyIds.includes(standbyId) || members.length === 0) {
      return undefined;
    }
    const volumes = members.map(
      ({ name, lineage: { dataId, clock }, writes }) =>
        [name, { dataId, clock, writes: [...writes] }] as const,
    );
    return { term: role.term, atMs: Math.floor(this.#ports.nowMs()), volumes: new Map(volumes) };
  }

  #pull(setId: string): void {
    const { nodeId, reach, afterTransfer, disk } = this.#ports;
    const set = this.#sets.get(setId);
    const role = set?.role;
    const sourceId = role?.type === 'standby' ? (role.from?.nodeId ?? '') : '';
    const source = reach(sourceId);
    const snapshot = source && source.#capture(setId, nodeId);
    if (set === undefined || source === undefined || snapshot === undefined) {
      return;
    }
    afterTransfer(() => {
      const { term = 0, atMs = -1 } = set.snapshot ?? {};
      if (set.role !== role || reach(sourceId) === undefined || snapshot.atMs < atMs) {
        return;
      }
      const isBehind = snapshot.term < term ? 'the primary has an older term' : undefined;
      set.error = disk.isDiskFull ? 'no space left on device' : isBehind;
      if (set.error === undefined) {
        set.snapshot = snapshot;
        source.#confirm(setId, nodeId, snapshot);
      }
    });
  }

  #confirm(setId: string, standbyId: string, snapshot: Snapshot): void {
    const set = this.#sets.get(setId);
    set?.bases?.set(standbyId, snapshot);
    if (set?.role?.type === 'primary' && snapshot.atMs > (set.snapshot?.atMs ?? -1)) {
      set.snapshot = snapshot;
    }
  }

  #standby(setId: string): StoredSet {
    const set = this.#sets.get(setId);
    if (set?.role?.type !== 'standby') {
      throw precondition('the node is not a standby of the set');
    }
    return set;
  }

  #sync({ setId, passId }: RequestOf<'syncSet'>): HostResponse<'syncSet'> {
    const set = this.#standby(setId);
    const nowMs = this.#ports.nowMs();
    if (set.pass?.id !== passId) {
      set.pass = { id: passId, startMs: nowMs };
      this.#pull(setId);
    }
    const isDone = (set.snapshot?.atMs ?? -1) >= Math.floor(set.pass.startMs);
    if (!isDone && nowMs - set.pass.startMs > 10_000) {
      throw new SwarmError('unavailable', set.error ?? 'the primary does not respond');
    }
    // Planted bug: a switchover takes whatever state the standby has.
    return {
      isDone: isDone || (this.#ports.plant === 'skipFinalSync' && set.snapshot !== undefined),
      bytes: 0,
    };
  }

  #promote(request: RequestOf<'promoteSet'>): HostResponse<'promoteSet'> {
    const { setId, transferId, revision, volumes } = request;
    const promotion = `${transferId}/${String(revision)}`;
    const isRepeated = this.#sets.get(setId)?.promotion === promotion;
    const { snapshot } = isRepeated ? this.#accept(request) : this.#standby(setId);
    if (snapshot === undefined || volumes.some(({ name }) => !snapshot.volumes.has(name))) {
      throw precondition('the standby has no complete snapshot');
    }
    if (!isRepeated) {
      Object.assign(this.#accept(request), { role: undefined, bases: undefined, promotion });
      for (const { name, mark } of volumes) {
        const { writes = [], dataId, clock } = snapshot.volumes.get(name) ?? {};
        this.#ports.disk.put({ name, writes: [...writes], setId }, { labels: {}, dataId, clock, mark });
      }
    }
    // Planted bug: the failover claims that nothing is lost.
    return {
      stateAtMs: this.#ports.plant === 'hidePromotedTime' ? Math.floor(this.#ports.nowMs()) : snapshot.atMs,
    };
  }
}
