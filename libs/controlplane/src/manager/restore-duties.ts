import { processTimers } from '@skep/io/timers';
import type { AppliedEntry } from '@skep/store';

import { DrillRunner, type DrillPorts } from '../backups/drill/drill-runner.ts';
import { ScratchCollector } from '../backups/drill/scratch-volumes.ts';
import { HostClient } from '../broker/host-client.ts';
import type { LeaderStreams } from '../broker/leader-streams.ts';
import type { Dispatcher } from '../dispatcher/dispatcher.ts';
import { ControllerLoop, type LoopLog } from '../leadership/controller.ts';
import type { LeaderDuty } from '../leadership/leadership.ts';
import { StackRestoreController } from '../stacks/restore-controller.ts';
import type { Replica } from '../state/replica.ts';
import type { ComponentPorts } from '../state/state-access.ts';

/** The commit or removal of a large volume takes a while. */
const REQUEST_TIMEOUT_MS = 300_000;

interface Parts extends Pick<DrillPorts, 'backups'> {
  readonly replica: Replica;
  readonly dispatcher: Dispatcher;
  readonly streams: LeaderStreams;
}

/** Connects stack restores and restore drills to the sessions, the store and the backups of a real manager. */
export function restoreDuties(
  base: ComponentPorts & { readonly log: LoopLog },
  { replica, dispatcher, streams, backups }: Parts,
): { readonly drills: DrillRunner; readonly duties: readonly LeaderDuty[] } {
  const client = new HostClient({ openStream: (request) => Promise.resolve(streams.open(request)) });
  const ports = {
    ...base,
    timers: processTimers,
    onApplied: (callback: (applied: AppliedEntry) => void) => replica.store.onApplied(callback),
  };
  const drillPorts: DrillPorts = {
    ...ports,
    backups,
    reports: dispatcher.volumes,
    request: (nodeId, request) => client.request(nodeId, request, REQUEST_TIMEOUT_MS),
    runOneOff: (request) => streams.open({ ...request, kind: 'run' }),
  };
  const drills = new DrillRunner(drillPorts);
  const duties = [
    new ControllerLoop(ports, (term) => new StackRestoreController(ports, term)),
    new ControllerLoop(ports, (term) => new ScratchCollector(drillPorts, term, drills.activeIds)),
  ];
  return { drills, duties };
}
