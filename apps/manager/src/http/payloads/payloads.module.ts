import { Module } from '@nestjs/common';

import { PlanningModule } from '../../planning/planning.module.ts';
import { ComparisonsService } from './comparisons.service.ts';
import { PayloadsController } from './payloads.controller.ts';
import { PayloadsService } from './payloads.service.ts';

@Module({
  imports: [PlanningModule],
  controllers: [PayloadsController],
  providers: [ComparisonsService, PayloadsService],
})
export class PayloadsModule {}
