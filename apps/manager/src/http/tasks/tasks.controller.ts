import { Controller, Inject, type StreamableFile } from '@nestjs/common';
import { mask, type RequestOf, type ResponseOf, type TaskView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { isSwarmError, type Clock } from '@skep/kernel';
import { shownDesiredState, type Task } from '@skep/model';
import { isTaskCurrent } from '@skep/orchestrator';
import { resolveService, resolveTask } from '@skep/orchestrator/core/commands/resolve';
import { taskFacts, taskProblem, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { HostsService } from '../../agents/hosts.service.ts';
import { Localized } from '../../core/localized.decorator.ts';
import { findNode, taskName } from '../../core/lookup.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { Handles, Input } from '../../request/endpoint.decorator.ts';
import { listResponse } from '../../request/list-response.ts';
import { isAny, toPage, type ListFacts } from '../../request/list.ts';
import { snapshotNodes, problemOfTask, withWhy } from '../../views/findings.ts';
import { servicesOfStack } from '../../views/views.ts';
import { EndedTasks } from '../../ws/ended-tasks.ts';
import { LogCollector } from '../../ws/log-collector.ts';

/** The console shows the rest of the task while it waits. */
const PROBES_MS = 5_000;

@Controller()
export class TasksController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LogCollector) private readonly logs: LogCollector,
    @Inject(EndedTasks) private readonly endedTasks: EndedTasks,
    @Inject(HostsService) private readonly hosts: HostsService,
  ) {}

  @Handles('listTasks')
  list(@Input() { query }: RequestOf<'listTasks'>, @Localized() reader: Reader): Promise<StreamableFile> {
    const { page, nodeOf } = this.controlPlane.view((tx) => {
      const tasks = this.#candidates(tx, query).filter((task) => matchesTask(tx, task, query));
      const found = toPage(tasks, query, (task) => factsOf(task, query.label !== undefined));
      return { page: { ...found, rev: tx.logIndex }, nodeOf: snapshotNodes(tx) };
    });
    const nowMs = this.clock.nowMs();
    return listResponse(page, (task) =>
      JSON.stringify(withWhy(toTaskView(task), taskProblem(taskFacts(task), nodeOf, nowMs), reader)),
    );
  }

  @Handles('getTask')
  get(@Input() { params }: RequestOf<'getTask'>, @Localized() reader: Reader): TaskView {
    return this.controlPlane.view((tx) => this.#withWhy(tx, resolveTask(tx, params.task), reader));
  }

  #withWhy(tx: ReadTx, task: Task, reader: Reader): TaskView {
    return withWhy(toTaskView(task), problemOfTask(tx, task, this.clock.nowMs()), reader);
  }

  @Handles('getTaskProbes')
  async probes(@Input() { params }: RequestOf<'getTaskProbes'>): Promise<ResponseOf<'getTaskProbes'>> {
    const { nodeId, status } = this.controlPlane.view((tx) => resolveTask(tx, params.task));
    const container = status.container?.containerId;
    if (nodeId === undefined || container === undefined) {
      return { probes: [] };
    }
    return { probes: await this.hosts.send(nodeId, { ask: 'probes', container }, PROBES_MS) };
  }

  @Handles('getLogs')
  getLogs(@Input() { query }: RequestOf<'getLogs'>): Promise<ResponseOf<'getLogs'>> {
    return this.logs.collect(query);
  }

  @Handles('listEndedTasks')
  listEnded(@Input() { query }: RequestOf<'listEndedTasks'>): Promise<ResponseOf<'listEndedTasks'>> {
    return this.endedTasks.list(query);
  }

  /** Narrows the tasks by index. Unknown names and IDs match nothing, as in Docker's filters. */
  #candidates(tx: ReadTx, query: RequestOf<'listTasks'>['query']): Task[] {
    const { service, node, stack } = query;
    const sets: Task[][] = [];
    const tasksOf = ({ id }: { readonly id: string }): Task[] =>
      query.oneOff === true
        ? tx.list('task').filter(({ oneOff }) => oneOff?.serviceId === id)
        : tx.tasksByService(id);
    if (service !== undefined) {
      sets.push(service.flatMap((ref) => orNothing(() => resolveService(tx, ref))).flatMap(tasksOf));
    }
    if (stack !== undefined) {
      sets.push(servicesOfStack(tx, stack).flatMap(tasksOf));
    }
    if (node !== undefined) {
      sets.push(
        node
          .flatMap((ref) => orNothing(() => findNode(tx, ref, this.controlPlane.nodeId)))
          .flatMap(({ id }) => tx.tasksByNode(id)),
      );
    }
    const [first, ...rest] = sets;
    if (first === undefined) {
      return tx.list('task');
    }
    const others = rest.map((tasks) => new Set(tasks.map(({ id }) => id)));
    return [...new Set(first)].filter(({ id }) => others.every((ids) => ids.has(id)));
  }
}

const toTaskView = (task: Task): Task => ({
  ...withoutClientData(task),
  desiredState: shownDesiredState(task),
});

/**
 * The address of a client is for readers of the audit log only. Its variables can be personal credentials, so they are
 * masked for every role, regardless of the cluster's setting.
 */
function withoutClientData(task: Task): Task {
  const { oneOff } = task;
  return oneOff === undefined
    ? task
    : { ...task, oneOff: { ...mask(oneOff), actor: { ...oneOff.actor, from: '' } } };
}

function orNothing<T>(find: () => T): T[] {
  try {
    return [find()];
  } catch (error: unknown) {
    if (isSwarmError(error, 'not_found')) {
      return [];
    }
    throw error;
  }
}

function matchesTask(tx: ReadTx, task: Task, query: RequestOf<'listTasks'>['query']): boolean {
  const { slot, state, desiredState, upToDate, oneOff = false } = query;
  return (
    oneOff === (task.oneOff !== undefined) &&
    (slot === undefined || task.slot === slot) &&
    isAny(state, (value) => task.status.state === value) &&
    isAny(desiredState, (value) => shownDesiredState(task) === value) &&
    (upToDate !== true || isUpToDate(tx, task))
  );
}

/** Compares the content: a rollback of only the replica count keeps the tasks, and clients wait for them. */
function isUpToDate(tx: ReadTx, task: Task): boolean {
  const service = tx.get('service', task.serviceId);
  return service !== undefined && isTaskCurrent(service, task);
}

/** Merges the labels of the task's container and service, as Docker shows them. */
function labelsOf(task: Task): Record<string, string> {
  return { ...task.spec.container.labels, ...task.labels };
}

/** Sorts by service and slot, newest first. Merging labels allocates for each task, and few lists filter by label. */
function factsOf(task: Task, needsLabels: boolean): ListFacts {
  const slot = String(task.slot).padStart(7, '0');
  const age = String(Number.MAX_SAFE_INTEGER - task.createdAtMs);
  const sortKey = [task.serviceName, slot, task.slot === 0 ? (task.nodeId ?? '') : '', age].join('\0');
  return { id: task.id, name: taskName(task), labels: needsLabels ? labelsOf(task) : undefined, sortKey };
}
