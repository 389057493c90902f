import { processTimers } from '@skep/io/timers';
import type { Store } from '@skep/store';

import { DeploymentController } from '../deployments/deployment-controller.ts';
import { ControllerLoop, type LoopLog } from '../leadership/controller.ts';
import type { LeaderDuty } from '../leadership/leadership.ts';
import type { ComponentPorts } from '../state/state-access.ts';

export function deploymentDuty(base: ComponentPorts, store: Store, log: LoopLog): LeaderDuty {
  const ports = { ...base, log, timers: processTimers, watch: store.watch.bind(store) };
  return new ControllerLoop(ports, (term) => new DeploymentController(ports, term));
}
