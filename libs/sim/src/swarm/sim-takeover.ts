import { ControllerLoop, LeadershipTakeover, type LeaderDuty, type TakeoverPorts } from '@skep/controlplane';

import { drawLatencyMs } from '../raft/sim-network.ts';
import type { ManagerParts } from './manager-extension.ts';
import type { ExtensionContext } from './swarm-world.ts';

/** Returns the follower duty that replaces an unfit leader. Its request is delayed, and is lost in a partition. */
export function takeoverDuty(
  { world, random }: ExtensionContext,
  { nodeId, ports, raftStatus, dispatcher }: ManagerParts,
  onRequest: () => void,
): LeaderDuty {
  const takeoverPorts: TakeoverPorts = {
    ...ports,
    nodeId,
    members: () => {
      const { leader, members } = raftStatus();
      return { leaderId: leader?.nodeId, managerIds: members.map((member) => member.nodeId) };
    },
    recentContacts: () => dispatcher.contacts.nodeIds(),
    requestLeadership: () => {
      const self = world.hostOf(nodeId);
      const { number, manager } = world.hostOf(raftStatus().leader?.nodeId ?? nodeId);
      if (world.network.areConnected(self.number, number)) {
        onRequest();
        manager.process.post(drawLatencyMs(random, world.scenario.latencyMs), () =>
          manager.member?.transferLeadership(self.manager.member?.raftId ?? 0),
        );
      }
      return Promise.resolve();
    },
  };
  return new ControllerLoop(ports, () => new LeadershipTakeover(takeoverPorts));
}
