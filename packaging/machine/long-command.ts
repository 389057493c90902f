import { spawn } from 'node:child_process';

import { SwarmError, defined } from '@skep/kernel';

/** Enough output to explain a failure. */
const OUTPUT_TAIL_BYTES = 4000;
const GRACE_MS = 10_000;

export interface LongCommand {
  readonly argv: readonly string[];
  /** Stops the program with SIGTERM, then SIGKILL after a grace period. */
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  readonly input?: string;
  /** Receives the output as it arrives. Without it, nothing is shown. */
  readonly onOutput?: (chunk: Buffer) => void;
}

/**
 * Runs a long-running program, and stops it on timeout or cancellation. The kernel kills it if this process dies.
 * @throws SwarmError `internal` with the end of the output, `deadline_exceeded`, or `cancelled`.
 */
export function runLong(command: LongCommand): Promise<void> {
  const [program = ''] = command.argv;
  const { signal } = command;
  return new Promise((resolve, reject) => {
    if (signal.aborted) {
      reject(new SwarmError('cancelled', 'interrupted'));
      return;
    }
    // Use a separate process group, so that Ctrl-C reaches only this process and the shutdown is orderly.
    const child = spawn(
      'setpriv',
      ['--pdeathsig', 'KILL', ...command.argv],
      defined({
        detached: true,
        stdio: ['pipe', 'pipe', 'pipe'],
        env: command.env,
        cwd: command.cwd,
      }),
    );
    let outputTail = '';
    let hasTimedOut = false;
    let killTimer: NodeJS.Timeout | undefined;
    const terminate = (): void => {
      child.kill('SIGTERM');
      killTimer = setTimeout(() => child.kill('SIGKILL'), GRACE_MS);
    };
    const timer = setTimeout(() => {
      hasTimedOut = true;
      terminate();
    }, command.timeoutMs);
    signal.addEventListener('abort', terminate, { once: true });
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        outputTail = (outputTail + chunk.toString()).slice(-OUTPUT_TAIL_BYTES);
        command.onOutput?.(chunk);
      });
    }
    child.stdin.on('error', () => undefined);
    child.stdin.end(command.input ?? '');
    child.on('error', (cause) => {
      reject(new SwarmError('failed_precondition', `cannot run ${program}: ${cause.message}`, { cause }));
    });
    child.on('close', (code) => {
      clearTimeout(timer);
      clearTimeout(killTimer);
      signal.removeEventListener('abort', terminate);
      if (signal.aborted) {
        reject(new SwarmError('cancelled', 'interrupted'));
      } else if (hasTimedOut) {
        const minutes = String(Math.round(command.timeoutMs / 60_000));
        reject(new SwarmError('deadline_exceeded', `${program} timed out after ${minutes} minutes`));
      } else if (code === 0) {
        resolve();
      } else {
        reject(new SwarmError('internal', `${program} failed (${String(code)}):\n${outputTail.trim()}`));
      }
    });
  });
}
