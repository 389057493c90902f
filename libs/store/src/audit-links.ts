import type { AuditHead, AuditLink, HistoryRecord } from '@skep/model';
import { linkAfter } from '@skep/model/audit-chain';

/** The part of the state that holds the hash chain. */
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
