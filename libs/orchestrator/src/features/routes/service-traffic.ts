import { defined } from '@skep/kernel';
import { hasReleaseFailed, isServingTask, type Service, type ServiceSpec, type Task } from '@skep/model';
import { LISTENING_PORTS_MAX, PORT_READINESS_LABEL } from '@skep/model/port-readiness';
import { routeLabelOf, routesOf } from '@skep/model/route-labels';
import type { ReadTx, WriteTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { isTaskCurrent } from '../../core/tasks/spec-change.ts';
import { isAllocationOf } from '../../placement/allocator/ports.ts';
import { prefersStartFirst } from './default-order.ts';
import { nextHandover } from './domain-handover.ts';
import { tcpPortsOf } from './expected-ports.ts';
import {
  portTargetOf,
  routeTargetOf,
  trafficSpecOf,
  type TaskTarget,
  type TrafficSpec,
} from './task-targets.ts';

/** Returns the fields that follow from the domains of a new service, or of the next spec of `before`. */
export function trafficFields(
  tx: ReadTx,
  spec: ServiceSpec,
  before?: Service,
  isRollback = false,
): Pick<Service, 'handover' | 'prefersStartFirst'> {
  const handover = nextHandover(tx, spec, before, isRollback);
  return defined({
    handover,
    prefersStartFirst: prefersStartFirst(tx, { spec, handover, lastGood: before?.lastGood }),
  });
}

/** Returns the service with the {@link trafficFields} of its next spec. */
export function withTrafficFields(
  tx: ReadTx,
  service: Service,
  spec: ServiceSpec,
  isRollback: boolean,
): Service {
  const { handover: _handover, prefersStartFirst: _order, ...rest } = service;
  return { ...rest, ...trafficFields(tx, spec, service, isRollback) };
}

/**
 * Rejects a change in place that points a working route or published port to a closed port. No new task would test it, and no
 * update order could keep the traffic flowing.
 */
export function assertTargetsListen(tx: ReadTx, service: Service, spec: ServiceSpec): void {
  const isEnabled = tx.cluster()?.portReadiness === true && spec.labels?.[PORT_READINESS_LABEL] !== 'false';
  if (!isEnabled || routesOf(spec).length + tcpPortsOf(spec).length === 0) {
    return;
  }
  const next = { ...service, spec, specVersion: -1 };
  const kept = tx
    .tasksByService(service.id)
    .filter((task) => isServingTask(task) && isTaskCurrent(next, task));
  const check = (
    field: string,
    subject: string,
    targetOf: (source: TrafficSpec, task: Task) => TaskTarget,
  ): void => {
    const isClosed = (task: Task): boolean =>
      (task.status.ports?.listening.length ?? LISTENING_PORTS_MAX) < LISTENING_PORTS_MAX &&
      targetOf(spec, task).isFallback;
    const broken =
      kept.every(isClosed) && kept.find((task) => !targetOf(trafficSpecOf(service, task), task).isFallback);
    if (broken) {
      throw invalidField(
        field,
        `${subject}: the running tasks listen on ${broken.status.ports?.listening.join(', ') ?? ''}, not on port ${String(targetOf(spec, broken).port)}; ` +
          `correct the port, change it together with the application, or set the label ${PORT_READINESS_LABEL}=false`,
      );
    }
  };
  for (const route of routesOf(spec)) {
    const label = routeLabelOf(route.name, 'port');
    check(`labels.${label}`, `label ${label}`, (source, task) => routeTargetOf(route, source, task));
  }
  for (const port of tcpPortsOf(spec)) {
    check('endpoint.ports', `published port ${String(port.publishedPort)}`, (source, task) =>
      portTargetOf(port, source, task),
    );
  }
}

/**
 * Frees the ports of `spec` that another service keeps only for its last good revision. Without port readiness, a port
 * can be reused right after its removal, unless that service's release has failed.
 */
export function freeRetainedPorts(tx: WriteTx, spec: ServiceSpec): void {
  const wanted = tx.cluster()?.portReadiness === true ? [] : (spec.endpoint?.ports ?? []);
  for (const port of wanted) {
    const holder = tx.get('service', tx.ownerOfIngressPort(port.protocol, port.publishedPort ?? 0)?.id ?? '');
    if (holder?.endpoint !== undefined && holder.spec.name !== spec.name && !hasReleaseFailed(holder)) {
      const ports = holder.endpoint.ports.filter(
        (held) =>
          !isAllocationOf(port, held) ||
          holder.spec.endpoint?.ports?.some((own) => isAllocationOf(own, held)),
      );
      tx.patch('service', holder.id, { endpoint: { ...holder.endpoint, ports } });
    }
  }
}
