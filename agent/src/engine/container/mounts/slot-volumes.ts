import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { dirname } from 'node:path';

import { syncDirectory } from '@skep/io/fs';
import {
  DISPOSABLE_LABEL,
  isLabelSet,
  isNodeLocal,
  isPluginDriver,
  volumeStorageOf,
  type Labels,
} from '@skep/model';
import { parseSlotVolume, slotVolumeName } from '@skep/model/found-data';

import { hasEntries } from '../../../process/optional-files.ts';
import type { ContainerConfig, VolumeMountConfig } from '../../api/container-config.ts';
import { SERVICE_ID_LABEL } from '../../api/task-label.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import {
  isAlive,
  type ContainerEntry,
  type ContainerRecord,
  type ResolvedMount,
} from '../../state/container-record.ts';
import { hasWrittenFiles } from '../../volume/disk/written-files.ts';
import { isTaskContainer } from '../../volume/local/host-volumes.ts';
import { hasOptions } from '../../volume/local/mount-options.ts';
import type { VolumeRecord } from '../../volume/local/volume-records.ts';

/** The stored start time of a container without `slotVolumePrefix` can precede the copy of the image's files by this much. */
const FILL_MAX_MS = 60_000;

type Context = Pick<EngineContext, 'containers' | 'volumes'>;

interface Locks {
  exclusive<T>(entry: ContainerEntry, work: () => Promise<T>): Promise<T>;
}

export interface KeptVolumes {
  /** The volumes of its slot that the container mounts. */
  readonly names: readonly string[];
  /** Whether it has further anonymous volumes, which it may still write to. */
  readonly hasOthers: boolean;
}

/** Returns the existing volume that the slot of a task keeps for an anonymous mount. */
export function keptVolumeOf(
  { volumes }: Context,
  { source = '', target, driver, driverOptions: options, labels }: VolumeMountConfig,
  { slotVolumePrefix: prefix }: ContainerConfig,
): string | undefined {
  const name = prefix === undefined || source !== '' ? undefined : slotVolumeName(prefix, target);
  const isPlain = !isPluginDriver(driver) && volumeStorageOf(options, labels) === 'local';
  return name !== undefined && isPlain && volumes.has(name) ? name : undefined;
}

const canKeep = ({ plugin, options, labels }: VolumeRecord): boolean =>
  plugin === undefined && !hasOptions(options) && isNodeLocal({ storage: volumeStorageOf(options, labels) });

async function isWritten(
  { volumes }: Context,
  { state, config }: ContainerRecord,
  { name = '' }: ResolvedMount,
): Promise<boolean> {
  const { createdAtMs = 0 } = volumes.record(name) ?? {};
  const directory = volumes.mountpoint(name);
  const filledAtMs = state.startedAtMs + (config.slotVolumePrefix === undefined ? FILL_MAX_MS : 0);
  // Without its directory, a crash has interrupted the rename.
  return (
    state.startedAtMs > 0 &&
    (!existsSync(directory) || hasWrittenFiles(directory, { createdAtMs, filledAtMs }))
  );
}

/** Whether an anonymous volume may hold the data of a task's slot, and must therefore outlive its container. */
export async function mayHoldSlotData(
  context: Context,
  record: ContainerRecord,
  mount: ResolvedMount,
): Promise<boolean> {
  const { config, state } = record;
  const volume = context.volumes.record(mount.name ?? '');
  if (
    volume === undefined ||
    mount.isReadOnly ||
    !isTaskContainer(config) ||
    config.hasDisposableVolumes === true
  ) {
    return false;
  }
  // The listing of remote storage can lag, so it does not prove that the volume is empty.
  return volume.plugin === undefined
    ? canKeep(volume) && (await isWritten(context, record, mount))
    : state.startedAtMs > 0 && !isLabelSet(volume.labels, DISPOSABLE_LABEL);
}

/**
 * Turns an anonymous volume into a named volume of its task's slot as soon as it has written data. Until then it stays
 * anonymous, so each task gets the files of its own image.
 */
export class SlotVolumes {
  readonly #context: Context;
  readonly #locks: Locks;

