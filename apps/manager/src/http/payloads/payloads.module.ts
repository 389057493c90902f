import { Module } from '@nestjs/common';

import { ComparisonsService } from './comparisons.service.ts';
import { PayloadsController } from './payloads.controller.ts';
import { PayloadsService } from './payloads.service.ts';

@Module({
  controllers: [PayloadsController],
  providers: [ComparisonsService, PayloadsService],
})
export class PayloadsModule {}
