import { SwarmError, defined, type Prng } from '@skep/kernel';
import {
  DISPOSABLE_LABEL,
  advanceLineage,
  commitLineage,
  isDataDirectory,
  markLineage,
  newLineage,
  type CopyLineage,
  type ObservedVolume,
} from '@skep/model';
import type { HostRequest, HostResponse, VolumeReport, VolumeRequest } from '@skep/wire';

import type { Copy } from '../checkers/anytime-data-is-kept.ts';
import type { Plant } from '../core/plants.ts';
import type { SimHost } from '../swarm/sim-host.ts';

export type DiskRequest = VolumeRequest | Extract<HostRequest, { ask: 'removeVolume' }>;
type RequestOf<K extends VolumeRequest['ask']> = Extract<VolumeRequest, { ask: K }>;

export interface SimVolume extends Copy {
  readonly copyId: string;
  readonly writer: string;
  readonly storage: 'local' | 'disposable';
  lineage: CopyLineage;
  readonly writes: number[];
  /** The transfer that created it. */
  readonly transferId?: string;
  setId?: string | undefined;
}

export interface HostVolumesPorts {
  readonly host: SimHost;
  readonly random: Prng;
  readonly passMsMax: number;
  readonly plant: Plant | undefined;
  readonly hasLineage: boolean;
  /** The volumes of another node; undefined while it cannot be reached from this one. */
  readonly reach: (nodeId: string) => HostVolumes | undefined;
  readonly onChanged: () => void;
  readonly onDeleted: (copy: Copy) => void;
}

/** What a transfer keeps in the memory of an agent, and loses in a crash. */
interface Volatile {
  readonly life: number;
  /** Whether the offer is final, by transfer and volume. */
  readonly offers: Map<string, boolean>;
  readonly passes: Map<string, Pass>;
}

interface Pass {
  readonly id: string;
  readonly endsAtMs: number;
  /** What the source held when the pass began. Later writes are missed. */
  readonly writes: readonly number[];
  readonly isFinal: boolean;
}

const keyOf = ({ transferId, volume }: { readonly transferId: string; readonly volume: string }): string =>
  `${transferId}/${volume}`;

/** The volumes of one host and its side of the transfer protocol. Volumes and staged copies survive crashes. */
export class HostVolumes {
  readonly volumes = new Map<string, SimVolume>();
  isDiskFull = false;
  setIds: () => string[] = () => [];
  readonly #ports: HostVolumesPorts;
  /** By transfer, then by volume. */
  readonly #staged = new Map<string, Map<string, readonly number[]>>();
  #memory: Volatile = { life: -1, offers: new Map(), passes: new Map() };
  #created = 0;

  constructor(ports: HostVolumesPorts) {
    this.#ports = ports;
    ports.host.agent.engine.isFenced = (name) => this.#lineageOf(name)?.stale !== undefined;
  }

  get report(): VolumeReport {
    const setIds = this.setIds();
    return {
      t: 'volumes',
      volumes: [...this.volumes.values()].map((volume) => ({ name: volume.name, ...this.#observe(volume) })),
      transferIds: [...this.#staged.keys()],
      ...(setIds.length > 0 && { setIds }),
    };
  }

  /** Returns a volume, and creates an empty one if there is none, as the engine does for a mount. */
  open(name: string): SimVolume {
    return this.volumes.get(name) ?? this.put({ name, writes: [] });
  }

  /** Starts a new generation, as the agent does for a container and for a snapshot. */
  advance(name: string): SimVolume {
    const volume = this.open(name);
    volume.lineage = advanceLineage(volume.lineage, volume.writer);
    this.#ports.onChanged();
    return volume;
  }

  append(name: string, write: number): void {
    if (this.open(name).writes.push(write) === 1) {
      this.#ports.onChanged();
    }
  }

  isInUse(name: string): boolean {
    return this.#ports.host.agent.engine.running.some(({ volumes }) => volumes.includes(name));
  }

  remove(name: string): void {
    const volume = this.volumes.get(name);
    if (volume !== undefined) {
      this.volumes.delete(name);
      this.#ports.onChanged();
      this.#ports.onDeleted(volume);
    }
  }

  /** @throws SwarmError `resource_exhausted`. */
  stage(
    { transferId, volume }: { readonly transferId: string; readonly volume: string },
    writes: readonly number[],
  ): void {
    if (this.isDiskFull) {
      throw new SwarmError('resource_exhausted', 'no space left on device');
    }
    const staged = this.#staged.get(transferId) ?? new Map<string, readonly number[]>();
    this.#staged.set(transferId, staged.set(volume, writes));
    this.#ports.onChanged();
  }

  handle(request: DiskRequest): HostResponse<DiskRequest['ask']> {
    switch (request.ask) {
      case 'findDirectory': {
        const found = this.volumes.get(request.path);
        return found === undefined ? null : this.#observe(found);
      }
      case 'forgetDirectory':
        throw new Error('no simulated user forgets a directory');
      case 'removeVolume':
        this.remove(this.#require(request.volume).name);
        return null;
      case 'markVolume':
        this.#mark(request);
        return null;
      case 'offerVolume':
        return this.#offer(request);
      case 'pullVolume':
        return this.#pull(request);
      case 'commitVolume':
        this.#commit(request);
        return null;
      case 'discardTransfer':
        this.#discard(request.transferId);
        return null;
    }
  }

  get #volatile(): Volatile {
    const { life } = this.#ports.host.agent.process;
    if (this.#memory.life !== life) {
      this.#memory = { life, offers: new Map(), passes: new Map() };
    }
    return this.#memory;
  }

  /** Without a lineage on the disk, only the cluster state knows which copy is current. */
  #lineageOf(name: string): CopyLineage | undefined {
    return this.#ports.hasLineage ? this.volumes.get(name)?.lineage : undefined;
  }

  #observe({ name, copyId, storage, writes, setId }: SimVolume): ObservedVolume {
    return defined<ObservedVolume>({
      copyId,
      storage,
      hasData: writes.length > 0,
      lineage: this.#lineageOf(name),
      setId,
    });
  }

  #require(name: string): SimVolume {
    const volume = this.volumes.get(name);
    if (volume === undefined) {
      throw new SwarmError('not_found', `no such volume: ${name}`);
    }
    return volume;
  }

  #mark({ volume: name, mark }: RequestOf<'markVolume'>): void {
    const volume = isDataDirectory(name) ? this.open(name) : this.#require(name);
    volume.lineage = markLineage(volume.lineage, mark, volume.writer);
    this.#ports.onChanged();
  }

