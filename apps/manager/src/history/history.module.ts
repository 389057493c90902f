import { Module } from '@nestjs/common';

import { HistoryReader } from './history-reader.ts';
import { HistorySaver } from './history-saver.ts';
import { HistoryController } from './history.controller.ts';
import { UsageHours } from './usage-hours.ts';

@Module({
  controllers: [HistoryController],
  providers: [HistoryReader, HistorySaver, UsageHours],
  exports: [HistoryReader, HistorySaver, UsageHours],
})
export class HistoryModule {}
