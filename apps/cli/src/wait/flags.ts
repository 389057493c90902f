import { isSwarmError } from '@skep/kernel';
import { pausedBy, portConflictReasons, explainReason } from '@skep/reasons';

import type { Connection } from '../connection/connection.ts';
import { parseMilliseconds } from '../flags/parse.ts';
import { terminalReader } from '../terminal/locale.ts';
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
    const nodes = publishing.length === 0 ? [] : (await client.call('listNodes', {})).items;
    const reader = terminalReader(Date.now());
    for (const { id, spec } of nodes.some(({ status }) => status.conditions !== undefined)
      ? publishing
      : []) {
      const service = await client.call('getService', { params: { service: id } });
      const texts = portConflictReasons(service, nodes).map((finding) => explainReason(finding, reader));
      noteWarnings(texts.map(({ headline, next }) => `service ${spec.name}: ${headline} ${next}`));
    }
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
  }
}