  constructor(context: Context, locks: Locks) {
    this.#context = context;
    this.#locks = locks;
  }

  /** Returns the mount points of the volumes that this node has for a slot. */
  targetsOf(prefix: string): string[] {
    return this.#context.volumes
      .records()
      .flatMap(({ name }) => (name.startsWith(`${prefix}.`) ? (parseSlotVolume(name)?.target ?? []) : []));
  }

  /** Renames the written anonymous volumes of a container, also while it runs. New volumes get `labels`. */
  async keep(containerId: string, prefix: string, labels: Labels): Promise<KeptVolumes> {
    const entry = this.#context.containers.find(containerId);
    if (entry === undefined) {
      return { names: [], hasOthers: false };
    }
    for (const mount of this.#anonymousMounts(entry)) {
      const name = slotVolumeName(prefix, mount.destination);
      if (name !== undefined && (await isWritten(this.#context, entry.record, mount))) {
        await this.#locks.exclusive(entry, () => this.#rename(entry, mount, { name, labels }));
      }
    }
    return { names: slotVolumesOf(entry, prefix), hasOthers: this.#anonymousMounts(entry).length > 0 };
  }

  /** Returns a volume of the container's slot on which another task of its service still runs. */
  busyVolume(containerId: string, prefix: string): string | undefined {
    const { containers, volumes } = this.#context;
    const own = containers.find(containerId);
    const serviceOf = (entry: ContainerEntry | undefined): string | undefined =>
      entry?.record.config.labels?.[SERVICE_ID_LABEL];
    const isRival = (other: ContainerEntry, name: string): boolean =>
      other !== own &&
      isAlive(other.record.state.status) &&
      serviceOf(other) === serviceOf(own) &&
      slotVolumesOf(other, prefix).includes(name);
    return (own === undefined ? [] : slotVolumesOf(own, prefix)).find(
      (name) => volumes.isHeld(name) && containers.list().some((other) => isRival(other, name)),
    );
  }

  #anonymousMounts({ record }: ContainerEntry): ResolvedMount[] {
    return record.mounts.filter(({ isAnonymous, isReadOnly, name = '' }) => {
      const volume = isAnonymous === true && !isReadOnly ? this.#context.volumes.record(name) : undefined;
      return volume !== undefined && canKeep(volume);
    });
  }

  /** The mount of a running container follows its directory. After a crash, a second call completes the work. */
  async #rename(
    entry: ContainerEntry,
    { name: oldName = '', destination }: ResolvedMount,
    { name, labels }: { readonly name: string; readonly labels: Labels },
  ): Promise<void> {
    const { containers, volumes } = this.#context;
    const { id, config } = entry.record;
    const [from, to] = [volumes.mountpoint(oldName), volumes.mountpoint(name)];
    if (existsSync(from)) {
      const state = volumes.copies.get(name);
      if (volumes.isHeld(name) || hasEntries(to) || (state?.missing ?? state?.lineage.stale) !== undefined) {
        // The slot has other data. This volume stays anonymous, and outlives its container.
        return;
      }
      const allLabels = { ...volumes.record(oldName)?.labels, ...labels };
      await volumes.createForMount(
        { type: 'volume', source: name, target: destination, labels: allLabels },
        config,
      );
      await rename(from, to);
      await Promise.all([from, to].map((path) => syncDirectory(dirname(path))));
    } else if (!volumes.has(name)) {
      return;
    }
    const mounts = entry.record.mounts.map((mount) =>
      mount.name === oldName ? { ...mount, name, source: to, isAnonymous: false } : mount,
    );
    await containers.update(entry, { mounts });
    if (await volumes.release(oldName, id)) {
      volumes.adopt(name, id);
      volumes.writers.adopt(entry.record);
    }
    await volumes.copies.update(name);
    if (!containers.list().some(({ record }) => record.mounts.some((mount) => mount.name === oldName))) {
      await volumes.remove(oldName, { force: true });
    }
  }
}

const slotVolumesOf = ({ record }: ContainerEntry, prefix: string): string[] =>
  record.mounts.flatMap(({ name = '' }) => (name.startsWith(`${prefix}.`) ? name : []));
