import type { RebalancePorts } from '@skep/controlplane/rebalance';
import type { Cluster, Service, Task } from '@skep/model';
import type { Kind, ReadTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';

type Distortion = readonly [Kind, (object: never) => unknown];

/** Each planted bug makes the controller misread one kind of object. */
const DISTORTIONS: Readonly<Partial<Record<Plant, Distortion>>> = {
  moveIgnoresMounts: [
    'service',
    ({ spec, ...service }: Service) => ({
      ...service,
      spec: { ...spec, task: { ...spec.task, container: { image: spec.task.container.image } } },
    }),
  ],
  forgetMoveBudget: [
    'cluster',
    ({ rebalance, ...cluster }: Cluster) =>
      rebalance === undefined ? cluster : { ...cluster, rebalance: { ...rebalance, startedAtMs: [] } },
  ],
  moveStopsFirst: [
    'task',
    (task: Task) =>
      task.startedAtMs !== undefined
        ? task
        : { ...task, startedAtMs: -1e9, status: { ...task.status, state: 'running' } },
  ],
};

export function plantedPorts(plant: Plant | undefined, ports: RebalancePorts): RebalancePorts {
  const distortion = plant && DISTORTIONS[plant];
  if (distortion === undefined) {
    return ports;
  }
  const [target, distort] = distortion;
  const read = (kind: Kind, object: unknown): unknown =>
    kind === target && object !== undefined ? distort(object as never) : object;
  const distorted = <T extends ReadTx>(tx: T): T => {
    const list = (kind: Kind): unknown => tx.list(kind).map((object) => read(kind, object));
    const get = (kind: Kind, id: string): unknown => read(kind, tx.get(kind, id));
    return withOverrides(tx, { list, get } as Partial<T>);
  };
  return {
    ...ports,
    view: (fn) => ports.view((tx) => fn(distorted(tx))),
    update: (context, fn) => ports.update(context, (tx) => fn(distorted(tx))),
  };
}
