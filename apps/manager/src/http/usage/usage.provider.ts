import type { FactoryProvider } from '@nestjs/common';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import {
  UsagePersister,
  UsageReplica,
  usageDuties,
  type UsageHistory,
} from '@skep/controlplane/usage-history';

import { Duties } from '../../core/duties.ts';
import { UNFILTERED_CONTROL_PLANE, USAGE_DIR, USAGE_HISTORY } from '../../core/tokens.ts';
import { UsageHours } from '../../history/usage-hours.ts';
import { usageLeaderClient } from './usage-leader-client.ts';

/** Runs the usage history controllers with PostgreSQL, the disk and the manager port. */
export const usageProvider: FactoryProvider<UsageReplica> = {
  provide: UsageReplica,
  inject: [UNFILTERED_CONTROL_PLANE, Duties, USAGE_HISTORY, UsageHours, USAGE_DIR],
  useFactory: (
    controlPlane: ControlPlane,
    duties: Duties,
    history: UsageHistory,
    archive: UsageHours,
    directory: string | null,
  ) => {
    const replica = new UsageReplica(history, duties.ports.timers);
    const leaderClient = usageLeaderClient(controlPlane);
    const ports = { ...duties.ports, usage: () => controlPlane.usage(), leaderClient, archive };
    duties.addAll(usageDuties(ports, replica));
    if (directory !== null) {
      duties.add(new ControllerLoop(ports, () => new UsagePersister(ports, replica, directory)), 'any');
    }
    return replica;
  },
};
