import { spawn, spawnSync, type ChildProcess } from 'node:child_process';

import { SwarmError, defined, formatBytes } from '@skep/kernel';

/** For long-lived and streaming children. {@link waitForExit} collects their exit status. */
export { spawn, type ChildProcess };

const STDOUT_BYTES_MAX = 1024 * 1024;
const STDERR_CHARS_MAX = 64 * 1024;

export interface ExitStatus {
  /** Null if a signal ended the process. */
  readonly exitCode: number | null;
  /** The last 64 KiB of standard error. Empty unless that is a pipe. */
  readonly stderr: string;
}

export interface RunResult extends ExitStatus {
  readonly stdout: Buffer;
}

interface CommandOptions {
  readonly cwd?: string;
  /** Replaces the environment of this process. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  readonly uid?: number;
  readonly gid?: number;
  /** Standard input. The default is `/dev/null`. */
  readonly input?: string;
  /** Sends SIGKILL after this time, so the exit code is null. The default is no timeout. */
  readonly timeoutMs?: number;
}

export interface RunOptions extends CommandOptions {
  /** Sends SIGKILL. The call rejects with the reason of the signal. */
  readonly signal?: AbortSignal | undefined;
  /** Replaces SIGKILL for a program that cleans up after itself. The call then waits until the program exits. */
  readonly killSignal?: 'SIGTERM';
  /** Starts the program in its own session, and kills its children together with it. */
  readonly killGroup?: boolean;
  /** The default is 1 MiB. */
  readonly stdoutBytesMax?: number;
  /** Connects an output to `/dev/null`. Use it if the program may leave a daemon behind that keeps the pipe open. */
  readonly discard?: 'stdout' | 'stderr';
}

/** A program exited with a code other than 0, or was killed. */
export class CommandError extends Error {
  readonly stderr: string;

  constructor(argv: readonly string[], stderr: string) {
    super(`Command failed: ${argv.join(' ')}\n${stderr}`);
    this.stderr = stderr;
  }
}

/** Resolves when the child has exited and its pipes are closed. Rejects with the system error if it did not start. */
export function waitForExit(child: ChildProcess): Promise<ExitStatus> {
  let stderr = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-STDERR_CHARS_MAX);
  });
  return new Promise((resolve, reject) => {
    child.on('error', reject).once('close', (exitCode) => resolve({ exitCode, stderr }));
  });
}

/**
 * Runs a program without a shell and returns its result, whatever the exit code.
 * @throws the system error (`code` is `ENOENT`, for example) if the program did not start, the reason of the signal, or
 * SwarmError `too_large` if standard output exceeds its limit.
 */
export async function run(
  program: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<RunResult> {
  const { cwd, env, uid, gid, input, timeoutMs, signal, discard } = options;
  const { killGroup = false, killSignal = 'SIGKILL', stdoutBytesMax = STDOUT_BYTES_MAX } = options;
  signal?.throwIfAborted();
  const pipeIf = (isPipe: boolean): 'pipe' | 'ignore' => (isPipe ? 'pipe' : 'ignore');
  const child = spawn(program, args, {
    ...defined({ cwd, env, uid, gid }),
    stdio: [pipeIf(input !== undefined), pipeIf(discard !== 'stdout'), pipeIf(discard !== 'stderr')],
    detached: killGroup,
    windowsHide: true,
  });
  const exited = waitForExit(child);
  const kill = (): void => killProcess(child, killGroup, killSignal);
  const timer = timeoutMs === undefined ? undefined : setTimeout(kill, timeoutMs);
  signal?.addEventListener('abort', kill, { once: true });
  const chunks: Buffer[] = [];
  let bytes = 0;
  child.stdout?.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > stdoutBytesMax) {
      kill();
    } else {
      chunks.push(chunk);
    }
  });
  // The program may exit before it has read its input.
  child.stdin?.on('error', () => undefined).end(input);
  try {
    const status = await exited;
    signal?.throwIfAborted();
    if (bytes > stdoutBytesMax) {
      throw new SwarmError('too_large', `the output of ${program} exceeds ${formatBytes(stdoutBytesMax)}`);
    }
    return { ...status, stdout: Buffer.concat(chunks) };
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', kill);
  }
}

function killProcess(child: ChildProcess, isGroup: boolean, signal: NodeJS.Signals): void {
  if (isGroup && child.pid !== undefined) {
    try {
      process.kill(-child.pid, signal);
    } catch {
      // The group has exited.
    }
  } else {
    child.kill(signal);
  }
  // A surviving grandchild would keep the pipes open.
  child.stdout?.destroy();
  child.stderr?.destroy();
}

/** Like {@link run}, but returns standard output as text. @throws CommandError unless the exit code is 0. */
export async function runChecked(
  program: string,
  args: readonly string[],
  options?: RunOptions,
): Promise<string> {
  const { exitCode, stdout, stderr } = await run(program, args, options);
  if (exitCode !== 0) {
    throw new CommandError([program, ...args], stderr);
  }
  return stdout.toString();
}

export interface SyncResult {
  readonly stdout: string;
  readonly stderr: string;
  /** Undefined if the exit code is 0. Otherwise a {@link CommandError}, or the system error of a failed start or a timeout. */
  readonly error: Error | undefined;
}

/** Runs a program and blocks the thread until it exits. Each output is limited to 1 MiB. */
export function runSync(program: string, args: readonly string[], options: CommandOptions = {}): SyncResult {
  const { timeoutMs: timeout, ...rest } = options;
  const { status, output, error } = spawnSync(program, args, {
    ...rest,
    timeout,
    encoding: 'utf8',
    killSignal: 'SIGKILL',
    maxBuffer: STDOUT_BYTES_MAX,
    windowsHide: true,
  });
  // Contrary to its type, `output` is null if the program did not start.
  const [, stdout, stderr] = (output as typeof output | null) ?? [];
  return {
    stdout: stdout ?? '',
    stderr: stderr ?? '',
    error: error ?? (status === 0 ? undefined : new CommandError([program, ...args], stderr ?? '')),
  };
}
