import { Module } from '@nestjs/common';

import { AutoscalersController } from './autoscalers.controller.ts';
import { AutoscalersService } from './autoscalers.service.ts';

/** Runs the autoscaler and serves its status. */
@Module({
  controllers: [AutoscalersController],
  providers: [AutoscalersService],
  exports: [AutoscalersService],
})
export class AutoscaleModule {}
