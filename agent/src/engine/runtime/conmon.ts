import { closeSync, writeFileSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';

import { SwarmError } from '@skep/kernel';
import { z } from 'zod';

import { openPipe, reapLater, startProgram } from '../../process/posix-spawn.ts';
import type { RuntimeAbilities } from './program-rules.ts';

const START_TIMEOUT_MS = 60_000;
const ANSWER_BYTES_MAX = 64 * 1024;
const SYNC_FD = 3;
const START_FD = 4;

const answerSchema = z.object({
  data: z.int().optional(),
  pid: z.int().optional(),
  message: z.string().optional(),
});

/** One OCI runtime program and where it keeps its state. */
export interface OciRuntime {
  readonly name: string;
  /** What is started for it. */
  readonly program: { readonly path: string };
  readonly stateRoot: string;
  readonly abilities: RuntimeAbilities;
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
  /** Null: output is not kept. */
  readonly logPath: string | undefined;
  /** Size at which conmon begins the log anew, without the lines before. */
  readonly logBytesMax?: number;
  readonly tty: boolean;
  readonly stdin: boolean;
  /** Keep the container's standard input open when an attached client goes. */
  readonly leaveStdinOpen: boolean;
  /** For an exec: the file with its process. */
  readonly execProcessPath?: string;
}

/** A `conmon` that has been loaded and waits for what it is to run. One of the two is to be called, once. */
export interface WaitingConmon {
  /**
   * Lets it create the container with the OCI runtime; the bundle must be complete. Answers the pid of the container's
   * process. Errors carry the runtime's own message.
   */
  create(): Promise<number>;
  /** Ends it before it has done anything. */
  cancel(): void;
}

/** Monitors that this process has started, by session: they are its children as long as their containers run. */
const monitors = new Map<string, number>();

/**
 * Starts a `conmon`, which is to create the container, keeps its log and terminal, and goes on when this process ends: it
 * has a session of its own. It loads while the bundle, which must be there, is still being filled.
 */
export function startConmon(request: ConmonRequest): WaitingConmon {
  const answer = openPipe();
  const gate = openPipe();
  let pid: number;
  try {
    pid = startProgram({
      command: request.conmonPath,
      args: conmonArguments(request),
      directory: request.bundle,
      isSessionLeader: true,
      descriptors: new Map([
        [SYNC_FD, answer.writeEnd],
        [START_FD, gate.readEnd],
      ]),
      environment: {
        PATH: process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin',
        _OCI_SYNCPIPE: String(SYNC_FD),
        _OCI_STARTPIPE: String(START_FD),
      },
    });
  } catch (cause) {
    closeSync(answer.readEnd);
    closeSync(gate.writeEnd);
    throw new SwarmError('failed_precondition', `cannot run ${request.conmonPath}: is conmon installed?`, {
      cause,
    });
  } finally {
    closeSync(answer.writeEnd);
    closeSync(gate.readEnd);
  }
  monitors.set(request.sessionId, pid);
  return {
    create: async () => {
      // Whoever looks for it finds it by this file, which it writes only when it forks itself off.
      writeFileSync(`${request.bundle}/conmon.pid`, String(pid), { mode: 0o600 });
      openGate(gate.writeEnd);
      return pidOf(await readAnswer(new Socket({ fd: answer.readEnd, readable: true, writable: false })));
    },
    cancel: () => {
      // First: a gate that is closed counts as open.
      process.kill(pid, 'SIGKILL');
      closeSync(gate.writeEnd);
      closeSync(answer.readEnd);
      forgetConmon(request.sessionId);
    },
  };
}

function openGate(fd: number): void {
  try {
    writeSync(fd, 'x');
  } catch {
    // It has ended already: its answer is missing, and says so.
  } finally {
    closeSync(fd);
  }
}

function pidOf(answer: z.infer<typeof answerSchema>): number {
  const pid = answer.data ?? answer.pid ?? -1;
  if (pid <= 0) {
    const reason = cleanRuntimeMessage(answer.message ?? 'the runtime reported no error message');
    throw new SwarmError('failed_precondition', reason, { temporary: false });
  }
  return pid;
}

/** Takes note that a session's monitor is about to end, if it was started here. */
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
    // Forked once: the second time is for those who wait for it to leave them.
    ...['--sync', '-p', `${bundle}/pid`],
    ...['--exit-dir', request.exitDirectory, '--persist-dir', bundle, '--full-attach', '--no-sync-log'],
    ...['--log-level', 'error', '-l', request.logPath === undefined ? 'none' : `k8s-file:${request.logPath}`],
    ...(request.logBytesMax === undefined ? [] : ['--log-size-max', String(request.logBytesMax)]),
    ...(request.tty ? ['-t'] : []),
    ...(request.stdin ? ['-i'] : []),
    ...(request.leaveStdinOpen ? ['--leave-stdin-open'] : []),
    ...(request.execProcessPath === undefined ? [] : ['-e', '--exec-process-spec', request.execProcessPath]),
  ];
}

/**
 * How conmon is to call the runtime. What `runc` warns of would end up among the container's own words, unless it has a
 * file for it; what it fails of is told to conmon all the same, which `crun` does not do then.
 */
export function runtimeArguments(runtime: OciRuntime, directory: string): string[] {
  const own = [
    '--root',
    runtime.stateRoot,
    ...(runtime.name === 'runc' ? ['--log', `${directory}/runtime.log`] : []),
  ];
  return ['-r', runtime.program.path, ...own.flatMap((argument) => ['--runtime-arg', argument])];
}

/** Reads conmon's answer: one line of JSON on one of its pipes. */
export function readAnswer(pipe: Readable): Promise<z.infer<typeof answerSchema>> {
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
          resolve(answerSchema.parse(JSON.parse(text.split('\n', 1)[0] ?? '')));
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
      if (text.includes('\n') || text.length > ANSWER_BYTES_MAX) {
        finish();
      }
    });
    pipe.on('end', finish);
    pipe.on('error', finish);
  });
}

/** The runtime's words without time stamps and line ends. */
export function cleanRuntimeMessage(message: string): string {
  return message
    .trim()
    .replace(/\s*\n\s*/g, '; ')
    .slice(0, 2000);
}
