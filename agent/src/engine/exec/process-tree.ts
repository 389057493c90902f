import { parseProcStat } from '@skep/kernel';

import { signalProcess } from '../../process/signal.ts';
import { readProcFile } from '../runtime/oci-runtime.ts';

/** Limits the work for a tree that keeps growing because another process resumes its members. */
const ROUNDS_MAX = 20;

export interface ProcessTree {
  /** The exec's process and the runtime command. Their sessions contain no process of another exec. */
  readonly roots: readonly number[];
  /** Lists the container's processes. No other process is signalled. */
  readonly candidates: () => Promise<ReadonlySet<number>>;
}

export async function signalTree(tree: ProcessTree, signal: NodeJS.Signals): Promise<void> {
  for (const pid of await findMembers(tree)) {
    signalProcess(pid, signal);
  }
}

/** Kills every process of an exec. It stops them first, so that none can fork or run its next command meanwhile. */
export async function killTree(tree: ProcessTree): Promise<void> {
  const stopped = new Set<number>();
  try {
    for (let round = 0, count = -1; round < ROUNDS_MAX && count < stopped.size; round += 1) {
      count = stopped.size;
      for (const pid of await findMembers(tree)) {
        stopped.add(pid);
        signalProcess(pid, 'SIGSTOP');
      }
    }
  } finally {
    for (const pid of stopped) {
      signalProcess(pid, 'SIGKILL');
    }
  }
}

/** Returns the members of the roots' sessions, their descendants, and the sessions that those have started. */
async function findMembers({ roots, candidates }: ProcessTree): Promise<readonly number[]> {
  const pids = await candidates();
  const related = new Map<number, number[]>();
  for (const pid of pids) {
    for (const owner of parentAndSessionOf(pid)) {
      const list = related.get(owner) ?? [];
      list.push(pid);
      related.set(owner, list);
    }
  }
  // With crun, the session leader is an intermediate process that has already exited.
  const sessions = roots.filter((pid) => pids.has(pid)).map((pid) => parentAndSessionOf(pid)[1] ?? 0);
  const members = new Set([...roots, ...sessions].filter((pid) => pid > 0));
  for (const pid of members) {
    related.get(pid)?.forEach((other) => members.add(other));
  }
  return [...members].filter((pid) => pids.has(pid));
}

function parentAndSessionOf(pid: number): readonly number[] {
  const text = readProcFile(pid, 'stat');
  if (text === undefined) {
    return [];
  }
  const [, , , session] = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return [parseProcStat(text).parent, Number(session)];
}
