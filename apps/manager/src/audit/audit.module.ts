import { Global, Module } from '@nestjs/common';

import { AuditNotes } from './audit-notes.ts';
import { FailureAudit } from './failure-audit.ts';
import { Writer } from './writer.ts';

/** Global, because nearly every feature writes. */
@Global()
@Module({ providers: [AuditNotes, FailureAudit, Writer], exports: [AuditNotes, FailureAudit, Writer] })
export class AuditModule {}
