/**
 * Applies the OOM score adjustment where crun does not: in an exec, and before 1.9 if it is 0. The process would
 * otherwise inherit the protection of swarmd or conmon.
 */
import { readFileSync, writeFileSync } from 'node:fs';

import { isErrno } from '@skep/io/fs';

export type CommandLine = readonly [program: string, ...args: string[]];

export function readOwnOomScore(): number {
  return Number(readFileSync('/proc/self/oom_score_adj', 'utf8'));
}

/** Wraps a command so that it starts with the score. It uses a shell, because util-linux before 2.33 has no `choom`. */
export function withOomScore(score: number | undefined, command: CommandLine): CommandLine {
  const script = `echo ${String(score)} 2>/dev/null >/proc/self/oom_score_adj; exec "$@"`;
  return score === undefined ? command : ['/bin/sh', '-c', script, 'sh', ...command];
}

/** Sets the score of a container's process that waits for its start. */
export function setOomScore(score: number | undefined, pid: number): void {
  if (score === undefined) {
    return;
  }
  try {
    writeFileSync(`/proc/${String(pid)}/oom_score_adj`, String(score));
  } catch (error) {
    // The start reports a process that has already exited.
    if (!isErrno(error, 'ENOENT') && !isErrno(error, 'ESRCH')) {
      throw error;
    }
  }
}
