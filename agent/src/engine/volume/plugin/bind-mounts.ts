import { mkdir, realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

import { run, runChecked } from '@skep/io/process';
import { withTimeout } from '@skep/io/timers';
import { errorMessage, formatDurationMs } from '@skep/kernel';

import { mountContaining, type MountEntry } from './mount-table.ts';
import { REMEDY, pluginError } from './plugin-client.ts';
import { unmountedPathProblem, type PluginVolume } from './plugin-storage.ts';

/** How long a plugin's file system may take to respond. */
export const ACCESS_MS = 30_000;

/** Makes a plugin's mount available at the volume's directory, where it stays if the plugin unmounts its own path. */
export interface BindMounts {
  /** @throws SwarmError if `source` is not working storage. */
  bind(volume: PluginVolume, source: string, target: string): Promise<void>;
  /** Idempotent. */
  unbind(target: string): Promise<void>;
  /** Whether the target is mounted and works. Stays pending while the file system does not respond. */
  isHealthy(target: string): Promise<boolean>;
}

/** Prints the canonical path. The kernel caches attributes, but always passes statfs(2) to the file system. */
const PROBE = ['-c', 'cd -P "$1" && stat -f . >/dev/null && pwd -P', 'sh'];

/** A child process accesses the file system, because a frozen FUSE daemon or a dead server blocks the caller. */
function runTool(program: string, args: readonly string[]): Promise<string> {
  const message = `the file system did not respond within ${formatDurationMs(ACCESS_MS)}`;
  return withTimeout(runChecked(program, args, { timeoutMs: ACCESS_MS, cwd: '/' }), ACCESS_MS, message);
}

/** Returns the mount at a volume's directory, without accessing it. */
export async function mountAt(target: string): Promise<MountEntry | undefined> {
  const parent = await realpath(dirname(target)).catch(() => dirname(target));
  const path = join(parent, basename(target));
  const mount = mountContaining(path);
  return mount?.point === path ? mount : undefined;
}

export const hostBindMounts: BindMounts = {
  async bind(volume, source, target) {
    const fail = (error: unknown): never => {
      const subject = `volume ${volume.name} of plugin ${volume.plugin.driver}`;
      throw pluginError(
        'unavailable',
        `cannot access ${subject} at ${source}: ${errorMessage(error)}; ${REMEDY}`,
      );
    };
    const path = (await runTool('sh', [...PROBE, source]).catch(fail)).trim();
    const mount = mountContaining(path) ?? fail('it is on no mounted file system');
    const problem = unmountedPathProblem(volume, { path, mount });
    if (problem !== undefined) {
      throw pluginError('failed_precondition', problem);
    }
    await mkdir(target, { recursive: true, mode: 0o755 });
    await runTool('mount', ['--no-mtab', '--bind', path, target]).catch(fail);
    if ((await mountAt(target))?.device !== mount.device) {
      fail('the plugin unmounted it');
    }
  },

  async unbind(target) {
    for (let mount = await mountAt(target); mount !== undefined; mount = await mountAt(target)) {
      await runTool('umount', ['--no-mtab', '--no-canonicalize', '--internal-only', '--lazy', mount.point]);
    }
  },

  async isHealthy(target) {
    return (
      (await mountAt(target)) !== undefined &&
      (await run('sh', [...PROBE, target], { cwd: '/' })).exitCode === 0
    );
  },
};
