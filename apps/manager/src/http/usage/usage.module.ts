import { Module } from '@nestjs/common';

import { HistoryModule } from '../../history/history.module.ts';
import { UsageAnnotations } from './usage-annotations.ts';
import { UsageHistoryService } from './usage-history.service.ts';
import { UsageController } from './usage.controller.ts';
import { usageProvider } from './usage.provider.ts';

@Module({
  imports: [HistoryModule],
  controllers: [UsageController],
  providers: [UsageAnnotations, UsageHistoryService, usageProvider],
})
export class UsageModule {}
