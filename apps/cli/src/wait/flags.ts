import { Option, type Command } from 'commander';

import { parseDurationMs } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { converge } from './converge.ts';
import type { Asked } from './judge.ts';
import { warnOfPortConflicts } from './port-conflicts.ts';

/** Flags of every command that waits for what it asked for. */
export interface WaitFlags {
  readonly detach?: boolean;
  readonly quiet?: boolean;
  readonly timeout?: string;
}

export function addWaitFlags(command: Command, until: string): Command {
  return (
    command
      .option('-d, --detach', `do not wait ${until}`)
      // For those who write out what it does anyway.
      .addOption(new Option('--wait').conflicts('detach').hideHelp())
      .option('--timeout <duration>', 'maximum time to wait (default: no limit while there is progress)')
      .option('-q, --quiet', 'suppress progress output')
  );
}

/** `--timeout` in milliseconds. The parser has checked it. */
export function timeoutMs({ timeout }: WaitFlags): number | undefined {
  const parsed = timeout === undefined ? undefined : parseDurationMs(timeout);
  return parsed?.ok === true ? parsed.value : undefined;
}

/** Waits for the services of a change, unless the flags say not to. */
export async function afterChange(
  connection: Connection,
  services: readonly Asked[],
  flags: WaitFlags,
): Promise<void> {
  if (flags.detach !== true) {
    await converge(connection, services, { isQuiet: flags.quiet === true, limitMs: timeoutMs(flags) });
    await warnOfPortConflicts(connection, services);
  }
}
