import { errorMessage, isSwarmError } from '@skep/kernel';

import {
  ControllerLoop,
  type Controller,
  type Term,
  type LoopLog,
} from '../../consensus/leadership/controller.ts';
import type { DutySet, LeaderDuty } from '../../consensus/leadership/leadership.ts';
import { UsageArchiver, type ArchiverPorts } from './usage-archiver.ts';
import type { UsageReplica } from './usage-replica.ts';
import { UsageReplicator, type UsageLeaderClient } from './usage-replicator.ts';
import { UsageSampler, type SamplerPorts } from './usage-sampler.ts';

const RETRY_MS = 10_000;
/** Errors that are normal during a failover. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'deadline_exceeded']);

export type UsagePorts = SamplerPorts & ArchiverPorts & { readonly leaderClient: UsageLeaderClient };

/** Creates the usage history duties of one manager: the leader samples, the followers replicate, and all archive. */
export function usageDuties(ports: UsagePorts, replica: UsageReplica): DutySet {
  const loop = (create: (term: Term) => Controller): LeaderDuty =>
    new ControllerLoop(ports, (term) => withQuietRetries(create(term), ports.log));
  const archiver = loop(() => new UsageArchiver(ports, replica));
  return {
    leader: [loop((term) => new UsageSampler(ports, replica, term)), archiver],
    follower: [loop((term) => new UsageReplicator(ports.leaderClient, replica, term)), archiver],
  };
}

/** Retries failed passes. Transient and repeated errors are logged at debug level, so an outage causes one warning. */
function withQuietRetries(controller: Controller, log: LoopLog): Controller {
  let lastError: string | undefined;
  return {
    reconcile: async () => {
      try {
        const delayMs = await controller.reconcile();
        lastError = undefined;
        return delayMs;
      } catch (error) {
        const err = errorMessage(error);
        const isQuiet = err === lastError || (isSwarmError(error) && TRANSIENT_CODES.has(error.code));
        log[isQuiet ? 'debug' : 'warn']({ err }, 'failed to update the usage history');
        lastError = err;
        return RETRY_MS;
      }
    },
  };
}
