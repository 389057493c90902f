import { Inject, Injectable } from '@nestjs/common';
import type { LogsSelect } from '@skep/contract';
import type { ControlPlane, StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import { isTerminalState, type Service, type Task } from '@skep/model';
import { resolveService, resolveTask } from '@skep/orchestrator/control/resolve';
import type { ReadTx } from '@skep/store';

import { findNode, nodeName } from '../core/lookup.ts';
import { CONTROL_PLANE } from '../core/tokens.ts';
import { servicesOfStack } from '../views/views.ts';

/** Maximum number of streams per reader. */
const SOURCES_MAX = 200;

/** A service, including its future tasks, or one task. */
export type LogSource = { readonly serviceId: string } | { readonly taskId: string };

/** The task metadata that accompanies log lines. */
export interface LogTask {
  readonly id: string;
  readonly service: string;
  readonly slot: number;
  readonly nodeId: string;
  readonly node: string;
  readonly version: number;
}

export type LogOptions = Omit<Extract<StreamRequest, { kind: 'logs' }>, 'kind' | 'taskId' | 'serviceId'>;

/** Resolves a selection of names and IDs to log sources. */
@Injectable()
export class LogSources {
  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  /** @throws SwarmError `not_found` for an unknown name, `invalid_argument` for an empty selection. */
  find(select: LogsSelect): LogSource[] {
    return this.controlPlane.view((tx) => {
      const services = [
        ...(select.services ?? []).map((ref) => resolveService(tx, ref)),
        ...(select.stacks ?? []).flatMap((name) => stackServices(tx, name)),
      ];
      const tasks = [
        ...(select.tasks ?? []).map((ref) => resolveTask(tx, ref)),
        ...(select.nodes ?? []).flatMap((ref) => this.#nodeTasks(tx, ref, select.previous === true)),
      ];
      const serviceIds = new Set(services.map(({ id }) => id));
      const sources: LogSource[] = [
        ...[...serviceIds].map((serviceId) => ({ serviceId })),
        ...uniqueIds(tasks.filter(({ serviceId }) => !serviceIds.has(serviceId))).map((taskId) => ({
          taskId,
        })),
      ];
      if (sources.length === 0) {
        throw new SwarmError('invalid_argument', 'select a service, stack, task or node that has tasks');
      }
      if (sources.length > SOURCES_MAX) {
        throw new SwarmError(
          'resource_exhausted',
          `the selection has ${String(sources.length)} log sources; the limit is ${String(SOURCES_MAX)}`,
        );
      }
      return sources;
    });
  }

  request(source: LogSource, options: LogOptions): StreamRequest {
    return { kind: 'logs', ...options, ...source };
  }

  task(taskId: string): LogTask {
    return this.controlPlane.view((tx) => {
      const task = tx.get('task', taskId);
      const node = task?.nodeId === undefined ? undefined : tx.get('node', task.nodeId);
      return {
        id: taskId,
        service: task?.serviceName ?? '',
        slot: task?.slot ?? 0,
        nodeId: task?.nodeId ?? '',
        node: node === undefined ? (task?.nodeId ?? '') : nodeName(node),
        version: task?.specVersion ?? 0,
      };
    });
  }

  #nodeTasks(tx: ReadTx, ref: string, withPrevious: boolean): Task[] {
    const node = findNode(tx, ref, this.controlPlane.nodeId);
    return tx.tasksByNode(node.id).filter(({ status }) => withPrevious || !isTerminalState(status.state));
  }
}

function stackServices(tx: ReadTx, name: string): Service[] {
  const services = servicesOfStack(tx, name).filter(({ pendingDelete }) => pendingDelete !== true);
  if (services.length === 0) {
    throw new SwarmError('not_found', `stack ${name} has no services`);
  }
  return services;
}

function uniqueIds(tasks: readonly Task[]): string[] {
  return [...new Set(tasks.map(({ id }) => id))];
}
