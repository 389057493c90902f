import { Module } from '@nestjs/common';

import { HealthModule } from '../../health/health.module.ts';
import { HeartbeatController } from './heartbeat.controller.ts';
import { NotificationsController } from './notifications.controller.ts';
import { notificationsProvider } from './notifications.provider.ts';
import { OutageAlerts } from './outage-alerts.service.ts';
import { SilencesController } from './silences.controller.ts';

@Module({
  imports: [HealthModule],
  controllers: [NotificationsController, HeartbeatController, SilencesController],
  providers: [notificationsProvider, OutageAlerts],
})
export class NotificationsModule {}
