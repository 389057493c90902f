import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable, type Writable } from 'node:stream';

import { readTextIfPresent } from '@skep/io/fs';
import { spawn, type ChildProcess } from '@skep/io/process';
import { SwarmError, assert } from '@skep/kernel';

import type { StartedExec } from '../api/exec-api.ts';
import { openAttachSocket } from './attach-socket.ts';
import { readConmonResponse, runtimeArguments, type OciRuntime } from './conmon.ts';
import { ExitWatcher } from './exit-watcher.ts';
import type { OciProcess } from './oci-types.ts';
import { withOomScore } from './oom-score.ts';
import { ENDS_WITH_ENGINE } from './orphaned-processes.ts';

const SYNC_FD = 3;
const START_FD = 4;
const ATTACH_FD = 5;
const LOG_BYTES_MAX = 16 * 1024;

export interface ExecRequest {
  readonly conmonPath: string;
  readonly runtime: OciRuntime;
  readonly containerId: string;
  readonly execId: string;
  /** The exec's private directory. */
  readonly directory: string;
  readonly process: OciProcess;
  /** The file for `process`, if it must not be in `directory`. It is removed together with the directory. */
  readonly processPath?: string | undefined;
  readonly wantsStdin: boolean;
  readonly tty: boolean;
  /** The next engine must kill this exec if this engine crashes. */
  readonly endsWithEngine: boolean;
}

/** A started exec with the process handles that the manager needs. */
export interface RunningExec extends StartedExec {
  readonly pid: number;
  /** Kills the runtime command itself; only for execs without a terminal. */
  readonly kill: () => void;
}

async function prepareDirectory(request: ExecRequest): Promise<string> {
  await mkdir(join(request.directory, 'exits'), { recursive: true, mode: 0o700 });
  const path = request.processPath ?? join(request.directory, 'process.json');
  await writeFile(path, JSON.stringify(request.process), { mode: 0o600 });
  if (request.endsWithEngine) {
    await writeFile(join(request.directory, ENDS_WITH_ENGINE), '');
  }
  return path;
}

async function removeFiles({ directory, processPath }: ExecRequest): Promise<void> {
  await rm(directory, { recursive: true, force: true });
  if (processPath !== undefined) {
    await rm(processPath, { force: true });
  }
}

/**
 * Runs an exec without a terminal. The runtime is a child of this process with its stdio on pipes, so there is no
 * intermediary and the kernel provides backpressure.
 */
export async function runPipedExec(request: ExecRequest): Promise<RunningExec> {
  const processPath = await prepareDirectory(request);
  const logPath = join(request.directory, 'runtime.log');
  const pidPath = join(request.directory, 'pid');
  const [program, ...args] = withOomScore(request.process.oomScoreAdj, [
    request.runtime.program.path,
    ...['--root', request.runtime.stateRoot, '--log', logPath, '--log-format', 'text'],
    ...['exec', '--process', processPath, '--pid-file', pidPath, request.containerId],
  ]);
  const child = spawn(program, args, {
    stdio: [request.wantsStdin ? 'pipe' : 'ignore', 'pipe', 'pipe'],
    detached: true,
  });
  const { stdin, stdout, stderr } = child as unknown as {
    stdin: Writable | null;
    stdout: Readable;
    stderr: Readable;
  };
  // The process may close its input early.
  stdin?.on('error', () => undefined);
  const exitCode = exitOf(child).then(async (code) => {
    const runtimeLog = code === 0 ? '' : (readTextIfPresent(logPath) ?? '').slice(-LOG_BYTES_MAX).trim();
    await removeFiles(request);
    return runtimeLog === '' ? code : failedExecCode(runtimeLog);
  });
  return {
    stdout,
    stderr,
    stdin: stdin ?? undefined,
    exitCode,
    pid: child.pid ?? 0,
    kill: () => child.kill('SIGKILL'),
    detach: () => {
      stdin?.end();
      stdout.destroy();
      stderr.destroy();
    },
  };
}

function exitOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    child.once('error', () => {
      resolve(126);
    });
    child.once('exit', (code, signal) => {
      resolve(code ?? (signal === null ? 1 : 137));
    });
  });
}

/** Returns Docker's exit code for an executable that cannot run. */
function failedExecCode(runtimeLog: string): number {
  return /not found|no such file/i.test(runtimeLog) ? 127 : 126;
}

/**
 * Runs an exec under a dedicated conmon, which owns its terminal (if any) and records its exit code even if this
 * process is gone.
 */
export async function runConmonExec(request: ExecRequest, attach: boolean): Promise<RunningExec> {
  const processPath = await prepareDirectory(request);
  const { directory, runtime } = request;
  const child = spawn(request.conmonPath, conmonExecArguments(request, processPath, attach), {
    cwd: directory,
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe', 'pipe'],
    env: {
      PATH: process.env['PATH'] ?? '/usr/sbin:/usr/bin:/sbin:/bin',
      _OCI_SYNCPIPE: String(SYNC_FD),
      ...(attach ? { _OCI_STARTPIPE: String(START_FD), _OCI_ATTACHPIPE: String(ATTACH_FD) } : {}),
    },
  });
  child.unref();
  child.on('error', () => undefined);
  const pipes = child.stdio as unknown as readonly (Readable & Writable)[];
  const [sync, start, attached] = [pipes[SYNC_FD], pipes[START_FD], pipes[ATTACH_FD]];
  assert(sync !== undefined && start !== undefined && attached !== undefined, 'conmon has its pipes');
  start.on('error', () => undefined);
  const started = readConmonResponse(sync);
  started.catch(() => undefined);
  let streams;
  if (attach) {
    start.write('x');
    await readConmonResponse(attached);
    streams = openAttachSocket(directory, {
      stdin: request.wantsStdin,
      stdout: true,
      stderr: true,
      tty: request.tty,
    });
    start.end('x');
  } else {
    start.destroy();
  }
  const response = await started;
  const pid = response.data ?? response.pid;
  if (pid === undefined || pid <= 0) {
    streams?.detach();
    await removeFiles(request);
    throw new SwarmError('invalid_argument', `OCI runtime exec failed: ${response.message ?? runtime.name}`);
  }
  const exitCode = waitForExit(request);
  const empty = { stdout: Readable.from([]), stderr: undefined, stdin: undefined, detach: () => undefined };
  return { ...(streams ?? empty), exitCode, pid, kill: () => undefined };
}

function conmonExecArguments(request: ExecRequest, processPath: string, attach: boolean): string[] {
  const { directory, runtime } = request;
  return [
    ...['--api-version', '1', '-c', request.containerId, '-u', request.execId, '-n', request.containerId],
    ...['-b', directory, ...runtimeArguments(runtime, directory, request.process.oomScoreAdj)],
    ...['-p', join(directory, 'pid'), '-P', join(directory, 'conmon.pid')],
    ...['--exit-dir', join(directory, 'exits'), '--persist-dir', directory, '--full-attach', '--no-sync-log'],
    ...['--log-level', 'error', '-l', 'none', '-e', '--exec-process-spec', processPath],
    ...(attach ? ['--exec-attach'] : []),
    ...(request.tty ? ['-t'] : []),
    ...(request.wantsStdin ? ['-i', '--leave-stdin-open'] : []),
  ];
}

/** Waits for the exit file, then removes the exec's directory. */
async function waitForExit(request: ExecRequest): Promise<number> {
  const exits = join(request.directory, 'exits');
  const exitCode = await new Promise<number>((resolve) => {
    const check = (): void => {
      const exit = watcher.read(request.containerId);
      if (exit !== undefined) {
        watcher.stop();
        resolve(exit.exitCode);
      }
    };
    const watcher = new ExitWatcher(exits, check);
    watcher.start();
    check();
  });
  await removeFiles(request);
  return exitCode;
}
