import type { FactoryProvider } from '@nestjs/common';
import type { ControlPlane, ControllerPorts } from '@skep/controlplane';
import { UsageReplica, usageDuties, type UsageHistory } from '@skep/controlplane/usage-history';

import { Duties } from '../../core/duties.ts';
import { CONTROLLER_PORTS, CONTROL_PLANE, USAGE_HISTORY } from '../../core/tokens.ts';
import { UsageHours } from '../../history/usage-hours.ts';
import { usageLeaderClient } from './usage-leader-client.ts';

type Dependencies = [ControlPlane, ControllerPorts, Duties, UsageHistory, UsageHours];

/** Runs the usage history controllers with PostgreSQL and the manager port. */
export const usageProvider: FactoryProvider<UsageReplica> = {
  provide: UsageReplica,
  inject: [CONTROL_PLANE, CONTROLLER_PORTS, Duties, USAGE_HISTORY, UsageHours],
  useFactory: (...[controlPlane, ports, duties, history, archive]: Dependencies) => {
    const replica = new UsageReplica(history, ports.timers);
    duties.addAll(
      usageDuties(
        {
          ...ports,
          view: (fn) => controlPlane.view(fn),
          usage: () => controlPlane.usage(),
          leaderClient: usageLeaderClient(controlPlane),
          archive,
        },
        replica,
      ),
    );
    return replica;
  },
};
