import type { FactoryProvider } from '@nestjs/common';
import {
  ControllerLoop,
  LeadershipTakeover,
  type ControlPlane,
  type TakeoverPorts,
} from '@skep/controlplane';

import { localPrincipal } from '../../access/principal.ts';
import { Duties, type DutyPorts } from '../../core/duties.ts';
import { CONTROL_PLANE } from '../../core/tokens.ts';
import { FROM_HEADER } from '../../request/request-context.ts';

export const takeoverProvider: FactoryProvider = {
  provide: Symbol('LeadershipTakeover'),
  inject: [CONTROL_PLANE, Duties],
  useFactory: (controlPlane: ControlPlane, duties: Duties) => {
    const takeover = takeoverPorts(controlPlane, duties.ports);
    return duties.add(new ControllerLoop(duties.ports, () => new LeadershipTakeover(takeover)), 'follower');
  },
};

/** Connects the takeover controller to a manager. */
export function takeoverPorts(
  controlPlane: ControlPlane,
  { hostname, newId, log }: Pick<DutyPorts, 'hostname' | 'newId' | 'log'>,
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
    recentContacts: () => controlPlane.recentContacts(),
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
