import { randomBytes } from 'node:crypto';

import { processTimers } from '@skep/io/timers';

import { HostClient } from '../cluster/broker/host-client.ts';
import type { LeaderStreams } from '../cluster/broker/leader-streams.ts';
import { CaRotationController, type CaRotationPorts } from '../cluster/ca-rotation/rotation-controller.ts';
import { caRotationEnv } from '../cluster/ca-rotation/rotation-env.ts';
import { ControllerLoop, type LoopLog } from '../consensus/leadership/controller.ts';
import type { LeaderDuty } from '../consensus/leadership/leadership.ts';
import type { Replica } from '../consensus/state/replica.ts';
import type { ComponentPorts } from '../consensus/state/state-access.ts';

/** Covers a renewal, and the wait for the node's manager and proxy. */
const REQUEST_TIMEOUT_MS = 45_000;

/** Connects the CA rotation to the sessions and the store of a real manager. */
export function caRotationDuty(
  base: ComponentPorts & { readonly log: LoopLog },
  { replica, streams }: { readonly replica: Replica; readonly streams: LeaderStreams },
): LeaderDuty {
  const client = new HostClient({ openStream: (request) => Promise.resolve(streams.open(request)) });
  const ports: CaRotationPorts = {
    ...base,
    ...caRotationEnv(base.newId, randomBytes),
    timers: processTimers,
    onApplied: (callback) => replica.store.onApplied(callback),
    applyTrust: (nodeId, caPem) => client.request(nodeId, { ask: 'applyTrust', caPem }, REQUEST_TIMEOUT_MS),
  };
  return new ControllerLoop(ports, (term) => new CaRotationController(ports, term));
}
