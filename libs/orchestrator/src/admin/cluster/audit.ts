import { SwarmError, defined } from '@skep/kernel';
import {
  AUDIT_DESTINATIONS_MAX,
  expiredBeforeMsOf,
  type AuditDestination,
  type AuditSettings,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { changedFromOf } from '../../core/commands/env.ts';
import { requireCluster } from '../../core/commands/resolve.ts';

export const auditDestinationsOf = (tx: ReadTx): readonly AuditDestination[] =>
  tx.cluster()?.audit?.destinations ?? [];

/** @throws SwarmError `not_found`. */
export function requireAuditDestination(tx: ReadTx, name: string): AuditDestination {
  const destination = auditDestinationsOf(tx).find((each) => each.name === name);
  if (destination === undefined) {
    throw new SwarmError(
      'not_found',
      `audit destination ${name} not found; list destinations with "swarm audit forward ls"`,
    );
  }
  return destination;
}

/** Without `retentionDays`, entries are kept forever. */
export function setAuditRetention(tx: WriteTx, retentionDays: number | undefined): void {
  const { audit } = requireCluster(tx);
  const expiredBeforeMs = expiredBeforeMsOf(audit, tx.nowMs);
  store(tx, defined({ destinations: audit?.destinations, retentionDays, expiredBeforeMs }));
}

/** A destination that replaces one of the same name continues from its position. */
export function setAuditDestination(tx: WriteTx, wanted: AuditDestination): AuditDestination {
  const all = auditDestinationsOf(tx);
  const previous = all.find(({ name }) => name === wanted.name);
  if (previous === undefined && all.length >= AUDIT_DESTINATIONS_MAX) {
    throw new SwarmError(
      'failed_precondition',
      `a cluster can have at most ${String(AUDIT_DESTINATIONS_MAX)} audit destinations; remove one with "swarm audit forward rm"`,
    );
  }
  const destination = previous === undefined ? wanted : { ...wanted, id: previous.id, start: previous.start };
  store(tx, {
    ...requireCluster(tx).audit,
    destinations: [...all.filter((each) => each !== previous), destination],
  });
  return destination;
}

/** The forwarder removes the cursor. @throws SwarmError `not_found`. */
export function removeAuditDestination(tx: WriteTx, name: string): AuditDestination {
  const removed = requireAuditDestination(tx, name);
  store(tx, {
    ...requireCluster(tx).audit,
    destinations: auditDestinationsOf(tx).filter((each) => each !== removed),
  });
  return removed;
}

function store(tx: WriteTx, audit: AuditSettings): void {
  const cluster = requireCluster(tx);
  tx.update('cluster', { ...cluster, audit, changedFrom: changedFromOf(cluster) });
}
