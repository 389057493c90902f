import { Module } from '@nestjs/common';

import { PlacementsController } from './placements.controller.ts';
import { RestoresController } from './restores.controller.ts';
import { TransfersController } from './transfers.controller.ts';

@Module({ controllers: [PlacementsController, TransfersController, RestoresController] })
export class VolumesModule {}
