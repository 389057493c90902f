import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmdirSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

import { isErrno } from '@skep/io/fs';
import { runSync } from '@skep/io/process';
import { SwarmError } from '@skep/kernel';

import { readFileOrEmpty } from '../../process/optional-files.ts';
import { signalProcess } from '../../process/signal.ts';
import { MS_BIND, MS_PRIVATE, mount } from './system-calls.ts';

const CGROUP_ROOT = '/sys/fs/cgroup';
const CGROUP2_MAGIC = 0x63677270;
const NSFS_MAGIC = 0x6e736673;
/**
 * Possible inodes of the initial mount namespace: a fixed value since Linux 6.18, and one of the first two allocated
 * before.
 */
const INITIAL_MOUNT_NAMESPACES: readonly number[] = [0xeffffff8, 0xf0000000, 0xf0000001];
const REENTERED_VARIABLE = 'SKEP_MOUNT_NAMESPACE';

export interface CgroupHost {
  readonly version: 1 | 2;
  /** The mount point of each controller's hierarchy. On v2 the only key is `unified`. */
  readonly hierarchies: Readonly<Record<string, string>>;
}

/** Detects the mounted cgroup hierarchies. */
export function observeCgroups(): CgroupHost {
  if (statfsSync(CGROUP_ROOT).type === CGROUP2_MAGIC) {
    return { version: 2, hierarchies: { unified: CGROUP_ROOT } };
  }
  const hierarchies: Record<string, string> = {};
  for (const line of readFileSync('/proc/self/mountinfo', 'utf8').split('\n')) {
    const [before = '', after = ''] = line.split(' - ');
    const [type, , options = ''] = after.split(' ');
    const mountPoint = before.split(' ')[4];
    if (type === 'cgroup' && mountPoint !== undefined) {
      for (const controller of options.split(',')) {
        hierarchies[controller.replace(/^name=/, '')] = mountPoint;
      }
    }
  }
  return { version: 1, hierarchies };
}

/** A process's cgroup in one hierarchy. The v2 hierarchy lists no controllers. */
export interface Membership {
  readonly controllers: readonly string[];
  readonly path: string;
}

/** Parses `/proc/<pid>/cgroup`. */
export function parseMemberships(text: string): readonly Membership[] {
  return [...text.matchAll(/^\d+:([^:\n]*):(.*)$/gm)].map(([, names = '', path = '']) => ({
    controllers: names === '' ? [] : names.split(','),
    path,
  }));
}

function mixedControllersPath(): string {
  return join(CGROUP_ROOT, 'unified', 'cgroup.controllers');
}

function mixedControllers(): string {
  return readFileOrEmpty(mixedControllersPath()).trim();
}

/**
 * Whether this process runs outside the initial mount namespace. A comparison with PID 1 is unreliable: it may be the
 * init of a PID namespace, or its namespaces may be unreadable.
 */
export function hasPrivateMounts(): boolean {
  const inode = Number(/\d+/.exec(readlinkSync('/proc/self/ns/mnt'))?.[0]);
  return !INITIAL_MOUNT_NAMESPACES.includes(inode);
}

/**
 * Makes crun work on a v1 host whose v2 hierarchy has controllers. Bind-mounts an empty file over the controller list
 * in this process's mount namespace, so that crun detects a plain hybrid setup. Returns false in the host's mount
 * namespace, which must not be changed; use runc then.
 */
export function makeCrunUsable(scratchDirectory: string): boolean {
  if (mixedControllers() === '') {
    return true;
  }
  if (!hasPrivateMounts()) {
    return false;
  }
  const empty = join(scratchDirectory, 'no-controllers');
  writeFileSync(empty, '');
  // Keeps the mount from propagating to the host if the namespace was created without `--make-private`.
  mount({ source: 'none', target: join(CGROUP_ROOT, 'unified'), type: 'none', flags: MS_PRIVATE });
  mount({ source: empty, target: mixedControllersPath(), type: 'none', flags: MS_BIND });
  return mixedControllers() === '';
}

/**
 * Re-executes this process (same PID and arguments) in a private mount namespace if {@link makeCrunUsable} needs one.
 * The namespace is pinned under `runRoot`, so that the next start finds the same mounts. Does nothing on other hosts or
 * in a private namespace. Call it first in `main`.
 */
export function enterPrivateMountNamespace(runRoot: string): void {
  const isNeeded = statfsSync(CGROUP_ROOT).type !== CGROUP2_MAGIC && mixedControllers() !== '';
  if (!isNeeded || hasPrivateMounts() || process.env[REENTERED_VARIABLE] !== undefined) {
    return;
  }
  const directory = join(runRoot, 'namespaces');
  const pin = join(directory, 'mount');
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (!isNamespaceFile(pin)) {
    writeFileSync(pin, '');
    // A mount namespace can be pinned only on a mount that does not propagate into it.
    mount({ source: directory, target: directory, type: 'none', flags: MS_BIND });
    mount({ source: 'none', target: directory, type: 'none', flags: MS_PRIVATE });
    const result = runSync('unshare', [`--mount=${pin}`, '--propagation', 'slave', 'true']);
    if (result.error !== undefined) {
      throw new SwarmError('internal', `failed to create a mount namespace: ${result.stderr.trim()}`);
    }
  }
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const environment = { ...process.env, [REENTERED_VARIABLE]: 'entered' };
  process.execve?.('/usr/bin/nsenter', ['nsenter', `--mount=${pin}`, ...program], environment);
}

function isNamespaceFile(path: string): boolean {
  return existsSync(path) && statfsSync(path).type === NSFS_MAGIC;
}

/** Returns a cgroup's directories in all hierarchies. */
export function cgroupDirectories(host: CgroupHost, cgroupsPath: string): readonly string[] {
  const roots = new Set(Object.values(host.hierarchies));
  if (host.version === 1) {
    roots.add(join(CGROUP_ROOT, 'unified'));
  }
  return [...roots].map((root) => join(root, cgroupsPath));
}

/** Returns a cgroup's directory for a controller (v1 name), or undefined if the host lacks the controller. */
export function cgroupDirectory(
  host: CgroupHost,
  controller: string,
  cgroupsPath: string,
): string | undefined {
  const root = host.version === 2 ? host.hierarchies['unified'] : host.hierarchies[controller];
  return root === undefined ? undefined : join(root, cgroupsPath);
}

/**
 * Kills the processes of a cgroup and its descendants, and removes the cgroups. Returns false if one is still busy,
 * because a killed process takes a moment to exit.
 */
export function removeCgroups(host: CgroupHost, cgroupsPath: string): boolean {
  return cgroupDirectories(host, cgroupsPath)
    .map((directory) => removeCgroupTree(directory))
    .every((isGone) => isGone);
}

function removeCgroupTree(directory: string): boolean {
  if (!existsSync(directory)) {
    return true;
  }
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) {
      removeCgroupTree(join(directory, entry.name));
    }
  }
  for (const pid of readFileSync(join(directory, 'cgroup.procs'), 'utf8').split('\n')) {
    if (Number(pid) > 0) {
      signalProcess(Number(pid), 'SIGKILL');
    }
  }
  try {
    rmdirSync(directory);
    return true;
  } catch (error: unknown) {
    if (isErrno(error, 'EBUSY') || isErrno(error, 'ENOENT')) {
      return isErrno(error, 'ENOENT');
    }
    throw error;
  }
}
