import type { CanaryPorts } from '@skep/controlplane/canary';
import { defined } from '@skep/kernel';
import type { Service } from '@skep/model';
import type { Kind, WriteTx } from '@skep/store';
import type { TrafficCounts } from '@skep/wire';

import type { Plant } from '../core/plants.ts';
import type { ProxyAssignment } from '../proxy/sim-proxy.ts';
import { withDistortedServices } from '../swarm/distorted-services.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';

const withLabel = (service: Service, label: string, value: string): Service => ({
  ...service,
  spec: { ...service.spec, labels: { ...service.spec.labels, [label]: value } },
});

/** How the controller misreads a service. */
const SERVICES: Partial<Record<Plant, (service: Service) => Service>> = {
  skipApproval: (service) => withLabel(service, 'skep.update.promotion', 'automatic'),
  ignoreMinRequests: (service) => withLabel(service, 'skep.update.min-requests', '1'),
  switchEarly: (service) =>
    service.stagedUpdate?.target === 100
      ? { ...service, spec: { ...service.spec, mode: { type: 'replicated', replicas: 1 } } }
      : service,
  keepStageRecord: (service) =>
    service.stagedUpdate?.weight === 100 ? defined({ ...service, stagedUpdate: undefined }) : service,
};

/** How the controller misreads the traffic of a canary. */
const COUNTS: Partial<Record<Plant, (counts: TrafficCounts) => TrafficCounts>> = {
  hideCanaryErrors: (counts) => ({ ...counts, errors: 0 }),
  inventCanaryErrors: (counts) => ({ ...counts, errors: counts.responses }),
};

export function plantedPorts(plant: Plant | undefined, ports: CanaryPorts): CanaryPorts {
  const [distort, recount] = plant === undefined ? [] : [SERVICES[plant], COUNTS[plant]];
  if (distort !== undefined) {
    // It writes the service that it has read, so the stored spec is put back.
    const update: CanaryPorts['update'] = (context, fn) =>
      ports.update(context, (tx) => {
        const keepSpec = (kind: 'service', service: Service): Service =>
          tx.update(kind, { ...service, spec: tx.get(kind, service.id)?.spec ?? service.spec });
        return fn(withOverrides(tx, { update: keepSpec } as Partial<WriteTx>));
      });
    return { ...ports, ...withDistortedServices(ports, distort), update };
  }
  if (recount === undefined) {
    return ports;
  }
  const proxies: CanaryPorts['proxies'] = () => ({
    ...ports.proxies(),
    onReport: (callback) =>
      ports.proxies().onReport((report) => {
        const services = report.t === 'trials' ? report.services : [];
        callback({
          t: 'trials',
          services: services.map((each) => ({ ...each, trial: recount(each.trial) })),
        });
      }),
  });
  return { ...ports, proxies };
}

/** The control loops take a staged update for a rolling one. */
export function plantedLoopTx(plant: Plant | undefined, tx: WriteTx): WriteTx {
  const get = (kind: Kind, id: string): unknown => {
    const service = kind === 'service' ? tx.get(kind, id) : undefined;
    return service === undefined ? tx.get(kind, id) : defined({ ...service, stagedUpdate: undefined });
  };
  return plant === 'loopsIgnoreStage' ? withOverrides(tx, { get } as Partial<WriteTx>) : tx;
}

export function plantedAssignment(plant: Plant | undefined, assignment: ProxyAssignment): ProxyAssignment {
  return plant === 'serveTrialTasks'
    ? {
        ...assignment,
        endpoints: assignment.endpoints.map((each) =>
          each.role === 'trial' ? { ...each, isServing: true } : each,
        ),
      }
    : assignment;
}
