import { isSwarmError } from '@skep/kernel';
import { portConflictFindings, explainFinding } from '@skep/reasons';

import type { Connection } from '../connection/connection.ts';
import { noteWarnings } from '../output.ts';
import { terminalReader } from '../terminal-reader.ts';
import type { ServiceTarget } from './judge.ts';

/** Warns about nodes that cannot serve a published port of these services. A failed request does not fail the deploy. */
export async function warnOnPortConflicts(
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
      const texts = portConflictFindings(service, nodes).map((finding) => explainFinding(finding, reader));
      noteWarnings(texts.map(({ headline, next }) => `service ${spec.name}: ${headline} ${next}`));
    }
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
  }
}
