import type { FactoryProvider } from '@nestjs/common';
import { ControllerLoop, type ControlPlane, type ControllerPorts } from '@skep/controlplane';
import { UpgradeTakeover, type TakeoverPorts } from '@skep/controlplane/upgrades';

import { localPrincipal } from '../../access/principal.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { Duties } from '../../core/duties.ts';
import { Ids } from '../../core/ids.ts';
import { CONFIG, CONTROLLER_PORTS, CONTROL_PLANE } from '../../core/tokens.ts';
import { FROM_HEADER } from '../../request/request-context.ts';

type Dependencies = [ControlPlane, ControllerPorts, Duties, ManagerConfig, Ids];

export const UPGRADE_TAKEOVER: FactoryProvider = {
  provide: Symbol('UPGRADE_TAKEOVER'),
  inject: [CONTROL_PLANE, CONTROLLER_PORTS, Duties, CONFIG, Ids],
  useFactory: (...[controlPlane, ports, duties, { hostname }, { newId }]: Dependencies) => {
    const takeover = takeoverPorts(controlPlane, { hostname, newId, log: ports.log });
    return duties.add(new ControllerLoop(ports, () => new UpgradeTakeover(takeover)), 'follower');
  },
};

/** Connects the takeover controller to a manager. It uses the REST API, where a 0.1.0 leader accepts a transfer request. */
export function takeoverPorts(
  controlPlane: ControlPlane,
  {
    hostname,
    newId,
    log,
  }: { readonly hostname: string; readonly newId: () => string; readonly log: TakeoverPorts['log'] },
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
