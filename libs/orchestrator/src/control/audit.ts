import type { ReadTx } from '@skep/store';

import { managersWithout } from '../nodes/manager-level.ts';

/** Whether all managers keep the hash chain, and accept the credential in a forwarded request. */
export const canExtendAudit = (tx: ReadTx): boolean => managersWithout(tx, 'auditLog').length === 0;
