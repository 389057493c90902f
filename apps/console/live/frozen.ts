import { frozenNode, type ServiceSummary } from '@skep/reasons';

import type { NodeRow } from './rows.ts';
import type { Connection } from './stream-client.ts';

/** The stream delivers the stored state, which no leader updates without a quorum. */
export function toFrozenNode(node: NodeRow, { frozenSinceMs, managers }: Connection): NodeRow {
  return frozenSinceMs === undefined
    ? node
    : frozenNode(node, frozenSinceMs, managers.find(({ id }) => id === node.id)?.reachable);
}

/** Keeps the last known counts and failures of a service, but shows no slot as healthy. */
export function toFrozenSummary(summary: ServiceSummary): ServiceSummary {
  return { ...summary, bar: summary.bar.map((family) => (family === 'ok' ? 'off' : family)) };
}
