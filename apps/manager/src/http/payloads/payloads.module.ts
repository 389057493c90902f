import { Module } from '@nestjs/common';

import { ComparisonsService } from './comparisons.service.ts';
import { PayloadsController } from './payloads.controller.ts';
import { PayloadsService } from './payloads.service.ts';
import { RotationsService } from './rotations.service.ts';

@Module({
  controllers: [PayloadsController],
  providers: [ComparisonsService, PayloadsService, RotationsService],
})
export class PayloadsModule {}
