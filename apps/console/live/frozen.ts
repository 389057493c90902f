import { frozenNode, type ServiceSummary } from '@skep/reasons';

import type { NodeRow } from './rows.ts';
import { isLost, type Connection } from './stream-client.ts';

/** The stream delivers the stored state, which is not updated without a quorum or without the manager. */
export function toFrozenNode(node: NodeRow, connection: Connection): NodeRow {
  const { frozenSinceMs, asOfMs, managers, welcome } = connection;
  return isLost(connection)
    ? frozenNode(node, frozenSinceMs ?? asOfMs, node.id === welcome?.node.id ? false : undefined)
    : frozenNode(node, frozenSinceMs ?? asOfMs, managers.find(({ id }) => id === node.id)?.reachable);
}

/** Keeps the last known counts and failures of a service, but shows no slot as healthy. */
export function toFrozenSummary(summary: ServiceSummary): ServiceSummary {
  return { ...summary, bar: summary.bar.map((family) => (family === 'ok' ? 'off' : family)) };
}
