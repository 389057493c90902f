import { hostOf } from '@skep/kernel';
import type { GenericResource, Node } from '@skep/model';
import { constraintSubject, type ConstraintSubject } from '@skep/model/constraint';
import { NO_SYSTEM_RESERVED, systemReservedOn, type CpuAndMemory } from '@skep/model/system-reserved';

import { GenericPool } from './generic-resources.ts';
import { HostPortTable } from './host-ports.ts';

/** A node is ranked last for a service after `FAILURES_MAX` failures within this window. These are Swarm's values. */
export const FAILURE_WINDOW_MS = 5 * 60_000;
export const FAILURES_MAX = 5;

/** The resources that a task reserves on its node. */
export interface Usage {
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly hostPorts: readonly string[];
}

/** The scheduler's view of a node: its attributes, free resources and task counts. */
export class NodeInfo {
  readonly id: string;
  node: Node;
  subject: ConstraintSubject;
  freeNanoCpus = 0;
  freeMemoryBytes = 0;
  systemReserved: CpuAndMemory = NO_SYSTEM_RESERVED;
  generic: GenericPool;
  taskCount = 0;
  readonly #countByService = new Map<string, number>();
  readonly #hostPorts = new HostPortTable();
  readonly #failures = new Map<string, number[]>();

  constructor(node: Node) {
    this.id = node.id;
    this.node = node;
    this.subject = constraintSubject(node);
    this.generic = new GenericPool(node.description?.resources.generic);
    this.freeNanoCpus = node.description?.resources.nanoCpus ?? 0;
    this.freeMemoryBytes = node.description?.resources.memoryBytes ?? 0;
  }

  /** Whether this is the node's advertised or data path address. The node may have others. */
  hasAddress(address: string): boolean {
    return [hostOf(this.node.status.addr), this.node.dataPathAddr].includes(address);
  }

  get isReady(): boolean {
    return this.node.status.state === 'ready' && this.node.spec.availability === 'active';
  }

  /** Applies an update of the node and keeps the reservations of its tasks. */
  update(node: Node): void {
    const [before, after] = [this.node.description?.resources, node.description?.resources];
    this.freeNanoCpus += (after?.nanoCpus ?? 0) - (before?.nanoCpus ?? 0);
    this.freeMemoryBytes += (after?.memoryBytes ?? 0) - (before?.memoryBytes ?? 0);
    this.generic.hold(before?.generic);
    this.generic.release(after?.generic);
    this.node = node;
    this.subject = constraintSubject(node);
  }

  /** Replaces the resources that are kept free for Skep. They depend on the node's capacity. */
  reserveForSystem(setting: CpuAndMemory | undefined): void {
    const reserved = systemReservedOn(this.node, setting);
    this.freeNanoCpus += this.systemReserved.nanoCpus - reserved.nanoCpus;
    this.freeMemoryBytes += this.systemReserved.memoryBytes - reserved.memoryBytes;
    this.systemReserved = reserved;
  }

  countOf(serviceId: string): number {
    return this.#countByService.get(serviceId) ?? 0;
  }

  /** Returns the ID of the service that uses a host port, or undefined if the port is free. */
  hostPortUser(port: string): string | undefined {
    return this.#hostPorts.userOf(port);
  }

  /** Adjusts the count of active tasks. */
  count(serviceId: string, step: 1 | -1): void {
    this.taskCount += step;
    const count = this.countOf(serviceId) + step;
    if (count === 0) {
      this.#countByService.delete(serviceId);
    } else {
      this.#countByService.set(serviceId, count);
    }
  }

  hold(serviceId: string, usage: Usage, generic: readonly GenericResource[]): void {
    this.freeNanoCpus -= usage.nanoCpus;
    this.freeMemoryBytes -= usage.memoryBytes;
    this.generic.hold(generic);
    for (const port of usage.hostPorts) {
      this.#hostPorts.hold(port, serviceId);
    }
  }

  release(serviceId: string, usage: Usage, generic: readonly GenericResource[]): void {
    this.freeNanoCpus += usage.nanoCpus;
    this.freeMemoryBytes += usage.memoryBytes;
    this.generic.release(generic);
    for (const port of usage.hostPorts) {
      this.#hostPorts.release(port, serviceId);
    }
  }

  recordFailures(serviceId: string, atMs: number, count: number): void {
    const recent = (this.#failures.get(serviceId) ?? []).filter((time) => atMs - time < FAILURE_WINDOW_MS);
    // The services stay in the order of their last failure, so the expired ones come first.
    this.#failures.delete(serviceId);
    this.#failures.set(
      serviceId,
      [...recent, ...Array.from({ length: count }, () => atMs)].slice(-FAILURES_MAX),
    );
    for (const [id, times] of this.#failures) {
      if (times.some((time) => atMs - time < FAILURE_WINDOW_MS)) {
        break;
      }
      this.#failures.delete(id);
    }
  }

  /** Whether the service has reached {@link FAILURES_MAX} recent failures on this node. */
  hasFailedOften(serviceId: string, nowMs: number): boolean {
    const times = this.#failures.get(serviceId);
    return (
      times !== undefined && times.filter((time) => nowMs - time < FAILURE_WINDOW_MS).length >= FAILURES_MAX
    );
  }
}
