import { processTimers } from '@skep/io/timers';
import type { Store } from '@skep/store';

import { ControllerLoop, type LoopLog } from '../consensus/leadership/controller.ts';
import type { LeaderDuty } from '../consensus/leadership/leadership.ts';
import type { ComponentPorts } from '../consensus/state/state-access.ts';
import { DeploymentController } from '../features/deployments/deployment-controller.ts';

export function deploymentDuty(base: ComponentPorts, store: Store, log: LoopLog): LeaderDuty {
  const ports = { ...base, log, timers: processTimers, watch: store.watch.bind(store) };
  return new ControllerLoop(ports, (term) => new DeploymentController(ports, term));
}
