import type { FactoryProvider } from '@nestjs/common';
import type { ControlPlane } from '@skep/controlplane';
import { UsageReplica, usageDuties, type UsageHistory } from '@skep/controlplane/usage-history';

import { Duties } from '../../core/duties.ts';
import { CONTROL_PLANE, USAGE_HISTORY } from '../../core/tokens.ts';
import { UsageHours } from '../../history/usage-hours.ts';
import { usageLeaderClient } from './usage-leader-client.ts';

/** Runs the usage history controllers with PostgreSQL and the manager port. */
export const usageProvider: FactoryProvider<UsageReplica> = {
  provide: UsageReplica,
  inject: [CONTROL_PLANE, Duties, USAGE_HISTORY, UsageHours],
  useFactory: (controlPlane: ControlPlane, duties: Duties, history: UsageHistory, archive: UsageHours) => {
    const replica = new UsageReplica(history, duties.ports.timers);
    const leaderClient = usageLeaderClient(controlPlane);
    const ports = { ...duties.ports, usage: () => controlPlane.usage(), leaderClient, archive };
    duties.addAll(usageDuties(ports, replica));
    return replica;
  },
};
