import { supports, type AuditHead, type AuditLink, type HistoryRecord, type Node } from '@skep/model';
import { linkAfter } from '@skep/model/audit-chain';

/** The part of the state that holds the hash chain. It is not in the digest, because older managers lack it. */
interface ChainState {
  auditHead: AuditHead | undefined;
}

/** Appends an audit record to the chain. Returns undefined for other records, and while no chain is started. */
export function linkRecord(
  state: ChainState,
  record: HistoryRecord,
  logIndex: number,
): AuditLink | undefined {
  if (record.type !== 'audit' || (state.auditHead === undefined && record.startsChain !== true)) {
    return undefined;
  }
  const link = linkAfter(record.startsChain === true ? undefined : state.auditHead, record);
  state.auditHead = { number: link.number, hash: link.hash, atMs: record.atMs, logIndex };
  return link;
}

/**
 * Whether a change of this node ends the chain. An older manager drops the head from its snapshots, so all managers
 * drop it, and the leader starts a new chain after the upgrade. A joining manager has neither a level nor a URL.
 */
export function endsChain(node: Pick<Node, 'manager'> | undefined): boolean {
  const manager = node?.manager;
  return (manager?.level ?? manager?.apiUrl) !== undefined && !supports({ manager }, 'auditLog');
}
