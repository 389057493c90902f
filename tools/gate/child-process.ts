import { spawn } from 'node:child_process';
import { appendFileSync, closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';

import { CpuMeter } from './cpu-usage.ts';

export interface ChildOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** Receives standard output and standard error. */
  readonly logFile: string;
  /** Also copies the output to this process's standard output. */
  readonly isVerbose: boolean;
  /** The nice value of the child's session. */
  readonly nice: number;
  /** The name of the cgroup that measures the child and its daemons. The caller removes it. */
  readonly cgroup: string;
  /** Stops the child and its process group. */
  readonly signal: AbortSignal;
}

export interface ChildResult {
  /** The exit status, unless it is 0. */
  readonly error: string | undefined;
  /** The end of the log. */
  readonly output: string;
  /** Undefined where it cannot be measured. */
  readonly cpuSeconds: number | undefined;
}

const OUTPUT_TAIL_CHARS = 20_000;
const STOP_GRACE_MS = 10_000;

/** Runs a command in a new process group. */
export async function runChild(argv: readonly string[], options: ChildOptions): Promise<ChildResult> {
  const meter = CpuMeter.create(options.cgroup);
  const error = await spawnAndWait(meter?.wrap(argv) ?? argv, options);
  return {
    error,
    output: readFileSync(options.logFile, 'utf8').slice(-OUTPUT_TAIL_CHARS),
    cpuSeconds: meter?.seconds(),
  };
}

function spawnAndWait(
  [program = '', ...args]: readonly string[],
  options: ChildOptions,
): Promise<string | undefined> {
  const { cwd, env, logFile, isVerbose, nice, signal } = options;
  const log = openSync(logFile, 'a');
  const output = isVerbose ? 'pipe' : log;
  const child = spawn(program, args, { cwd, env, detached: true, stdio: ['ignore', output, output] });
  closeSync(log);
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (chunk: Buffer) => {
      appendFileSync(logFile, chunk);
      process.stdout.write(chunk);
    });
  }
  const { pid } = child;
  if (pid !== undefined && nice !== 0) {
    setSessionNice(pid, nice);
  }
  let killTimer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    if (pid !== undefined) {
      signalIfAlive(-pid, 'SIGINT');
      killTimer = setTimeout(() => signalIfAlive(-pid, 'SIGKILL'), STOP_GRACE_MS);
    }
  };
  signal.addEventListener('abort', stop, { once: true });
  return new Promise<string | undefined>((resolve) => {
    child.once('error', ({ message }) => resolve(message));
    child.once('exit', (code, signalName) => {
      resolve(code === 0 ? undefined : code === null ? `killed by ${signalName ?? ''}` : `exit code ${code}`);
    });
  }).finally(() => {
    signal.removeEventListener('abort', stop);
    clearTimeout(killTimer);
  });
}

/** With autogroups, Linux shares the CPU between sessions, however many processes each has. See sched(7). */
function setSessionNice(pid: number, nice: number): void {
  try {
    // For kernels without autogroups. There each process gets a full share, so none needs a larger one.
    setPriority(pid, Math.max(0, nice));
    writeFileSync(`/proc/${pid}/autogroup`, String(nice));
  } catch {
    // The process has exited, the kernel has no autogroups, or a negative value needs root.
  }
}

function signalIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}