  /** Creates a volume, or replaces its files. */
  put(
    content: Pick<SimVolume, 'name' | 'writes' | 'transferId' | 'setId'>,
    commit?: Pick<RequestOf<'commitVolume'>, 'dataId' | 'clock' | 'mark' | 'labels'>,
  ): SimVolume {
    const { nodeId } = this.#ports.host;
    this.#created += 1;
    const writer = `${nodeId}-${String(this.#created)}`;
    const old = this.volumes.get(content.name);
    const lineage =
      commit === undefined
        ? newLineage(writer, writer)
        : commitLineage(old?.lineage, { ...commit, dataId: commit.dataId ?? writer }, writer);
    // As on a real agent, a transfer that replaces the files changes the copy ID of a directory, but not of a volume.
    const copyId = old === undefined || isDataDirectory(content.name) ? writer : old.copyId;
    const storage = commit?.labels[DISPOSABLE_LABEL] === 'true' ? 'disposable' : 'local';
    const volume: SimVolume = { ...content, nodeId, storage, copyId, writer, lineage };
    this.volumes.set(volume.name, volume);
    this.#ports.onChanged();
    return volume;
  }

  #offer(request: RequestOf<'offerVolume'>): HostResponse<'offerVolume'> {
    const { volume, isFinal } = request;
    const { dataId, clock } = this.#require(volume).lineage;
    if (isFinal && this.isInUse(volume)) {
      throw new SwarmError('failed_precondition', `volume ${volume} is in use`);
    }
    this.#volatile.offers.set(keyOf(request), isFinal);
    return { port: 1, labels: {}, dataId, clock };
  }

  #pull(request: RequestOf<'pullVolume'>): HostResponse<'pullVolume'> {
    const { host, random, passMsMax, plant, reach } = this.#ports;
    const { passes } = this.#volatile;
    const key = keyOf(request);
    const source = reach(request.from.nodeId);
    const volume = request.sourceVolume ?? request.volume;
    const isFinal =
      source === undefined ? undefined : source.#volatile.offers.get(keyOf({ ...request, volume }));
    const writes = source?.volumes.get(volume)?.writes;
    if (isFinal === undefined || writes === undefined) {
      passes.delete(key);
      throw new SwarmError('unavailable', `${request.from.nodeId} does not serve ${request.volume}`);
    }
    const nowMs = host.clock.monotonicMs();
    let pass = passes.get(key);
    if (pass?.id !== request.passId) {
      pass = {
        id: request.passId,
        endsAtMs: nowMs + random.nextInt(passMsMax),
        writes: [...writes],
        isFinal,
      };
      passes.set(key, pass);
    }
    const isDone = nowMs >= pass.endsAtMs && plant !== 'stallPull';
    const skipPlant = volume === request.volume ? 'skipFinalPass' : 'renameWithoutFinalPass';
    if (isDone && !(pass.isFinal && plant === skipPlant)) {
      this.stage(request, pass.writes);
    }
    return { isDone, bytes: isDone ? pass.writes.length : 0, totalBytes: pass.writes.length };
  }

  #commit(request: RequestOf<'commitVolume'>): void {
    const { transferId, volume: name, replace } = request;
    const writes = this.#staged.get(transferId)?.get(name);
    const old = this.volumes.get(name);
    const isOwn = old?.transferId === transferId;
    if (writes === undefined) {
      if (!isOwn) {
        throw new SwarmError('not_found', `nothing is staged for ${name}`);
      }
      return;
    }
    if (this.isInUse(name) || (old !== undefined && old.writes.length > 0 && !replace && !isOwn)) {
      throw new SwarmError('failed_precondition', `volume ${name} is in use or has data`);
    }
    const converted = request.setId === undefined ? undefined : old?.lineage;
    const volume = this.put({ name, writes: [...writes], transferId, setId: request.setId }, request);
    volume.lineage = converted ?? volume.lineage;
    this.#staged.get(transferId)?.delete(name);
    if (old !== undefined) {
      this.#ports.onDeleted(old);
    }
  }

  #discard(transferId: string): void {
    const { plant } = this.#ports;
    const { offers } = this.#volatile;
    for (const key of [...offers.keys()].filter((each) => each.startsWith(`${transferId}/`))) {
      offers.delete(key);
      if (plant === 'discardDeletesSource') {
        // Planted bug: the source deletes its volume even if the move has not completed.
        this.remove(key.slice(transferId.length + 1));
      }
    }
    if (plant !== 'keepStaging' && this.#staged.delete(transferId)) {
      this.#ports.onChanged();
    }
  }
}
