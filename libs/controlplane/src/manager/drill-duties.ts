import { processTimers } from '@skep/io/timers';

import { HostClient } from '../cluster/broker/host-client.ts';
import type { LeaderStreams } from '../cluster/broker/leader-streams.ts';
import type { Dispatcher } from '../cluster/dispatcher/dispatcher.ts';
import { ControllerLoop, type LoopLog } from '../consensus/leadership/controller.ts';
import type { LeaderDuty } from '../consensus/leadership/leadership.ts';
import type { ComponentPorts } from '../consensus/state/state-access.ts';
import { DrillRunner, type DrillPorts } from '../features/backups/drill/drill-runner.ts';
import { ScratchCollector } from '../features/backups/drill/scratch-volumes.ts';

/** The commit or removal of a large volume takes a while. */
const REQUEST_TIMEOUT_MS = 300_000;

interface Parts extends Pick<DrillPorts, 'backups'> {
  readonly dispatcher: Dispatcher;
  readonly streams: LeaderStreams;
}

/** Connects restore drills to the sessions, the store and the backups of a real manager. */
export function drillDuties(
  base: ComponentPorts & { readonly log: LoopLog },
  { dispatcher, streams, backups }: Parts,
): { readonly drills: DrillRunner; readonly collector: LeaderDuty } {
  const client = new HostClient({ openStream: (request) => Promise.resolve(streams.open(request)) });
  const ports: DrillPorts = {
    ...base,
    timers: processTimers,
    backups,
    reports: dispatcher.volumes,
    request: (nodeId, request) => client.request(nodeId, request, REQUEST_TIMEOUT_MS),
    runOneOff: (request) => streams.open({ ...request, kind: 'run' }),
  };
  const drills = new DrillRunner(ports);
  return {
    drills,
    collector: new ControllerLoop(ports, (term) => new ScratchCollector(ports, term, drills.activeIds)),
  };
}
