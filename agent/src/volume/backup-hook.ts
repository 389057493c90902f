import { DELAY_MAX_MS } from '@skep/io/timers';
import { SwarmError, errorMessage, formatDurationMs } from '@skep/kernel';

import type { EngineApi } from '../engine/api/engine-api.ts';
import { unlessAborted } from '../engine/volume/local/volume-gate.ts';
import { lastLines } from '../process/last-lines.ts';

/** A child of the killed command can keep its output open, so the wait has its own limit. */
const KILL_MS = 1_000;
const TIMER_MS_MAX = DELAY_MAX_MS - KILL_MS;
const COMMAND_CHARS_MAX = 200;

/** Runs a backup hook in a container. @throws SwarmError with the container, command, exit code and last output. */
export async function runBackupHook(
  engine: {
    readonly execs: Pick<EngineApi['execs'], 'run'>;
    readonly containers: Pick<EngineApi['containers'], 'inspect'>;
  },
  hook: { readonly container: string; readonly command: readonly string[]; readonly timeoutMs: number },
): Promise<void> {
  const { container, command } = hook;
  const timeoutMs = Math.min(hook.timeoutMs, TIMER_MS_MAX);
  const { name } = await engine.containers.inspect(container).catch(() => ({ name: container }));
  const failure = (problem: string, output: string): SwarmError => {
    const subject = `backup hook "${command.join(' ').slice(0, COMMAND_CHARS_MAX)}" in container ${name}`;
    const last = lastLines(output).join('; ');
    return new SwarmError('failed_precondition', `${subject} ${problem}${last === '' ? '' : `: ${last}`}`, {
      details: { reason: 'hook_failed' },
    });
  };
  const timedOut = `timed out after ${formatDurationMs(timeoutMs)} (skep.backup.timeout)`;
  const deadline = AbortSignal.timeout(timeoutMs + KILL_MS);
  const run = engine.execs.run(container, { cmd: command }, { timeoutMs, keepsLast: true });
  const { exitCode, output, isTimedOut } = await unlessAborted(run, deadline).catch((error: unknown) => {
    throw deadline.aborted ? failure(timedOut, '') : failure('could not be started', errorMessage(error));
  });
  if (isTimedOut || exitCode !== 0) {
    throw failure(isTimedOut ? timedOut : `exited with code ${String(exitCode)}`, output.toString());
  }
}
