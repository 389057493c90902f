import { Module } from '@nestjs/common';

import { AgentsModule } from '../../agents/agents.module.ts';
import { WebSocketModule } from '../../ws/ws.module.ts';
import { ExplainController } from './explain.controller.ts';
import { TaskFilesController } from './task-files.controller.ts';
import { TasksController } from './tasks.controller.ts';

@Module({
  imports: [AgentsModule, WebSocketModule],
  controllers: [TasksController, TaskFilesController, ExplainController],
})
export class TasksModule {}
