import type { SleepPorts } from '@skep/controlplane/sleep';
import { defined } from '@skep/kernel';
import type { Kind, ReadTx, WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import { withDistortedServices } from '../swarm/distorted-services.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';

type Feed = ReturnType<SleepPorts['proxies']>;

/** How the controller misreads the reports of the proxies. */
const FEEDS: Partial<Record<Plant, (feed: Feed, ports: SleepPorts) => Partial<Feed>>> = {
  hideRequests: () => ({ lastRequestMs: () => undefined }),
  neverIdle: () => ({ lastReportMs: () => undefined }),
  dropWakeRequests: (feed, ports) => ({
    onReport: () => () => undefined,
    lastRequestMs: (routeId) =>
      ports.view((tx) => tx.list('service').some(({ sleeping }) => sleeping !== undefined))
        ? undefined
        : feed.lastRequestMs(routeId),
  }),
};

export function plantedPorts(plant: Plant | undefined, ports: SleepPorts): SleepPorts {
  if (plant === 'hideRunningJob') {
    return {
      ...ports,
      ...withDistortedServices(ports, (each) => defined({ ...each, jobIteration: undefined })),
    };
  }
  if (plant === 'ignoreSilentProxy') {
    return { ...ports, view: (fn) => ports.view((tx) => fn(withReadyNodes(tx))) };
  }
  const distort = plant && FEEDS[plant];
  return { ...ports, proxies: () => ({ ...ports.proxies(), ...distort?.(ports.proxies(), ports) }) };
}

function withReadyNodes(tx: ReadTx): ReadTx {
  const list = (kind: Kind): unknown =>
    kind === 'node' ? tx.list(kind).filter(({ status }) => status.state === 'ready') : tx.list(kind);
  return withOverrides(tx, { list } as Partial<ReadTx>);
}

export function plantedLoopTx(plant: Plant | undefined, tx: WriteTx): WriteTx {
  const get = (kind: Kind, id: string): unknown => {
    const service = kind === 'service' ? tx.get(kind, id) : undefined;
    return service === undefined ? tx.get(kind, id) : defined({ ...service, sleeping: undefined });
  };
  return plant === 'loopsIgnoreSleep' ? withOverrides(tx, { get } as Partial<WriteTx>) : tx;
}
