import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { isAlive, recordProcess } from '../lab/processes.ts';

/** Holds cached disks and per-run scratch directories. Ignored by git. */
export const CACHE = fileURLToPath(new URL('../../.cache/vm', import.meta.url));

const RUN_FOLDER = /^run-(\d+)-(\d+)$/;

/** Returns the cache directory of a disk image. */
export function imageFolder(digest: string, kind = 'image'): string {
  return join(CACHE, `${kind}-${digest}`);
}

/** Creates a scratch directory whose name identifies this process. */
export function createRunFolder(): string {
  const { pid, startTicks } = recordProcess(process.pid);
  const folder = join(CACHE, `run-${String(pid)}-${startTicks}`);
  mkdirSync(folder, { recursive: true });
  return folder;
}

/** Removes the scratch directories of dead runs, and images of this kind with another digest. */
export function removeStale(digest: string, kind = 'image'): void {
  for (const name of entries()) {
    const [, pid, startTicks = ''] = RUN_FOLDER.exec(name) ?? [];
    const isDeadRun = pid !== undefined && !isAlive({ pid: Number(pid), startTicks });
    const isOld = name.startsWith(`${kind}-`) && name !== `${kind}-${digest}`;
    if (isDeadRun || isOld) {
      remove(name);
    }
  }
}

/** Removes everything except the directories of active runs, and returns their number. */
export function removeCache(): number {
  let activeRuns = 0;
  for (const name of entries()) {
    const [, pid, startTicks = ''] = RUN_FOLDER.exec(name) ?? [];
    if (pid !== undefined && isAlive({ pid: Number(pid), startTicks })) {
      activeRuns += 1;
    } else {
      remove(name);
    }
  }
  if (activeRuns === 0) {
    rmSync(CACHE, { recursive: true, force: true });
  }
  return activeRuns;
}

function entries(): string[] {
  mkdirSync(CACHE, { recursive: true });
  return readdirSync(CACHE);
}

function remove(name: string): void {
  rmSync(join(CACHE, name), { recursive: true, force: true });
}
