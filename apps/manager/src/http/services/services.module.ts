import { Module } from '@nestjs/common';

import { AgentsModule } from '../../agents/agents.module.ts';
import { HistoryModule } from '../../history/history.module.ts';
import { PlanningModule } from '../../planning/planning.module.ts';
import { NewerImages } from './newer-images.ts';
import { PastImages } from './past-images.ts';
import { ServiceTexts } from './service-texts.ts';
import { ServicesController } from './services.controller.ts';
import { ServicesService } from './services.service.ts';

@Module({
  imports: [AgentsModule, HistoryModule, PlanningModule],
  controllers: [ServicesController],
  providers: [NewerImages, PastImages, ServiceTexts, ServicesService],
})
export class ServicesModule {}
