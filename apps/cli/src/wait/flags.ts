import { isSwarmError } from '@skep/kernel';
import { pausedBy } from '@skep/reasons';

import type { Connection } from '../connection/connection.ts';
import { readFindings } from '../connection/findings.ts';
import { parseMilliseconds } from '../flags/parse.ts';
import { noteWarnings } from '../terminal/output.ts';
import { converge } from './converge.ts';
import type { ServiceTarget } from './convergence.ts';
import { waitForDeployments, watchFailure } from './deployment.ts';
import { noteDomains } from './domain-notes.ts';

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

/** Waits for the changed services to converge and for the results of their deployments, unless `--detach` is set. */
export async function waitForConvergence(
  connection: Connection,
  services: readonly ServiceTarget[],
  flags: WaitFlags,
): Promise<void> {
  if (flags.detach !== true) {
    const options = { isQuiet: flags.quiet === true, limitMs: timeoutMs(flags) };
    // A deployment gets no result while a user holds one of its services.
    const isHeld = services.some((service) => (service.stopped ?? pausedBy(service)) !== undefined);
    const ids = [...new Set(services.flatMap(({ deploymentId }) => deploymentId ?? []))];
    if (isHeld || ids.length === 0) {
      await converge(connection, services, options);
    } else {
      const progress = converge(connection, services, {
        ...options,
        hasFailed: watchFailure(connection, ids),
      });
      await waitForDeployments(connection, ids, progress, options);
    }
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
