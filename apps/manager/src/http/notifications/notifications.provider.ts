import type { FactoryProvider } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { notificationDuties, sendMessage, type NotificationLoop } from '@skep/controlplane/notifications';

import { AuditLog } from '../../audit/audit-log.ts';
import { Duties } from '../../core/duties.ts';
import { UNFILTERED_CONTROL_PLANE } from '../../core/tokens.ts';
import { FindingsService } from '../../health/findings.service.ts';

export const NOTIFICATION_LOOP = Symbol('NotificationLoop');

/** Runs the notification controller with the real senders and the audit log. */
export const notificationsProvider: FactoryProvider<NotificationLoop> = {
  provide: NOTIFICATION_LOOP,
  inject: [UNFILTERED_CONTROL_PLANE, Duties, AuditLog, FindingsService],
  useFactory: (controlPlane: ControlPlane, duties: Duties, auditLog: AuditLog, findings: FindingsService) => {
    const notifications = notificationDuties({
      ...duties.ports,
      watch: (options) => controlPlane.watch(options),
      health: () => findings.report(),
      send: sendMessage,
      auditCredentialUse: (use) => void auditLog.recordRepeatedCredentialUse(use),
    });
    findings.addSource(() => {
      const { current } = notifications.loop;
      return current === undefined ? {} : { deliveryOf: (name) => current.deliveryStatus(name) };
    });
    duties.addAll(notifications);
    return notifications.loop;
  },
};
