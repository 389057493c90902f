import { Module } from '@nestjs/common';

import { AutoscaleModule } from '../autoscale/autoscale.module.ts';
import { NotificationsController } from './notifications.controller.ts';
import { notificationsProvider } from './notifications.provider.ts';

@Module({
  imports: [AutoscaleModule],
  controllers: [NotificationsController],
  providers: [notificationsProvider],
})
export class NotificationsModule {}
