import { closeSync, writeFileSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';

import { SwarmError } from '@skep/kernel';
import { z } from 'zod';

import { openPipe, reapLater, startProgram } from '../../process/posix-spawn.ts';
import { withOomScore } from './oom-score.ts';
import type { RuntimeFeatures } from './program-versions.ts';

const START_TIMEOUT_MS = 60_000;
const RESPONSE_BYTES_MAX = 64 * 1024;
const SYNC_FD = 3;
const START_FD = 4;

const responseSchema = z.object({
  data: z.int().optional(),
  pid: z.int().optional(),
  message: z.string().optional(),
});

export interface OciRuntime {
  readonly name: string;
  /** The executable to run. */
  readonly program: { readonly path: string };
  readonly stateRoot: string;
  readonly features: RuntimeFeatures;
}

export interface ConmonRequest {
  readonly conmonPath: string;
  readonly runtime: OciRuntime;
  readonly containerId: string;
  /** Names the attach socket and exit file: the container's id, or an exec's. */
  readonly sessionId: string;
  /** Holds config.json; conmon adds its control fifo, attach socket and pid files. */
  readonly bundle: string;
  readonly exitDirectory: string;
  /** Undefined discards the output. */
  readonly logPath: string | undefined;
  /** The size at which conmon discards the log and starts a new one. */
  readonly logBytesMax?: number;
  readonly tty: boolean;
  readonly stdin: boolean;
  /** Keep the container's standard input open when a client detaches. */
  readonly leaveStdinOpen: boolean;
}

/** A conmon that has started and waits on its start pipe. Call exactly one of the methods, once. */
export interface WaitingConmon {
  /**
   * Makes conmon create the container from the completed bundle. Returns the PID of the container's process. Errors
   * carry the runtime's message.
   */
  create(): Promise<number>;
  /** Kills conmon before it has created anything. */
  cancel(): void;
}

/** PIDs of the conmon children of this process, by session ID. They must be reaped when their containers exit. */
const monitors = new Map<string, number>();

/**
 * Starts conmon, which creates the container and owns its log and terminal. It runs in a new session, so it outlives
 * this process. The bundle directory must exist, but can be filled while conmon loads.
 */
export function startConmon(request: ConmonRequest): WaitingConmon {
  const syncPipe = openPipe();
  const startPipe = openPipe();
  let pid: number;
  try {
    pid = startProgram({
      command: request.conmonPath,
      args: conmonArguments(request),
      directory: request.bundle,
      isSessionLeader: true,
      descriptors: new Map([
        [SYNC_FD, syncPipe.writeEnd],
        [START_FD, startPipe.readEnd],
      ]),
      environment: {
        PATH: process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin',
        _OCI_SYNCPIPE: String(SYNC_FD),
        _OCI_STARTPIPE: String(START_FD),
      },
    });
  } catch (cause) {
    closeSync(syncPipe.readEnd);
    closeSync(startPipe.writeEnd);
    throw new SwarmError('failed_precondition', `cannot run ${request.conmonPath}: is conmon installed?`, {
      cause,
    });
  } finally {
    closeSync(syncPipe.writeEnd);
    closeSync(startPipe.readEnd);
  }
  monitors.set(request.sessionId, pid);
  return {
    create: async () => {
      // conmon writes its PID file only when it daemonizes, but the engine needs the file to find it.
      writeFileSync(`${request.bundle}/conmon.pid`, String(pid), { mode: 0o600 });
      signalStart(startPipe.writeEnd);
      return pidOf(
        await readConmonResponse(new Socket({ fd: syncPipe.readEnd, readable: true, writable: false })),
      );
    },
    cancel: () => {
      // Kill it first, because conmon treats a closed start pipe as the signal to start.
      process.kill(pid, 'SIGKILL');
      closeSync(startPipe.writeEnd);
      closeSync(syncPipe.readEnd);
      forgetConmon(request.sessionId);
    },
  };
}

function signalStart(fd: number): void {
  try {
    writeSync(fd, 'x');
  } catch {
    // conmon has already exited. The missing response reports that.
  } finally {
    closeSync(fd);
  }
}

function pidOf(response: z.infer<typeof responseSchema>): number {
  const pid = response.data ?? response.pid;
  if (pid === undefined || pid <= 0) {
    const reason = cleanRuntimeMessage(response.message ?? 'the runtime reported no error message');
    throw new SwarmError('failed_precondition', reason, { temporary: false });
  }
  return pid;
}

/** Reaps a session's conmon when it exits, if this process started it. */
export function forgetConmon(sessionId: string): void {
  const pid = monitors.get(sessionId);
  if (pid !== undefined) {
    monitors.delete(sessionId);
    reapLater(pid);
  }
}

function conmonArguments(request: ConmonRequest): string[] {
  const { runtime, bundle } = request;
  return [
    ...['--api-version', '1', '-c', request.containerId, '-u', request.sessionId, '-n', request.containerId],
    ...['-b', bundle, ...runtimeArguments(runtime, bundle)],
    // `--sync` skips the double fork, which is only for callers that wait for conmon to daemonize.
    ...['--sync', '-p', `${bundle}/pid`],
    ...['--exit-dir', request.exitDirectory, '--persist-dir', bundle, '--full-attach', '--no-sync-log'],
    ...['--log-level', 'error', '-l', request.logPath === undefined ? 'none' : `k8s-file:${request.logPath}`],
    ...(request.logBytesMax === undefined ? [] : ['--log-size-max', String(request.logBytesMax)]),
    ...(request.tty ? ['-t'] : []),
    ...(request.stdin ? ['-i'] : []),
    ...(request.leaveStdinOpen ? ['--leave-stdin-open'] : []),
  ];
}

/**
 * Returns conmon's arguments for calling the runtime. runc gets a log file, which keeps its warnings out of the
 * container's output while its errors still reach conmon. With a log file, crun would not report errors to conmon.
 */
export function runtimeArguments(runtime: OciRuntime, directory: string, oomScoreAdj?: number): string[] {
  const [program, ...args] = withOomScore(oomScoreAdj, [
    runtime.program.path,
    '--root',
    runtime.stateRoot,
    ...(runtime.name === 'runc' ? ['--log', `${directory}/runtime.log`] : []),
  ]);
  return ['-r', program, ...args.flatMap((argument) => ['--runtime-arg', argument])];
}

/** Reads one line of JSON from one of conmon's pipes. */
export function readConmonResponse(pipe: Readable): Promise<z.infer<typeof responseSchema>> {
  return new Promise((resolve, reject) => {
    let text = '';
    const settle = (action: () => void): void => {
      clearTimeout(timer);
      pipe.removeAllListeners();
      pipe.on('error', () => undefined);
      pipe.destroy();
      action();
    };
    const finish = (): void => {
      settle(() => {
        try {
          // An exec's pid may be followed by its exit code.
          resolve(responseSchema.parse(JSON.parse(text.split('\n', 1)[0] ?? '')));
        } catch (cause) {
          reject(
            new SwarmError(
              'internal',
              `unexpected response from conmon: ${JSON.stringify(text.slice(0, 200))}`,
              { cause },
            ),
          );
        }
      });
    };
    const timer = setTimeout(() => {
      settle(() => {
        reject(
          new SwarmError('deadline_exceeded', 'the runtime did not create the container within a minute'),
        );
      });
    }, START_TIMEOUT_MS);
    pipe.on('data', (chunk: Buffer) => {
      text += chunk.toString();
      if (text.includes('\n') || text.length > RESPONSE_BYTES_MAX) {
        finish();
      }
    });
    pipe.on('end', finish);
    pipe.on('error', finish);
  });
}

/** Joins a runtime's error message into one line of bounded length. */
export function cleanRuntimeMessage(message: string): string {
  return message
    .trim()
    .replace(/\s*\n\s*/g, '; ')
    .slice(0, 2000);
}
