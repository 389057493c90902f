import { Module } from '@nestjs/common';

import { AgentsModule } from '../../agents/agents.module.ts';
import { HistoryModule } from '../../history/history.module.ts';
import { PlanningModule } from '../../planning/planning.module.ts';
import { ImageUpdater } from './image-updater.ts';
import { SchedulesController } from './schedules.controller.ts';
import { ServiceComposeService } from './service-compose.service.ts';
import { ServiceViewCache } from './service-views.ts';
import { ServicesController } from './services.controller.ts';
import { ServicesService } from './services.service.ts';
import { WakeController } from './sleep.controller.ts';
import { StagedUpdatesController } from './staged-updates.controller.ts';

@Module({
  imports: [AgentsModule, HistoryModule, PlanningModule],
  controllers: [SchedulesController, ServicesController, StagedUpdatesController, WakeController],
  providers: [ImageUpdater, ServiceComposeService, ServiceViewCache, ServicesService],
  exports: [ServiceViewCache],
})
export class ServicesModule {}
