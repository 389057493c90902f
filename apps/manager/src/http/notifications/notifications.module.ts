import { Module } from '@nestjs/common';

import { HealthModule } from '../../health/health.module.ts';
import { NotificationsController } from './notifications.controller.ts';
import { notificationsProvider } from './notifications.provider.ts';

@Module({
  imports: [HealthModule],
  controllers: [NotificationsController],
  providers: [notificationsProvider],
})
export class NotificationsModule {}
