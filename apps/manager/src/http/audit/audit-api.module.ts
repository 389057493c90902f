import { Module } from '@nestjs/common';

import { HealthModule } from '../../health/health.module.ts';
import { HistoryModule } from '../../history/history.module.ts';
import { AuditDuties } from './audit-duties.service.ts';
import { AuditSettingsController } from './audit-settings.controller.ts';
import { AuditVerificationController } from './audit-verification.controller.ts';

@Module({
  imports: [HealthModule, HistoryModule],
  controllers: [AuditSettingsController, AuditVerificationController],
  providers: [AuditDuties],
})
export class AuditApiModule {}
