import { defined } from '@skep/kernel';
import { STACK_LABEL, isClientRun, originServiceIdOf } from '@skep/model';
import type { StoreEvent } from '@skep/store';
import {
  RETAINED_TASKS_MAX,
  selectsService,
  type RetainedLogsFilter,
  type RetainedLogsReport,
  type RetainedService,
} from '@skep/wire';

/**
 * The leader's in-memory index of the services for which each node retains logs. It holds no tasks, so its size and the
 * cost of a failover do not grow with their number. A node that is down stays in the index.
 */
export class RetainedLogIndex {
  /** By node ID and service ID. */
  readonly #byNode = new Map<string, Map<string, RetainedService>>();
  readonly #left = new Set<string>();

  record(nodeId: string, { services }: RetainedLogsReport): void {
    this.#byNode.set(nodeId, new Map(services.map((service) => [service.serviceId, service])));
  }

  /** A node that leaves the cluster deletes its logs. Its object stays until a user removes it. */
  left(nodeId: string): void {
    this.#byNode.delete(nodeId);
    this.#left.add(nodeId);
  }

  /** Adds the service of a removed task at once, so that a reader does not depend on the node's next report. */
  applied(event: StoreEvent): void {
    if (event.new !== undefined) {
      return;
    }
    if (event.kind === 'node') {
      this.#byNode.delete(event.id);
      this.#left.delete(event.id);
    } else if (
      event.kind === 'task' &&
      event.old?.status.container !== undefined &&
      !isClientRun(event.old)
    ) {
      const { nodeId = '', serviceName: service, spec } = event.old;
      const serviceId = originServiceIdOf(event.old);
      const services = this.#byNode.get(nodeId);
      if (services !== undefined && services.size < 2 * RETAINED_TASKS_MAX) {
        services.set(serviceId, defined({ serviceId, service, stack: spec.container.labels?.[STACK_LABEL] }));
      }
    }
  }

  /** Whether a node may have logs of a selected service. Undefined if the node has not reported to this leader. */
  mayHave(nodeId: string, select: RetainedLogsFilter['select']): boolean | undefined {
    const services = this.#byNode.get(nodeId);
    if (services === undefined) {
      return this.#left.has(nodeId) ? false : undefined;
    }
    return [...services.values()].some((service) => selectsService(select, service));
  }

  clear(): void {
    this.#byNode.clear();
    this.#left.clear();
  }
}
