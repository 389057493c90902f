export { auditForwarderLoop, type AuditForwarderLoop, type ForwardedEntry } from './audit-forwarder.ts';
export { sendAuditEntries } from './send-entries.ts';
