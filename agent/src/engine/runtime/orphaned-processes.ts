import { existsSync } from 'node:fs';
import { readFile, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { SwarmError, parseProcStat } from '@skep/kernel';
import type { Logger } from 'pino';

import { processStartTicks } from './oci-runtime.ts';

const DEADLINE_MS = 10_000;
const POLL_MS = 5;

/** A file in the directory of an exec that must not outlive its engine. */
export const ENDS_WITH_ENGINE = 'ends-with-engine';

interface ProcessInfo {
  readonly pid: number;
  readonly parent: number;
  readonly startTicks: number;
  readonly arguments: readonly string[];
}

/**
 * Kills the conmon of a bundle and its descendants, including a runtime that is still creating the container for a
 * killed engine. Call it before the teardown, or the runtime could recreate what the teardown removes. Succeeds if
 * there are no such processes.
 * @throws SwarmError `deadline_exceeded` if a process is still alive after ten seconds.
 */
export async function killInterruptedStart(bundle: string): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS;
  for (;;) {
    const found = await processesOf(bundle);
    if (found.length === 0) {
      return;
    }
    if (performance.now() > deadline) {
      throw new SwarmError(
        'deadline_exceeded',
        `process ${String(found[0]?.pid)} from an earlier start in ${bundle} did not exit`,
      );
    }
    // Parents first, so that none reacts to the exit of its children.
    for (const info of found) {
      kill(info);
    }
    await delay(POLL_MS);
  }
}

/**
 * Removes the exec directories of a killed engine. Kills the terminal sessions that only that engine could serve. All
 * other execs keep running.
 */
export async function cleanUpOrphanedExecs(execsDirectory: string, log: Logger): Promise<void> {
  for (const id of await readdir(execsDirectory)) {
    const directory = join(execsDirectory, id);
    if (existsSync(join(directory, ENDS_WITH_ENGINE))) {
      await killInterruptedStart(directory).catch((err: unknown) => {
        log.warn({ err, execId: id }, 'failed to stop an orphaned exec session');
      });
    }
    // The conmon of a running exec can add a file at any time.
    await rm(directory, { recursive: true, force: true }).catch((err: unknown) => {
      log.warn({ err, execId: id }, 'failed to remove the files of an orphaned exec');
    });
  }
}

/** Returns the bundle's conmon, followed by its descendants. */
async function processesOf(bundle: string): Promise<readonly ProcessInfo[]> {
  const all = (await Promise.all((await readdir('/proc')).filter(isPid).map(readProcess))).filter(
    (info) => info !== undefined,
  );
  const found = all.filter((info) => isConmonOf(info, bundle));
  for (const parent of found) {
    found.push(...all.filter((info) => info.parent === parent.pid && !found.includes(info)));
  }
  return found;
}

function isConmonOf(info: ProcessInfo, bundle: string): boolean {
  const flag = info.arguments.indexOf('-b');
  return flag > 0 && info.arguments[flag + 1] === bundle;
}

function isPid(name: string): boolean {
  return /^\d+$/.test(name);
}

async function readProcess(name: string): Promise<ProcessInfo | undefined> {
  const [stat, cmdline] = await Promise.all(
    ['stat', 'cmdline'].map((file) => readFile(`/proc/${name}/${file}`, 'utf8').catch(() => '')),
  );
  const { parent, startTicks, hasEnded } = parseProcStat(stat ?? '');
  return startTicks === '' || hasEnded
    ? undefined
    : { pid: Number(name), parent, startTicks: Number(startTicks), arguments: (cmdline ?? '').split('\0') };
}

function kill({ pid, startTicks }: ProcessInfo): void {
  if (processStartTicks(pid) === startTicks) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // It exited in the meantime.
    }
  }
}
