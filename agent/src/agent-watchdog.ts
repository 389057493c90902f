import type { Logger } from 'pino';

import type { Engine } from './engine/engine.ts';
import type { SwarmMembership } from './supervise/membership/swarm-membership.ts';
import type { HostService } from './supervise/systemd/host-service.ts';
import { Watchdog, probeSocket } from './supervise/systemd/watchdog.ts';

interface WatchedParts {
  readonly service: HostService['service'];
  readonly dockerSocket: string;
  readonly apiSocket: string;
  readonly engine: Engine;
  readonly membership: SwarmMembership;
  /** Returns what the manager upgrade is waiting for, or an empty string. */
  readonly upgradeWait: () => string;
  readonly log: Logger;
}

/** Returns the systemd watchdog that probes the agent's APIs and describes its state. */
export function newAgentWatchdog(parts: WatchedParts): Watchdog {
  const { service, dockerSocket, apiSocket, engine, membership, log } = parts;
  return new Watchdog({
    service,
    probes: [
      { name: 'Docker API', probe: () => probeSocket(dockerSocket, '/_ping') },
      { name: 'local API', probe: () => probeSocket(apiSocket, '/local/v1/info') },
      { name: 'containers', probe: () => engine.containers.list() },
    ],
    describe: async () => {
      const [running, { state, isManager, error }] = await Promise.all([
        engine.containers.list(),
        membership.info(),
      ]);
      const containers = `${String(running.length)} container${running.length === 1 ? '' : 's'}`;
      const waitsFor = parts.upgradeWait();
      return [
        `Running ${containers}`,
        state === 'inactive' ? 'not in a cluster' : `${isManager ? 'manager' : 'worker'}, ${state}`,
        ...(error === '' ? [] : [error]),
        ...(waitsFor === '' ? [] : [`the manager upgrade is waiting for ${waitsFor}`]),
      ].join('; ');
    },
    log,
  });
}
