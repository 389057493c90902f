import { Global, Module } from '@nestjs/common';

import { AuditLog } from './audit-log.ts';
import { FailureAudit } from './failure-audit.ts';
import { Writer } from './writer.ts';

/** Global, because nearly every feature writes. */
@Global()
@Module({ providers: [AuditLog, FailureAudit, Writer], exports: [AuditLog, FailureAudit, Writer] })
export class AuditModule {}
