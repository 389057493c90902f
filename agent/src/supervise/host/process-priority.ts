import { readdirSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';

import type { Logger } from 'pino';

import { errnoName } from '@skep/io/libc/errno';
import { schedSetscheduler } from '@skep/io/libc/process';
import { errorMessage } from '@skep/kernel';

import { lockCode } from '../../process/locked-code.ts';
import { readFileOrEmpty } from '../../process/optional-files.ts';

/** Nice values rank the threads within a cgroup: Raft, the session thread, the main threads, and then bulk work. */
const RAFT_NICE = -15;
const EVENT_LOOP_NICE = -5;
/** The same value as in the systemd units. */
const OOM_SCORE_ADJ = -500;
const OOM_SCORE_FILE = '/proc/self/oom_score_adj';
/** With the normal scheduling policy, which is 0. */
const SCHED_RESET_ON_FORK = 0x4000_0000;

type Log = Pick<Logger, 'info'>;

/**
 * Raises the priority of swarmd's event loop, lowers its OOM score and locks its code in memory. The manager inherits the
 * score, and shares the code of Node.js.
 */
export function prioritizeAgent(log: Log): void {
  prioritizeThread(process.pid, EVENT_LOOP_NICE, log);
  try {
    if (Number(readFileOrEmpty(OOM_SCORE_FILE)) === 0) {
      writeFileSync(OOM_SCORE_FILE, String(OOM_SCORE_ADJ));
    }
  } catch (error) {
    log.info({ reason: errorMessage(error) }, 'cannot lower the OOM score; this requires CAP_SYS_RESOURCE');
  }
  try {
    lockCode();
  } catch (error) {
    log.info({ reason: errorMessage(error) }, 'cannot lock the code in memory; this requires CAP_IPC_LOCK');
  }
}

/** Raises the priority of a manager, which lacks the privilege to do so. Returns false until its Raft thread exists. */
export function prioritizeManager(pid: number, log: Log): boolean {
  const [raft] = findThreads(pid, 'raft');
  if (raft !== undefined) {
    // If the threads of the garbage collector fall behind, the event loop does their work in one long pause.
    [pid, ...findThreads(pid, 'V8Worker')].forEach((id) => prioritizeThread(id, EVENT_LOOP_NICE, log));
    prioritizeThread(raft, RAFT_NICE, log);
  }
  return raft !== undefined;
}

function findThreads(pid: number, name: string): number[] {
  const tasks = `/proc/${String(pid)}/task`;
  try {
    return readdirSync(tasks)
      .map(Number)
      .filter((id) => readFileOrEmpty(`${tasks}/${String(id)}/comm`).trim() === name);
  } catch {
    // The process has exited.
    return [];
  }
}

/** The processes and threads that this thread creates start with nice 0, so containers inherit nothing. */
function prioritizeThread(thread: number, nice: number, log: Log): void {
  try {
    if (schedSetscheduler(thread, SCHED_RESET_ON_FORK, Buffer.alloc(4)) < 0) {
      throw new Error(errnoName());
    }
    setPriority(thread, Math.min(nice, getPriority(thread)));
  } catch (error) {
    log.info(
      { thread, reason: errorMessage(error) },
      'cannot raise the CPU priority; this requires CAP_SYS_NICE',
    );
  }
}
