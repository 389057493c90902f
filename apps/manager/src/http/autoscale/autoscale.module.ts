import { Module } from '@nestjs/common';

import { HealthModule } from '../../health/health.module.ts';
import { AutoscalersController } from './autoscalers.controller.ts';
import { AutoscalersService } from './autoscalers.service.ts';

/** Runs the autoscaler and serves its status. */
@Module({
  imports: [HealthModule],
  controllers: [AutoscalersController],
  providers: [AutoscalersService],
})
export class AutoscaleModule {}
