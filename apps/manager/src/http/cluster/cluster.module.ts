import { Module } from '@nestjs/common';

import { HealthModule } from '../../health/health.module.ts';
import { ClusterController } from './cluster.controller.ts';

@Module({ imports: [HealthModule], controllers: [ClusterController] })
export class ClusterModule {}
