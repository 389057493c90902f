import { Module } from '@nestjs/common';

import { HealthModule } from '../../health/health.module.ts';
import { CaController } from './ca.controller.ts';
import { ClusterController } from './cluster.controller.ts';
import { takeoverProvider } from './takeover.ts';

@Module({
  imports: [HealthModule],
  controllers: [ClusterController, CaController],
  providers: [takeoverProvider],
})
export class ClusterModule {}
