import { isDeepEqual } from '@skep/kernel';
import type { AuditRecord } from '@skep/model';

import { parseDetail } from './audit-detail-text.ts';
import { BY_LOG_POSITION, type DataMigration } from './migration.ts';

type Detail = Pick<AuditRecord, 'detail' | 'detailParts'>;

/**
 * Adds the codes to the audit details that 0.1.0 and 0.2.0 stored as English text, and that backups up to 0.4.0 omit. The
 * text stays, and the hash chain does not cover the codes.
 */
export const auditDetailCodes: DataMigration = {
  name: 'audit-detail-codes',
  passes: [
    {
      table: 'audit_entry',
      key: BY_LOG_POSITION,
      columns: ['detail'],
      filter: 'detail IS NOT NULL',
      page: 500,
      needsPurge: false,
      convert(row, { cipher }) {
        const coded = withCodes(cipher.decrypt(row, { isStrict: true }));
        return coded && cipher.encrypt({ ...row, ...coded });
      },
    },
  ],
  convertRecord: (record) => (record.type === 'audit' ? { ...record, ...withCodes(record) } : record),
};

/** Returns undefined if the detail has codes, or is only text. */
function withCodes({ detail = '', detailParts }: Detail): Detail | undefined {
  if (detailParts !== undefined || detail === '') {
    return undefined;
  }
  const parts = parseDetail(detail);
  return isDeepEqual(parts, [{ code: 'text', params: { what: detail } }])
    ? undefined
    : { detail, detailParts: parts };
}
