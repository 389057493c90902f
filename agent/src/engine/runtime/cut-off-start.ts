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

interface Seen {
  readonly pid: number;
  readonly parent: number;
  readonly startTicks: number;
  readonly arguments: readonly string[];
}

/**
 * Ends what still makes a container although the engine that asked for it was killed: the `conmon` of that bundle and
 * all that it has started, the runtime in the middle of its work too. Afterwards what they have made stays as it is and
 * can be unmade; before, a runtime could bring back what was just removed. Nothing there is no error.
 * @throws SwarmError `deadline_exceeded` when something does not die within ten seconds.
 */
export async function endCutOffStart(bundle: string): Promise<void> {
  const deadline = Date.now() + DEADLINE_MS;
  for (;;) {
    const found = await processesOf(bundle);
    if (found.length === 0) {
      return;
    }
    if (Date.now() > deadline) {
      throw new SwarmError(
        'deadline_exceeded',
        `process ${String(found[0]?.pid)} from an earlier start in ${bundle} did not exit`,
      );
    }
    // The parent first: it must not take note of how its children end.
    for (const seen of found) {
      kill(seen);
    }
    await delay(POLL_MS);
  }
}

/**
 * Forgets the execs of an engine that was killed. Terminals that only it could show are ended, for nobody can come back to
 * them; all others go on, as a detached exec is meant to.
 */
export async function endLeftExecs(folder: string, log: Logger): Promise<void> {
  for (const id of await readdir(folder)) {
    const directory = join(folder, id);
    if (existsSync(join(directory, ENDS_WITH_ENGINE))) {
      await endCutOffStart(directory).catch((err: unknown) => {
        log.warn({ err, execId: id }, 'failed to stop an orphaned exec session');
      });
    }
    await rm(directory, { recursive: true, force: true });
  }
}

/** The conmon that has this bundle, and its descendants after it. */
async function processesOf(bundle: string): Promise<readonly Seen[]> {
  const all = (await Promise.all((await readdir('/proc')).filter(isPid).map(see))).filter(
    (seen) => seen !== undefined,
  );
  const found = all.filter((seen) => isConmonOf(seen, bundle));
  for (const parent of found) {
    found.push(...all.filter((seen) => seen.parent === parent.pid && !found.includes(seen)));
  }
  return found;
}

function isConmonOf(seen: Seen, bundle: string): boolean {
  const flag = seen.arguments.indexOf('-b');
  return flag > 0 && seen.arguments[flag + 1] === bundle;
}

function isPid(name: string): boolean {
  return /^\d+$/.test(name);
}

/** One process; undefined when it has ended. */
async function see(name: string): Promise<Seen | undefined> {
  const [stat, cmdline] = await Promise.all(
    ['stat', 'cmdline'].map((file) => readFile(`/proc/${name}/${file}`, 'utf8').catch(() => '')),
  );
  const { parent, startTicks, hasEnded } = parseProcStat(stat ?? '');
  return startTicks === '' || hasEnded
    ? undefined
    : { pid: Number(name), parent, startTicks: Number(startTicks), arguments: (cmdline ?? '').split('\0') };
}

function kill({ pid, startTicks }: Seen): void {
  if (processStartTicks(pid) === startTicks) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // It ended in between.
    }
  }
}
