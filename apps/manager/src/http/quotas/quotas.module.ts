import { Module } from '@nestjs/common';

import { PlanningModule } from '../../planning/planning.module.ts';
import { QuotasController } from './quotas.controller.ts';
import { TagPins } from './tag-pins.ts';

@Module({ imports: [PlanningModule], controllers: [QuotasController], providers: [TagPins] })
export class QuotasModule {}
