import { join } from 'node:path';

import type { Logger } from 'pino';

import { processTimers } from '@skep/io/timers';
import type { ManagerAddress } from '@skep/wire';

import { NodeBuilds } from '../../builds/node-builds.ts';
import type { MembershipState } from '../../cluster/identity-store.ts';
import type { Engine } from '../../engine/engine.ts';
import { NodeImages, type NodeImagesOptions } from '../../images/node-images.ts';
import type { NetworkApi } from '../../network/api/network-api.ts';
import { DataPathProbe } from '../../network/probe/data-path-probe.ts';
import { ProbeSocket } from '../../network/probe/probe-socket.ts';
import { NodeVolumes } from '../../volume/node-volumes.ts';
import { ProcessGuard } from '../../worker/lease/process-guard.ts';
import type { NodeConditions } from '../../worker/report/node-conditions.ts';
import { RetainedLogs } from '../../worker/retained-logs/retained-logs.ts';
import { announcementRoute } from '../address/address-announcer.ts';

interface NodeDataOptions extends Pick<NodeImagesOptions, 'port' | 'bytesPerSecond' | 'identity'> {
  readonly engine: Engine;
  readonly networks: Pick<NetworkApi, 'listNetworks'>;
  readonly dataRoot: string;
  readonly runRoot: string;
  /** Moves a process out of swarmd's service cgroup. */
  readonly adopt: (pid: number) => void;
  readonly conditions: Pick<NodeConditions, 'list'>;
  readonly state: () => Pick<MembershipState, 'nodeId' | 'advertiseAddr' | 'managers'>;
  /** A manager has announced a new address. Returns whether it is used. */
  readonly managerMoved: (manager: ManagerAddress) => boolean;
  readonly log: Logger;
}

/** Creates the services of a cluster member that talk to other nodes. Images and volumes share one port. */
export function newNodeData(options: NodeDataOptions): {
  readonly images: NodeImages;
  readonly volumes: NodeVolumes;
  readonly builds: NodeBuilds;
  readonly dataPath: DataPathProbe;
  readonly retainedLogs: RetainedLogs;
  readonly leaseGuard: ProcessGuard;
  readonly setClusterLogDriver: Engine['setClusterLogDriver'];
} {
  const { engine, state, identity, log } = options;
  const volumes: NodeVolumes = new NodeVolumes({
    engine,
    identity,
    nodeId: () => state().nodeId,
    port: () => images.listeningPort(),
    timers: processTimers,
    log: log.child({ component: 'volumes' }),
  });
  const images = new NodeImages({
    ...options,
    routes: [volumes.route, announcementRoute(options.managerMoved)],
    timers: processTimers,
    nowMs: () => Date.now(),
    log: log.child({ component: 'images' }),
  });
  const builds = new NodeBuilds({
    engine,
    directory: join(options.dataRoot, 'cluster-builds'),
    // The subnet of a macvlan network is that of the LAN.
    containerSubnets: () =>
      options.networks
        .listNetworks()
        .filter(({ driver }) => driver === 'bridge' || driver === 'overlay')
        .flatMap(({ ipam }) => ipam.flatMap(({ subnet }) => subnet ?? [])),
    imagesReported: () => images.flushed(),
    nowMs: () => Date.now(),
    log: log.child({ component: 'builds' }),
  });
  const dataPath = new DataPathProbe({
    link: new ProbeSocket(),
    tunnelLink: new ProbeSocket(),
    timers: processTimers,
    random: () => Math.random(),
    log: log.child({ component: 'data-path' }),
  });
  const retainedLogs = new RetainedLogs({
    // The engine's directory may be a separate filesystem.
    directory: join(options.dataRoot, 'engine', 'retained-logs'),
    containers: engine.containers,
    hasDiskPressure: () => options.conditions.list().some(({ kind }) => kind === 'diskPressure'),
    timers: processTimers,
    nowMs: () => Date.now(),
    log: log.child({ component: 'retained-logs' }),
  });
  return {
    images,
    volumes,
    builds,
    dataPath,
    retainedLogs,
    leaseGuard: new ProcessGuard({ directory: join(options.runRoot, 'leases'), adopt: options.adopt, log }),
    setClusterLogDriver: engine.setClusterLogDriver.bind(engine),
  };
}
