export { coded, detailFields, partsOf, type AuditDetail, type Change } from './audit-detail.ts';
export { fieldChanges, summarize } from './diff.ts';
export { changeEvent, recordRevision, type ServiceChange } from './service-change.ts';
