import { Inject, Injectable } from '@nestjs/common';
import type { LogsSelect } from '@skep/contract';
import type { ControlPlane, StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';
import { isTerminalState, isClientRun, originServiceIdOf, type Service, type Task } from '@skep/model';
import { resolveService, resolveTask } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import { findNode, nodeName } from '../core/lookup.ts';
import { CONTROL_PLANE } from '../core/tokens.ts';
import { servicesOfStack } from '../views/views.ts';

/** Maximum number of streams per reader. */
const SOURCES_MAX = 200;

/** A service, including its future tasks, one task, or the retained logs of tasks that no longer exist. */
export type LogSource =
  | { readonly serviceId: string }
  | { readonly taskId: string }
  | { readonly retained: { taskId: string; nodeId: string }[] };

/** The task metadata that accompanies log lines. */
export interface LogTask {
  readonly id: string;
  readonly service: string;
  readonly slot: number;
  readonly nodeId: string;
  readonly node: string;
  readonly version: number;
}

export type LogOptions = Omit<
  Extract<StreamRequest, { kind: 'logs' }>,
  'kind' | 'taskId' | 'serviceId' | 'retained'
>;

/** Resolves a selection of names and IDs to log sources. */
@Injectable()
export class LogSources {
  constructor(@Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane) {}

  /** Returns the sources in the store. @throws SwarmError as {@link sourcesOf} does. */
  find(select: LogsSelect): LogSource[] {
    return this.controlPlane.view((tx) => sourcesOf(tx, select, this.controlPlane.nodeId));
  }

  request(source: LogSource, options: LogOptions): StreamRequest {
    return { kind: 'logs', ...options, ...source };
  }

  task(taskId: string): LogTask {
    return this.controlPlane.view((tx) => logTaskOf(tx, taskId));
  }
}

export function logTaskOf(tx: ReadTx, taskId: string): LogTask {
  const task = tx.get('task', taskId);
  return {
    id: taskId,
    service: task?.serviceName ?? '',
    slot: task?.slot ?? 0,
    nodeId: task?.nodeId ?? '',
    node: nodeNameOf(tx, task?.nodeId ?? ''),
    version: task?.specVersion ?? 0,
  };
}

/** Returns `web.3`, or `web@node` for a global service. */
export function slotNameOf({ service, slot, node }: LogTask): string {
  return slot > 0 ? `${service}.${String(slot)}` : `${service}@${node}`;
}

/** Whether `omit` names the task's slot, with or without the stack prefix. */
export function isOmitted(task: LogTask, omit: readonly string[] = []): boolean {
  const name = slotNameOf(task);
  return omit.includes(name) || omit.includes(name.slice(task.service.indexOf('_') + 1));
}

/** @throws SwarmError `not_found` for an unknown name, `resource_exhausted` for too many sources. */
export function sourcesOf(tx: ReadTx, select: LogsSelect, ownNodeId: string): LogSource[] {
  const services = [
    ...(select.services ?? []).map((ref) => resolveService(tx, ref)),
    ...(select.stacks ?? []).flatMap((name) => stackServices(tx, name)),
  ];
  const tasks = [
    ...(select.tasks ?? []).map((ref) => resolveTask(tx, ref)),
    ...(select.nodes ?? [])
      .flatMap((ref) => tx.tasksByNode(findNode(tx, ref, ownNodeId).id))
      .filter((task) => !isClientRun(task))
      .filter(({ status }) => select.previous === true || !isTerminalState(status.state)),
  ];
  const serviceIds = new Set(services.map(({ id }) => id));
  const sources: LogSource[] = [
    ...[...serviceIds].map((serviceId) => ({ serviceId })),
    ...uniqueIds(tasks.filter((task) => !serviceIds.has(originServiceIdOf(task)))).map((taskId) => ({
      taskId,
    })),
  ];
  if (sources.length > SOURCES_MAX) {
    throw new SwarmError(
      'resource_exhausted',
      `the selection has ${String(sources.length)} log sources; the limit is ${String(SOURCES_MAX)}`,
    );
  }
  return sources;
}

/** Returns the name of a node, or its ID if it was removed. */
export function nodeNameOf(tx: ReadTx, nodeId: string): string {
  const node = tx.get('node', nodeId);
  return node === undefined ? nodeId : nodeName(node);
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
