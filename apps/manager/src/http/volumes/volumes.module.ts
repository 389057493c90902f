import { Module } from '@nestjs/common';

import { AgentsModule } from '../../agents/agents.module.ts';
import { PlacementsController } from './placements.controller.ts';
import { RestoresController } from './restores.controller.ts';
import { SetsController } from './sets.controller.ts';
import { TransfersController } from './transfers.controller.ts';

@Module({
  imports: [AgentsModule],
  controllers: [PlacementsController, TransfersController, RestoresController, SetsController],
})
export class VolumesModule {}
