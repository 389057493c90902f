import { processTimers } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';

import { LeaderStreams } from '../cluster/broker/leader-streams.ts';
import type { LeaderStreamPorts } from '../cluster/broker/stream-ports.ts';
import type { Dispatcher } from '../cluster/dispatcher/dispatcher.ts';
import { ControllerLoop, type LoopLog } from '../consensus/leadership/controller.ts';
import type { LeaderDuty } from '../consensus/leadership/leadership.ts';
import type { Replica } from '../consensus/state/replica.ts';
import type { ComponentPorts } from '../consensus/state/state-access.ts';
import { OneOffController } from '../features/one-off/one-off-controller.ts';

/** Creates the leader's streams to the nodes, and the duty that runs one-off tasks. */
export function streamDuties(
  base: ComponentPorts & { readonly log: LoopLog },
  { dispatcher, replica }: { readonly dispatcher: Dispatcher; readonly replica: Replica },
): { readonly streams: LeaderStreams; readonly oneOffTasks: LeaderDuty } {
  const streamPorts: Omit<LeaderStreamPorts, 'view'> = {
    openOnNode: (nodeId, open) => dispatcher.openStream(nodeId, open),
    onApplied: (callback) => replica.store.onApplied(callback),
    retainedLogs: dispatcher.retainedLogs,
    onSession: (callback) => dispatcher.onSession(callback),
  };
  const ports = { ...base, ...streamPorts, timers: processTimers };
  const oneOffTasks = new ControllerLoop(ports, (term) => new OneOffController(ports, term));
  const streams = new LeaderStreams(ports, (request) => {
    if (oneOffTasks.current === undefined) {
      throw new SwarmError('unavailable', 'the leader changed; try again');
    }
    return oneOffTasks.current.open(request);
  });
  return { streams, oneOffTasks };
}
