import { Module } from '@nestjs/common';

import { AgentsModule } from '../../agents/agents.module.ts';
import { BuildsController } from './builds.controller.ts';

@Module({ imports: [AgentsModule], controllers: [BuildsController] })
export class BuildsModule {}
