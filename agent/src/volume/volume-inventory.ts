import { defined, poll, type Timers } from '@skep/kernel';
import { volumeOptionsDigest, volumeStorageOf } from '@skep/model';
import { DIVERGED_FROM_LABEL } from '@skep/model/replication';
import { NodeVolume, VOLUME_REPORT_MAX, type VolumeReport } from '@skep/wire';

import type { EngineEvent, EventApi } from '../engine/api/engine-api.ts';
import { observedDirectory } from '../engine/volume/local/directory/directory-views.ts';
import type { LocalVolumes } from '../engine/volume/local/local-volumes.ts';
import type { VolumeRecord } from '../engine/volume/local/volume-records.ts';
import { hasEntries } from '../process/optional-files.ts';

const EMPTY_CHECK_MS = 2_000;
const TRANSFERS_MAX = 1_000;
const PATH_CHARS_MAX = 4_096;

export interface InventoryPorts {
  readonly volumes: Pick<LocalVolumes, 'records' | 'mountpoint'>;
  readonly copies: Pick<LocalVolumes['copies'], 'get' | 'isTracked' | 'onChange'>;
  readonly directories: Pick<LocalVolumes['directories'], 'names'>;
  readonly sets: Pick<LocalVolumes['sets'], 'setIdOf' | 'onChange'>;
  readonly setIds: () => readonly string[];
  readonly nodeId: () => string;
  readonly events: Pick<EventApi, 'subscribe'>;
  readonly transferIds: () => readonly string[];
  readonly timers: Timers;
}

/** Volumes in the middle of a change, and their state before it. */
interface Withheld {
  readonly names: readonly string[];
  readonly before: readonly NodeVolume[];
}

/** Reports the named volumes and data directories of this node to the leader. */
export class VolumeInventory {
  readonly #ports: InventoryPorts;
  /** Whether each volume had data when it was last checked. */
  readonly #hasData = new Map<string, boolean>();
  #send: ((report: VolumeReport) => void) | undefined;
  #lastSent = '';
  readonly #withheld = new Set<Withheld>();
  #cleanups: (() => void)[] = [];
  #cancelReport: (() => void) | undefined;

  constructor(ports: InventoryPorts) {
    this.#ports = ports;
  }

  connected(send: (report: VolumeReport) => void): void {
    this.disconnected();
    this.#send = send;
    this.#cleanups = [
      this.#ports.sets.onChange(() => this.#reportSoon('')),
      this.#ports.copies.onChange((name) => this.#reportSoon(name)),
      this.#ports.events.subscribe((event) => {
        this.#observe(event);
      }),
      poll(this.#ports.timers, EMPTY_CHECK_MS, () => {
        this.#checkEmpty();
      }),
    ];
    this.report();
  }

  disconnected(): void {
    for (const cleanup of this.#cleanups.splice(0)) {
      cleanup();
    }
    this.#cancelReport?.();
    this.#cancelReport = undefined;
    this.#send = undefined;
    this.#lastSent = '';
    this.#hasData.clear();
  }

  /** Runs `work`. Until it ends, reports show the volumes as they were before. */
  async withholding<T>(names: readonly string[], work: () => Promise<T>): Promise<T> {
    const before = this.#visible().filter(({ name }) => names.includes(name));
    const withheld = { names, before };
    this.#withheld.add(withheld);
    try {
      return await work();
    } finally {
      this.#withheld.delete(withheld);
      names.forEach((name) => this.#hasData.delete(name));
      this.report();
    }
  }

  /** Sends the report now if it has changed. `changed` names a volume whose files must be checked again. */
  report(changed = ''): void {
    this.#cancelReport?.();
    this.#cancelReport = undefined;
    this.#hasData.delete(changed);
    if (this.#send === undefined) {
      return;
    }
    const setIds = this.#ports.setIds().slice(0, VOLUME_REPORT_MAX);
    const report: VolumeReport = {
      t: 'volumes',
      volumes: this.#visible()
        .filter(({ name }) => NodeVolume.shape.name.safeParse(name).success)
        .slice(0, VOLUME_REPORT_MAX),
      transferIds: this.#ports.transferIds().slice(0, TRANSFERS_MAX),
      ...(setIds.length > 0 && { setIds }),
    };
    const text = JSON.stringify(report);
    if (text !== this.#lastSent) {
      this.#lastSent = text;
      this.#send(report);
    }
  }

  #visible(): NodeVolume[] {
    let visible = this.#list();
    for (const { names, before } of this.#withheld) {
      visible = [...visible.filter(({ name }) => !names.includes(name)), ...before];
    }
    return visible;
  }

  #setFields(name: string, labels: VolumeRecord['labels'] = {}): Pick<NodeVolume, 'setId' | 'divergedFrom'> {
    const setId = this.#ports.sets.setIdOf(name);
    const divergedFrom =
      setId === undefined ? labels[DIVERGED_FROM_LABEL]?.slice(0, PATH_CHARS_MAX) : undefined;
    return defined({ setId, divergedFrom });
  }

  #list(): NodeVolume[] {
    const { volumes, copies, directories, nodeId } = this.#ports;
    const named = volumes
      .records()
      .filter(({ isAnonymous }) => !isAnonymous)
      .map((record) => this.#describe(record));
    // A new copy is reported as soon as its lineage is stored.
    return [
      ...named.flatMap((volume) => {
        const state = copies.get(volume.name);
        if (state === undefined) {
          return copies.isTracked(volume.name) ? [] : volume;
        }
        const { lineage, missing } = state;
        return { ...volume, lineage, ...(missing && { missing, hasData: false }) };
      }),
      ...directories.names().flatMap((name) => {
        const state = copies.get(name);
        return state === undefined
          ? []
          : { name, ...observedDirectory(state, nodeId()), ...this.#setFields(name) };
      }),
    ];
  }

  #reportSoon(changed: string): void {
    this.#hasData.delete(changed);
    this.#cancelReport ??= this.#ports.timers.after(0, () => this.report());
  }

  #observe({ kind, action, actorId }: EngineEvent): void {
    if (kind === 'volume') {
      this.#reportSoon(actorId);
    } else if (kind === 'container' && action === 'die') {
      // The leader must know about the data before it learns that the task has ended.
      this.#checkEmpty();
    }
  }

  #checkEmpty(): void {
    let hasChanged = this.#cancelReport !== undefined;
    for (const [name, hasData] of this.#hasData) {
      if (!hasData && hasEntries(this.#ports.volumes.mountpoint(name))) {
        this.#hasData.set(name, true);
        hasChanged = true;
      }
    }
    if (hasChanged) {
      this.report();
    }
  }

  #describe({ name, options, labels, copyId, plugin }: VolumeRecord): NodeVolume {
    const optionsDigest = volumeOptionsDigest(options);
    // A volume with options or a plugin is never read here: its server may be down.
    const hasData =
      plugin !== undefined ||
      optionsDigest !== undefined ||
      (this.#hasData.get(name) ?? hasEntries(this.#ports.volumes.mountpoint(name)));
    this.#hasData.set(name, hasData);
    return defined({
      name,
      storage: volumeStorageOf(options, labels, plugin?.driver),
      copyId,
      hasData,
      optionsDigest,
      ...this.#setFields(name, labels),
    });
  }
}
