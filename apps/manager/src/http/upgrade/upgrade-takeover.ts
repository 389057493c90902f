import type { FactoryProvider } from '@nestjs/common';
import { ControllerLoop, type ControlPlane } from '@skep/controlplane';
import { UpgradeTakeover, type TakeoverPorts } from '@skep/controlplane/upgrades';
import { processTimers } from '@skep/io/timers';
import type { Clock } from '@skep/kernel';
import type { Logger } from 'pino';

import { localPrincipal } from '../../access/principal.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { Duties } from '../../core/duties.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, LOGGER } from '../../core/tokens.ts';
import { FROM_HEADER } from '../../request/request-context.ts';

export const UPGRADE_TAKEOVER: FactoryProvider = {
  provide: Symbol('UPGRADE_TAKEOVER'),
  inject: [Duties, CONTROL_PLANE, CONFIG, Ids, CLOCK, LOGGER],
  useFactory: (
    ...[duties, controlPlane, { hostname }, ids, clock, log]: [
      Duties,
      ControlPlane,
      ManagerConfig,
      Ids,
      Clock,
      Logger,
    ]
  ) => {
    const ports = takeoverPorts(controlPlane, { hostname, newId: () => ids.newId(), log });
    const loop = new ControllerLoop({ clock, timers: processTimers, log }, () => new UpgradeTakeover(ports));
    return duties.add(loop, 'follower');
  },
};

/** Connects the takeover controller to a manager. It uses the REST API, where a 0.1.0 leader accepts a transfer request. */
export function takeoverPorts(
  controlPlane: ControlPlane,
  { hostname, newId, log }: { readonly hostname: string; readonly newId: () => string; readonly log: Logger },
): TakeoverPorts {
  const { nodeId } = controlPlane;
  return {
    nodeId,
    log,
    view: (fn) => controlPlane.view(fn),
    members: () => {
      const { leader, managers } = controlPlane.status();
      return { leaderId: leader?.nodeId, managerIds: managers.map((manager) => manager.nodeId) };
    },
    requestLeadership: () =>
      controlPlane.forward({
        method: 'POST',
        path: '/api/v1/cluster/raft/transfer',
        headers: { 'content-type': 'application/json', 'x-request-id': newId(), [FROM_HEADER]: hostname },
        body: Buffer.from(JSON.stringify({ node: nodeId })),
        principal: localPrincipal(hostname, 'api'),
      }),
  };
}
