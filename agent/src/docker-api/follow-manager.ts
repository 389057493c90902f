import { processTimers } from '@skep/io/timers';

import { ManagerGate } from './remote/manager-gate.ts';
import { RemoteAccess } from './remote/remote-access.ts';
import type { DockerApiServer } from './server.ts';
import type { LocalManager } from './swarm/swarm-api.ts';
import { followSwarmEvents, type SwarmEventsOptions } from './swarm/swarm-events.ts';

/** Starts the parts of the Docker API that depend on a local manager: cluster events and the TLS listener. Returns a function that stops them. */
export function followManager(
  api: DockerApiServer,
  manager: LocalManager,
  options: Omit<SwarmEventsOptions, 'onClusterChange'>,
): () => void {
  const log = options.log.child({ component: 'docker-api' });
  const remote = new RemoteAccess({ api, gate: new ManagerGate(manager), timers: processTimers, log });
  const stopEvents = followSwarmEvents({
    ...options,
    log: options.log.child({ component: 'swarm-events' }),
    onClusterChange: () => remote.refresh(),
  });
  return () => {
    remote.close();
    stopEvents();
  };
}
