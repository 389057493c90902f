import { Module } from '@nestjs/common';

import { HistoryModule } from '../../history/history.module.ts';
import { BackupHost } from './backup-host.ts';
import { BackupScheduleController } from './backup-schedule.controller.ts';
import { BackupsController } from './backups.controller.ts';
import { RecoveryController } from './recovery.controller.ts';

@Module({
  imports: [HistoryModule],
  controllers: [BackupScheduleController, BackupsController, RecoveryController],
  providers: [BackupHost],
})
export class BackupsModule {}
