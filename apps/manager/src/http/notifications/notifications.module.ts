import { Module } from '@nestjs/common';

import { NotificationsController } from './notifications.controller.ts';
import { notificationsProvider } from './notifications.provider.ts';

@Module({ controllers: [NotificationsController], providers: [notificationsProvider] })
export class NotificationsModule {}
