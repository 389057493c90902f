import { spawn, type StdioOptions } from 'node:child_process';

import { SwarmError, defined } from '@skep/kernel';

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CommandOptions {
  readonly input?: string;
  readonly timeoutMs?: number;
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
}

/** Limit on captured output, for both streams together. */
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;

/** Runs a command to completion. A non-zero exit code is not an error. */
export function run(argv: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  const [program = '', ...args] = argv;
  return new Promise((resolve, reject) => {
    const child = spawn(
      program,
      args,
      defined({
        stdio: ['pipe', 'pipe', 'pipe'],
        env: options.env,
        cwd: options.cwd,
        ...(options.timeoutMs === undefined
          ? {}
          : { timeout: options.timeoutMs, killSignal: 'SIGKILL' as const }),
      }),
    );
    const chunks: Record<'stdout' | 'stderr', Buffer[]> = { stdout: [], stderr: [] };
    let size = 0;
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].on('data', (chunk: Buffer) => {
        size += chunk.length;
        if (size <= OUTPUT_BYTES_MAX) {
          chunks[stream].push(chunk);
        }
      });
    }
    child.on('error', (error) => {
      reject(
        new SwarmError('failed_precondition', `cannot run ${program}: ${error.message}`, { cause: error }),
      );
    });
    child.on('close', (code, signal) => {
      if (child.killed && signal !== null) {
        chunks.stderr.push(Buffer.from(`${program} timed out after ${String(options.timeoutMs)} ms\n`));
      }
      resolve({
        exitCode: code ?? (signal === null ? 1 : 128),
        stdout: Buffer.concat(chunks.stdout).toString(),
        stderr: Buffer.concat(chunks.stderr).toString(),
      });
    });
    child.stdin.on('error', () => undefined);
    child.stdin.end(options.input ?? '');
  });
}

/**
 * Runs a command and returns its stdout.
 * @throws SwarmError `internal` with the command's output if it fails.
 */
export async function must(argv: readonly string[], options: CommandOptions = {}): Promise<string> {
  const result = await run(argv, options);
  if (result.exitCode !== 0) {
    const output = `${result.stderr.trim()}\n${result.stdout.trim()}`.trim();
    throw new SwarmError('internal', `${argv.join(' ')} failed (${String(result.exitCode)}): ${output}`);
  }
  return result.stdout;
}

/** Runs a command with inherited stdio and returns its exit code. */
export function passThrough(argv: readonly string[]): Promise<number> {
  const [program = '', ...args] = argv;
  const stdio: StdioOptions = 'inherit';
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio });
    child.on('error', reject);
    child.on('close', (code, signal) => resolve(code ?? (signal === null ? 1 : 128)));
  });
}
