import { Module } from '@nestjs/common';

import { AgentsModule } from '../../agents/agents.module.ts';
import { PlanningModule } from '../../planning/planning.module.ts';
import { ContainersController } from './containers.controller.ts';
import { ImageTagsController } from './image-tags.controller.ts';
import { ImagesController } from './images.controller.ts';
import { PruneController } from './prune.controller.ts';
import { VolumeImportsController } from './volume-imports.controller.ts';
import { VolumesController } from './volumes.controller.ts';

@Module({
  imports: [AgentsModule, PlanningModule],
  controllers: [
    ContainersController,
    ImageTagsController,
    ImagesController,
    PruneController,
    VolumeImportsController,
    VolumesController,
  ],
})
export class HostsModule {}
