import { Module } from '@nestjs/common';

import { QuotasController } from './quotas.controller.ts';

@Module({ controllers: [QuotasController] })
export class QuotasModule {}
