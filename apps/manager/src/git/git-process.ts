import { spawn } from 'node:child_process';

import { SwarmError, formatBytes } from '@skep/kernel';

/** Largest file that git may write: a pack with what was asked for. */
const FILE_BYTES_MAX = 256 * 1024 * 1024;
const SAID_BYTES_MAX = 8192;

export interface GitCall {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly input?: string;
  readonly outputBytesMax: number;
  /** Ends git, with all that it started. */
  readonly signal: AbortSignal;
}

export interface GitOutcome {
  readonly isOk: boolean;
  readonly output: Buffer;
  readonly said: string;
}

/**
 * Runs git with no more than the environment it is given; it ends with this process.
 * @throws SwarmError `failed_precondition` without git, `too_large`, and the reason of the signal.
 */
export function runGit({ args, env, input = '', outputBytesMax, signal }: GitCall): Promise<GitOutcome> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const limits = ['--pdeathsig', 'KILL', '--', 'prlimit', `--fsize=${String(FILE_BYTES_MAX)}`, '--core=0'];
    const child = spawn('setpriv', [...limits, '--', 'git', ...args], {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { PATH: process.env['PATH'] ?? '/usr/bin:/bin', ...env },
      // Helpers for HTTP and SSH are its children: they end together.
      detached: true,
    });
    let failure: Error | undefined;
    const end = (reason: Error): void => {
      failure ??= reason;
      if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) {
        process.kill(-child.pid, 'SIGKILL');
      }
    };
    const onAbort = (): void => {
      end(signal.reason as Error);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    const chunks: Buffer[] = [];
    let bytes = 0;
    let said = '';
    child.stdout.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > outputBytesMax) {
        end(
          new SwarmError(
            'too_large',
            `the file list of the repository exceeds ${formatBytes(outputBytesMax)}; mount fewer files, or use a smaller repository`,
          ),
        );
      } else {
        chunks.push(chunk);
      }
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      said = `${said}${text}`.slice(-SAID_BYTES_MAX);
    });
    // It may end before it has read everything.
    child.stdin.on('error', () => undefined);
    child.stdin.end(input);
    child.once('error', end);
    child.once('close', (code) => {
      signal.removeEventListener('abort', onAbort);
      if (failure !== undefined) {
        reject(failure);
      } else {
        resolve({ isOk: code === 0, output: Buffer.concat(chunks), said });
      }
    });
  });
}
