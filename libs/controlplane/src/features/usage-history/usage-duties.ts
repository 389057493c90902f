import { ControllerLoop } from '../../consensus/leadership/controller.ts';
import type { DutySet } from '../../consensus/leadership/leadership.ts';
import { UsageArchiver, type ArchiverPorts } from './usage-archiver.ts';
import type { UsageReplica } from './usage-replica.ts';
import { UsageReplicator, type UsageLeaderClient } from './usage-replicator.ts';
import { UsageSampler, type SamplerPorts } from './usage-sampler.ts';

export type UsagePorts = SamplerPorts & ArchiverPorts & { readonly leaderClient: UsageLeaderClient };

/** Creates the usage history duties of one manager: the leader samples, the followers replicate, and all archive. */
export function usageDuties(ports: UsagePorts, replica: UsageReplica): DutySet {
  const archiver = new ControllerLoop(ports, () => new UsageArchiver(ports, replica));
  return {
    leader: [new ControllerLoop(ports, (term) => new UsageSampler(ports, replica, term)), archiver],
    follower: [
      new ControllerLoop(ports, (term) => new UsageReplicator(ports.leaderClient, replica, term)),
      archiver,
    ],
  };
}
