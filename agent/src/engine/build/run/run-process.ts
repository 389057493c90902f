import { closeSync, fchownSync } from 'node:fs';
import { Socket } from 'node:net';

import { SwarmError } from '@skep/kernel';

import { waitForExit, openPipe, startProgram } from '../../../process/posix-spawn.ts';
import type { Owner } from '../files/file-job.ts';
import type { StepProgress } from '../session/progress.ts';

export interface RuntimeCommand {
  readonly argv: readonly string[];
  readonly networkPath: string | undefined;
  /** Gets the pipes, so that it can open `/dev/stdout`. */
  readonly user: Owner;
  readonly output: StepProgress['output'];
  readonly signal: AbortSignal;
}

/**
 * Runs the OCI runtime and returns its exit code. The runtime is the first process of a PID namespace and is killed
 * when this process exits, so no process of a step outlives the step or the daemon.
 */
export async function runRuntimeProcess({
  argv,
  networkPath,
  user,
  output,
  signal,
}: RuntimeCommand): Promise<number> {
  signal.throwIfAborted();
  const pipes = (['stdout', 'stderr'] as const).map((name) => ({ name, ...openPipe() }));
  let pid: number;
  try {
    pipes.forEach(({ writeEnd }) => fchownSync(writeEnd, user.uid, user.gid));
    pid = startProgram({
      command: 'setpriv',
      args: [
        ...['--pdeathsig', 'KILL', '--'],
        ...(networkPath === undefined ? [] : ['nsenter', `--net=${networkPath}`, '--']),
        ...['unshare', '--pid', '--fork', '--kill-child=KILL', '--mount-proc', '--'],
        ...argv,
      ],
      directory: '/',
      isSessionLeader: true,
      environment: { PATH: process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin' },
      descriptors: new Map(pipes.map(({ writeEnd }, index) => [index + 1, writeEnd])),
    });
  } catch (error: unknown) {
    pipes.forEach(({ readEnd }) => closeSync(readEnd));
    throw error;
  } finally {
    pipes.forEach(({ writeEnd }) => closeSync(writeEnd));
  }
  const kill = (): void => void process.kill(-pid, 'SIGKILL');
  signal.addEventListener('abort', kill, { once: true });
  await Promise.all(
    pipes.map(async ({ name, readEnd }) => {
      const pipe = new Socket({ fd: readEnd, readable: true, writable: false }).setEncoding('utf8');
      for await (const text of pipe as AsyncIterable<string>) {
        await (signal.aborted ? undefined : output(name, text).catch(kill));
      }
    }),
  );
  signal.removeEventListener('abort', kill);
  // `unshare` holds both pipes until it exits.
  const end = waitForExit(pid);
  if (signal.aborted) {
    throw new SwarmError('cancelled', 'the build was cancelled');
  }
  return end.exitCode ?? 128 + end.signal;
}
