import { isSwarmError } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { readFindings } from '../connection/findings.ts';
import { parseMilliseconds } from '../flags/parse.ts';
import { noteWarnings } from '../terminal/output.ts';
import { noteDomains } from './domain-notes.ts';
import { followChanges } from './follow.ts';
import type { ServiceTarget } from './verdict.ts';

/** The flags of every command that waits for its result. */
export interface WaitFlags {
  readonly detach?: boolean;
  readonly quiet?: boolean;
  readonly timeout?: string;
}

/** Returns `--timeout` in milliseconds. The option parser has validated it. */
export function timeoutMs({ timeout }: WaitFlags): number | undefined {
  return parseMilliseconds('--timeout', timeout);
}

/** Waits for the results of the changes to these services, unless `--detach` is set. */
export async function waitForConvergence(
  connection: Connection,
  services: readonly ServiceTarget[],
  flags: WaitFlags,
): Promise<void> {
  if (flags.detach !== true) {
    await followChanges(connection, services, { isQuiet: flags.quiet === true, limitMs: timeoutMs(flags) });
    await warnOnPortConflicts(connection, services);
    await noteDomains(connection, services, flags.quiet === true);
  }
}

/** Warns about nodes that cannot serve a published port of these services. A failed request does not fail the deploy. */
async function warnOnPortConflicts(
  { client }: Connection,
  services: readonly ServiceTarget[],
): Promise<void> {
  const publishing = services.filter(({ spec }) => (spec.endpoint?.ports ?? []).length > 0);
  try {
    const all = publishing.length === 0 ? undefined : await readFindings(client, { kind: ['node'] });
    for (const { id, spec } of all?.items.some(isPortConflict) === true ? publishing : []) {
      const { items } = await readFindings(client, { subject: [id] });
      const conflicts = items.filter(isPortConflict);
      noteWarnings(conflicts.map(({ headline, next }) => `service ${spec.name}: ${headline} ${next}`));
    }
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
  }
}

const isPortConflict = ({ code }: { readonly code: string }): boolean => code.startsWith('node.port');
