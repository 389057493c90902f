import { Module } from '@nestjs/common';

import { AuditTable } from './audit-table.ts';
import { HistoryReader } from './history-reader.ts';
import { HistorySaver } from './history-saver.ts';
import { HistoryController } from './history.controller.ts';
import { UsageHours } from './usage-hours.ts';

@Module({
  controllers: [HistoryController],
  providers: [AuditTable, HistoryReader, HistorySaver, UsageHours],
  exports: [AuditTable, HistoryReader, HistorySaver, UsageHours],
})
export class HistoryModule {}
