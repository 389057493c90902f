import type { FactoryProvider } from '@nestjs/common';
import type { ControlPlane, ControllerPorts } from '@skep/controlplane';
import { notificationDuties, sendMessage, type NotificationLoop } from '@skep/controlplane/notifications';

import { AuditNotes } from '../../audit/audit-notes.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { Duties } from '../../core/duties.ts';
import { Ids } from '../../core/ids.ts';
import { CONFIG, CONTROLLER_PORTS, CONTROL_PLANE } from '../../core/tokens.ts';

export const NOTIFICATION_LOOP = Symbol('NotificationLoop');

type Dependencies = [ControlPlane, ControllerPorts, Duties, ManagerConfig, Ids, AuditNotes];

/** Runs the notification controller with the real senders and the audit log. */
export const notificationsProvider: FactoryProvider<NotificationLoop> = {
  provide: NOTIFICATION_LOOP,
  inject: [CONTROL_PLANE, CONTROLLER_PORTS, Duties, CONFIG, Ids, AuditNotes],
  useFactory: (...[controlPlane, ports, duties, { hostname }, { newId }, notes]: Dependencies) => {
    const notifications = notificationDuties({
      ...ports,
      hostname,
      newId,
      view: (fn) => controlPlane.view(fn),
      update: (context, fn) => controlPlane.update(context, fn),
      watch: (options) => controlPlane.watch(options),
      usage: () => controlPlane.usage(),
      send: sendMessage,
      auditCredentialUse: (use) => void notes.credentialsUsedAgain(use),
    });
    duties.addAll(notifications);
    return notifications.loop;
  },
};
