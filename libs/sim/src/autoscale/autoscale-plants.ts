import type { UsageView } from '@skep/controlplane';
import type { AutoscalePorts } from '@skep/controlplane/autoscale';
import { defined } from '@skep/kernel';
import type { Service } from '@skep/model';
import { autoscaleLabelOf } from '@skep/model/autoscale-labels';
import type { WriteTx } from '@skep/store';

import type { Plant } from '../core/plants.ts';
import { withDistortedServices } from '../swarm/distorted-services.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import { REPORT_MS } from './sim-load.ts';

/** Returns the ports of the autoscaler, altered by a planted bug. */
export function plantedPorts(plant: Plant | undefined, ports: AutoscalePorts): AutoscalePorts {
  if (plant === 'missingUsageIsIdle') {
    return { ...ports, usage: () => withIdleDefaults(ports) };
  }
  if (plant === 'skipScalingWindow') {
    return { ...ports, ...withDistortedServices(ports, withoutDownWindow) };
  }
  if (plant === 'autoscaleIgnoresUpdates') {
    return {
      ...ports,
      ...withDistortedServices(ports, (service) => defined({ ...service, updateStatus: undefined })),
    };
  }
  return plant === 'autoscaleAsUserChange'
    ? { ...ports, update: (context, fn) => ports.update(context, (tx) => fn(withPreviousSpec(tx))) }
    : ports;
}

function withIdleDefaults({ usage, clock }: AutoscalePorts): UsageView {
  const idle = { atMs: clock.nowMs(), everyMs: REPORT_MS, figures: {}, perSecond: { cpuSecondsTotal: 0 } };
  return {
    node: (nodeId) => usage().node(nodeId) ?? idle,
    task: (nodeId, taskId) => usage().task(nodeId, taskId) ?? idle,
    route: () => undefined,
    requests: () => undefined,
  };
}

function withoutDownWindow(service: Service): Service {
  const { spec } = service;
  const label = autoscaleLabelOf('down-window');
  return spec.labels?.[label] === undefined
    ? service
    : { ...service, spec: { ...spec, labels: { ...spec.labels, [label]: '0s' } } };
}

function withPreviousSpec(tx: WriteTx): WriteTx {
  const update = (kind: 'service', service: Service): Service =>
    tx.update(kind, defined({ ...service, previousSpec: tx.get(kind, service.id)?.spec }));
  return withOverrides(tx, { update } as Partial<WriteTx>);
}
