import { Module } from '@nestjs/common';

import { NodesController } from './nodes.controller.ts';

@Module({ controllers: [NodesController] })
export class NodesModule {}
