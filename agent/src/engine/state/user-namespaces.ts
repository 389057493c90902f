import { chmodSync, chownSync, closeSync, existsSync, mkdirSync, rmdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { SwarmError, errorMessage } from '@skep/kernel';
import { toHostId, type IdMap } from '@skep/oci';

import { readDirectoryOrEmpty } from '../../process/optional-files.ts';
import { mountMapped } from '../runtime/mapped-mount.ts';
import { unmount } from '../runtime/system-calls.ts';
import { openMapNamespace } from '../runtime/user-namespace.ts';

export interface HostRoot {
  readonly uid: number;
  readonly gid: number;
}

/** Returns the host IDs of a container's root user. Without a mapping, that is the host's root. */
export function hostRoot(map: IdMap | undefined): HostRoot {
  return map === undefined
    ? { uid: 0, gid: 0 }
    : { uid: toHostId(map.uids, 0) ?? 0, gid: toHostId(map.gids, 0) ?? 0 };
}

export interface UserNamespacesOptions {
  /** The mapping for new containers. */
  readonly remapping: IdMap | undefined;
  /** The mappings of existing containers. */
  readonly inUse: readonly IdMap[];
  /** Directories that the remapped root must be able to traverse, including their ancestors. */
  readonly roots: readonly string[];
  /** The engine's private directories, which only the remapped root may also traverse. */
  readonly privateDirectories: readonly string[];
  /** A directory for testing ID-mapped mounts. */
  readonly probe: { readonly source: string; readonly target: string };
}

/** Holds the ID mapping for new containers, and one user namespace per mapping in use, for ID-mapped mounts. */
export class UserNamespaces {
  readonly #remapping: IdMap | undefined;
  /** The one mapping whose root may traverse the engine's directories. */
  readonly #activeMap: IdMap | undefined;
  readonly #descriptors = new Map<string, number>();

  private constructor(remapping: IdMap | undefined, activeMap: IdMap | undefined) {
    this.#remapping = remapping;
    this.#activeMap = activeMap;
  }

  /**
   * Prepares the directories and namespaces, and verifies that remapping works before any container starts.
   * @throws SwarmError `failed_precondition` that names the flag, the cause and the remedy.
   */
  static async open(options: UserNamespacesOptions): Promise<UserNamespaces> {
    const { remapping, inUse } = options;
    const activeMap = remapping ?? inUse[0];
    const namespaces = new UserNamespaces(remapping, activeMap);
    for (const directory of options.privateDirectories) {
      allowTraversal(directory, activeMap);
    }
    if (remapping !== undefined) {
      await checkRemapping(namespaces, remapping, options);
    }
    for (const map of inUse) {
      await namespaces.register(map);
    }
    return namespaces;
  }

  /** Undefined: containers share the host's user namespace. */
  get remapping(): IdMap | undefined {
    return this.#remapping;
  }

  /**
   * Rejects a container whose mapping cannot traverse the engine's directories.
   * @throws SwarmError `failed_precondition` with the remedy.
   */
  requireActiveMap(map: IdMap, containerName: string): void {
    if (keyOf(map) !== keyOf(this.#activeMap)) {
      throw new SwarmError(
        'failed_precondition',
        `container ${containerName} was created with a different --userns-remap setting: start swarmd with that ` +
          'setting, or recreate the container',
      );
    }
  }

  /** Registers a mapping for {@link mounted}. Idempotent. */
  async register(map: IdMap): Promise<void> {
    const key = keyOf(map);
    if (!this.#descriptors.has(key)) {
      const fd = await openMapNamespace(map);
      if (this.#descriptors.has(key)) {
        closeSync(fd);
      } else {
        this.#descriptors.set(key, fd);
      }
    }
  }

  /**
   * Mounts `sources` with a registered mapping, calls `work` with the mount points in the same order, and removes them.
   */
  mounted<T>(
    map: IdMap,
    at: { readonly sources: readonly string[]; readonly target: string },
    work: (targets: readonly string[]) => T,
  ): T {
    const userNamespaceFd = this.#descriptors.get(keyOf(map));
    if (userNamespaceFd === undefined) {
      throw new SwarmError('internal', 'an ID mapping was used before it was registered');
    }
    const targets = at.sources.map((_source, index) => join(at.target, String(index)));
    try {
      for (const [index, target] of targets.entries()) {
        mkdirSync(target, { recursive: true, mode: 0o700 });
        mountMapped({ source: at.sources[index] ?? '', target, userNamespaceFd });
      }
      return work(targets);
    } finally {
      removeMapped(at.target);
    }
  }

  close(): void {
    for (const fd of this.#descriptors.values()) {
      closeSync(fd);
    }
    this.#descriptors.clear();
  }
}

function keyOf(map: IdMap | undefined): string {
  return JSON.stringify(map ?? null);
}

async function checkRemapping(
  namespaces: UserNamespaces,
  map: IdMap,
  { roots, probe }: UserNamespacesOptions,
): Promise<void> {
  const blocked = roots.flatMap(withParents).find((path) => !isTraversable(path, hostRoot(map)));
  if (blocked !== undefined) {
    const { uid } = hostRoot(map);
    throw new SwarmError(
      'failed_precondition',
      `--userns-remap: the remapped root user (uid ${String(uid)}) cannot access ${blocked}: chmod o+x ${blocked}`,
    );
  }
  try {
    await namespaces.register(map);
    namespaces.mounted(map, { sources: [probe.source], target: probe.target }, () => undefined);
  } catch (error: unknown) {
    throw new SwarmError(
      'failed_precondition',
      `--userns-remap: ${errorMessage(error)}. It requires Linux 5.19 and a data root on ext4, xfs, btrfs or tmpfs: ` +
        'move the data root (--data-root), or start without the flag',
      { cause: error },
    );
  }
}

/** Lets only the remapped root traverse a private directory. */
export function allowTraversal(directory: string, map: IdMap | undefined): void {
  chownSync(directory, 0, hostRoot(map).gid);
  chmodSync(directory, map === undefined ? 0o700 : 0o710);
}

/** Removes the mounts of {@link UserNamespaces.mounted} below a directory, including those left by a crash. */
export function removeMapped(target: string): void {
  for (const name of readDirectoryOrEmpty(target)) {
    unmount(join(target, name));
    rmdirSync(join(target, name));
  }
  // Not recursive, so that the files of a remaining mount are never deleted.
  if (existsSync(target)) {
    rmdirSync(target);
  }
}

function withParents(path: string): string[] {
  return path === '/' ? ['/'] : [...withParents(dirname(path)), path];
}

function isTraversable(path: string, root: HostRoot): boolean {
  const { mode, uid, gid } = statSync(path);
  const bit = uid === root.uid ? 0o100 : gid === root.gid ? 0o010 : 0o001;
  return (mode & bit) !== 0;
}
