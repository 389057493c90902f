import { closeSync, existsSync, mkdirSync, mkdtempSync, rmdirSync, statSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { Readable } from 'node:stream';

import { SwarmError, defined } from '@skep/kernel';
import { resolveInRoot } from '@skep/oci/confined';
import { encodeTarHeader } from '@skep/oci/tar';

import type { EngineContext } from '../../context/engine-context.ts';
import {
  existsInRoot,
  mount,
  mountInBackground,
  openPathInRoot,
  unmount,
} from '../../runtime/system-calls.ts';
import type { ContainerRecord, ResolvedMount } from '../../state/container-record.ts';
import { MOUNT_FLAG } from '../../volume/local/mount-options.ts';
import { pathsInUse } from '../network/shared-namespace.ts';
import { isMounted } from '../rootfs/rootfs.ts';
import { mountImage } from './image-mounts.ts';
import { networkFileMounts } from './managed-files.ts';
import { acquireVolume } from './volumes.ts';

const { bind, rec, remount, rdonly } = MOUNT_FLAG;

interface FileAccess {
  readonly rootfs: string;
  readonly path: string;
  readonly isWrite: boolean;
}

/** The root filesystem of a stopped container with its mounts, except tmpfs, secrets and configs. */
export class FileView {
  readonly root: string;
  readonly #context: EngineContext;
  readonly #record: ContainerRecord;
  readonly #access: FileAccess;
  /** A tmpfs that contains all mounts of the view. */
  readonly #directory: string;
  readonly #holder: string;
  /** Outermost first, with resolved destinations. */
  readonly #attached: Pick<ResolvedMount, 'destination' | 'isReadOnly'>[] = [];

  private constructor(context: EngineContext, record: ContainerRecord, access: FileAccess) {
    this.#context = context;
    this.#record = record;
    this.#access = access;
    this.#directory = mkdtempSync(`${context.paths.fileViews}/`);
    this.#holder = `files of ${record.id} ${basename(this.#directory)}`;
    this.root = join(this.#directory, 'root');
  }

  /** Returns undefined if the path involves no mount. New volumes are populated from the image, as on start. */
  static async open(
    context: EngineContext,
    record: ContainerRecord,
    access: FileAccess,
  ): Promise<FileView | undefined> {
    const mounts = mountsOf(context, record);
    if (!mounts.some((each) => involves(access, each))) {
      return undefined;
    }
    const view = new FileView(context, record, access);
    try {
      await view.#mountAll(mounts);
      return view;
    } catch (error: unknown) {
      await view.close();
      throw error;
    }
  }

  isReadOnlyAt(resolved: string): boolean {
    return this.#attached.findLast(({ destination }) => contains(destination, resolved))?.isReadOnly === true;
  }

  async close(): Promise<void> {
    removeFileView(this.#directory);
    for (const { name = '' } of this.#record.mounts.filter(({ type }) => type === 'volume')) {
      await this.#context.volumes.release(name, this.#holder);
    }
  }

  async #mountAll(mounts: readonly ResolvedMount[]): Promise<void> {
    mount({ source: 'skep', target: this.#directory, type: 'tmpfs', data: 'mode=0700' });
    makePrivate(this.#directory);
    mkdirSync(this.root);
    mount({ source: this.#access.rootfs, target: this.root, type: 'none', flags: bind });
    makePrivate(this.root);
    for (const [index, each] of mounts.entries()) {
      await this.#attach(each, join(this.#directory, String(index))).catch((err: unknown) => {
        if (this.#access.isWrite || involves(this.#access, each)) {
          throw err;
        }
        // One unavailable volume must not prevent a copy from another.
        this.#context.log.warn({ err, destination: each.destination }, 'skipped a mount for a file copy');
      });
    }
  }

  async #sourceOf(each: ResolvedMount): Promise<string> {
    if (each.type !== 'volume') {
      return each.type === 'image'
        ? mountImage(this.#context, this.#record, each, this.#directory)
        : each.source;
    }
    const use = { mount: each, rootfs: this.#access.rootfs, holder: this.#holder };
    const directory = await acquireVolume(this.#context, this.#record, use);
    return each.subpath === undefined
      ? directory
      : this.#context.volumes.mountSubpath(each.name ?? '', this.#holder, each.subpath);
  }

  /** Sets the mount's flags at `staging`, because another container may change the path to its destination. */
  async #attach(each: ResolvedMount, staging: string): Promise<void> {
    const source = await this.#sourceOf(each);
    const type = (await stat(source)).isDirectory() ? 'directory' : 'file';
    if (type === 'directory') {
      mkdirSync(staging);
    } else {
      writeFileSync(staging, '');
    }
    // The submounts of a read-only mount would stay writable.
    const isRecursive = each.isRecursive !== false && !(each.isReadOnly && this.#access.isWrite);
    await mountInBackground({
      source,
      target: staging,
      type: 'none',
      flags: isRecursive ? bind | rec : bind,
    });
    makePrivate(staging);
    if (each.isReadOnly) {
      mount({ source: 'none', target: staging, type: 'none', flags: bind | remount | rdonly });
    }
    const destination = resolveInRoot(this.root, each.destination).slice(this.root.length);
    const fd = await this.#openMountPoint(destination, type);
    try {
      await mountInBackground({
        source: staging,
        target: `/proc/self/fd/${fd}`,
        type: 'none',
        flags: bind | rec,
      });
    } finally {
      closeSync(fd);
    }
    this.#attached.push({ destination, isReadOnly: each.isReadOnly });
  }

  async #openMountPoint(path: string, type: 'directory' | 'file'): Promise<number> {
    const { root } = this;
    if (!existsInRoot(root, path)) {
      await this.#context.pool.unpack(
        defined({ kind: 'unpack', root, directory: '', asLayer: false, idMap: this.#record.idMap }),
        { input: Readable.from([encodeTarHeader({ path, type, modifiedAtMs: Date.now() })]) },
      );
    }
    const fd = openPathInRoot(root, path);
    if (fd === undefined) {
      throw new SwarmError('unavailable', `the mount point ${path} was removed during the copy; try again`);
    }
    return fd;
  }
}

/** Detaches the mounts of a view. It never deletes recursively, because the view contains the data of volumes. */
export function removeFileView(directory: string): void {
  if (isMounted(directory)) {
    makePrivate(directory);
    unmount(directory);
  }
  rmdirSync(directory);
}

/** Keeps mounts and unmounts from propagating to the source of a bind mount. */
function makePrivate(target: string): void {
  mount({ source: 'none', target, type: 'none', flags: MOUNT_FLAG.private | rec });
}

/** Returns the mounts that have content while the container is stopped, outermost first. */
function mountsOf(context: EngineContext, record: ContainerRecord): readonly ResolvedMount[] {
  const networkFiles = networkFileMounts(pathsInUse(context, record))
    .filter(({ source }) => (statSync(source, { throwIfNoEntry: false })?.size ?? 0) > 0)
    .map(({ source, destination }): ResolvedMount => ({
      type: 'bind',
      source,
      destination,
      isReadOnly: false,
      propagation: '',
    }));
  return [...networkFiles, ...record.mounts]
    .filter(({ type, source }) => type !== 'tmpfs' && (type !== 'bind' || existsSync(source)))
    .sort((a, b) => a.destination.length - b.destination.length);
}

/** Whether the path contains the mount or leads through it. */
function involves({ rootfs, path }: FileAccess, { destination }: ResolvedMount): boolean {
  const mountPoint = resolveInRoot(rootfs, destination);
  const absolute = resolve('/', path);
  for (let prefix = absolute; prefix !== '/'; prefix = dirname(prefix)) {
    if (contains(mountPoint, resolveInRoot(rootfs, prefix))) {
      return true;
    }
  }
  return contains(resolveInRoot(rootfs, absolute), mountPoint);
}

function contains(directory: string, path: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}
