import { Module } from '@nestjs/common';

import { AuthModule } from '../../auth/auth.module.ts';
import { HealthModule } from '../../health/health.module.ts';
import { WebSocketModule } from '../../ws/ws.module.ts';
import { FindingsController } from './findings.controller.ts';
import { MetricsService } from './metrics.service.ts';
import { SystemController } from './system.controller.ts';
import { UsageMetricsService } from './usage-metrics.service.ts';

@Module({
  imports: [AuthModule, HealthModule, WebSocketModule],
  controllers: [SystemController, FindingsController],
  providers: [MetricsService, UsageMetricsService],
})
export class SystemModule {}
