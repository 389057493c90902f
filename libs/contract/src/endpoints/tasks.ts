import { z } from 'zod';

import { TaskState } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { MissingNode, nodeShape } from '../schemas/host-lists.ts';
import { QueryFlag, QueryList, Ref, listShape, page, queryInt } from '../schemas/query.ts';
import { TaskView } from '../schemas/views.ts';
import { ExplainView } from '../schemas/why.ts';
import { LogsPage } from '../sockets/logs.ts';
import { taskFileEndpoints } from './task-files.ts';

/** One run of a health check. */
const Probe = z.object({
  startedAtMs: z.number(),
  finishedAtMs: z.number(),
  /** 0 means healthy. */
  exitCode: z.int(),
  output: z.string(),
});

/** An ended task whose logs can be read. */
const EndedTask = z.object({
  id: z.string(),
  serviceId: z.string(),
  service: z.string(),
  /** 0 for tasks of global services. */
  slot: z.int(),
  ...nodeShape,
  startedAtMs: z.int().optional(),
  endedAtMs: z.int(),
  exitCode: z.int().optional(),
  /** This and `expiresAtMs` are absent while the task is in the task history, where its logs do not expire. */
  sizeBytes: z.int().optional(),
  expiresAtMs: z.int().optional(),
});

export const taskEndpoints = {
  listTasks: endpoint({
    method: 'GET',
    path: '/tasks',
    tag: 'tasks',
    summary: 'List tasks, including the task history, newest first in each slot',
    access: 'task.read',
    scope: 'project',
    query: z.strictObject({
      ...listShape,
      /** Service IDs or names. */
      service: QueryList.optional(),
      /** Node IDs or names. `self` is the node that serves the request. */
      node: QueryList.optional(),
      stack: z.string().max(63).optional(),
      slot: queryInt(0, 1_000_000).optional(),
      state: z
        .union([TaskState, z.array(TaskState)])
        .transform((value) => (typeof value === 'string' ? [value] : value))
        .optional(),
      desiredState: z
        .union([TaskState, z.array(TaskState)])
        .transform((value) => (typeof value === 'string' ? [value] : value))
        .optional(),
      /** Selects tasks that were created from the service's current spec. */
      upToDate: QueryFlag.optional(),
      /** Selects the one-off tasks, which are omitted otherwise. */
      oneOff: QueryFlag.optional(),
    }),
    response: page(TaskView),
  }),
  explainTask: endpoint({
    method: 'GET',
    path: '/tasks/:task/explain',
    tag: 'tasks',
    summary: 'Diagnose a task: the problem, its start time, its cause and a remedy',
    access: 'task.read',
    scope: 'project',
    params: z.strictObject({ task: Ref }),
    response: ExplainView,
  }),
  getTask: endpoint({
    method: 'GET',
    path: '/tasks/:task',
    tag: 'tasks',
    summary: 'Get a task',
    access: 'task.read',
    scope: 'project',
    params: z.strictObject({ task: Ref }),
    response: TaskView,
  }),
  getTaskProbes: endpoint({
    method: 'GET',
    path: '/tasks/:task/probes',
    tag: 'tasks',
    summary: 'Get the recent health checks of a task with their output',
    access: 'task.logs',
    scope: 'project',
    params: z.strictObject({ task: Ref }),
    response: z.object({
      /** Oldest first. Empty without a health check or before its first run. */
      probes: z.array(Probe),
    }),
  }),
  ...taskFileEndpoints,
  getLogs: endpoint({
    method: 'GET',
    path: '/logs',
    tag: 'logs',
    summary:
      'Get the last log lines of services, stacks, tasks or nodes, merged by time. To follow logs, use the WebSocket /logs/stream',
    access: 'task.logs',
    scope: 'project',
    query: z.strictObject({
      service: QueryList.optional(),
      stack: QueryList.optional(),
      task: QueryList.optional(),
      node: QueryList.optional(),
      /** `true` includes the ended tasks of nodes. `false` omits the retained logs of tasks that no longer exist. */
      previous: QueryFlag.optional(),
      tail: queryInt(0, 10_000).optional(),
      sinceMs: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
      untilMs: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
      stdout: QueryFlag.optional(),
      stderr: QueryFlag.optional(),
    }),
    response: LogsPage,
  }),
  listEndedTasks: endpoint({
    method: 'GET',
    path: '/logs/tasks',
    tag: 'logs',
    summary:
      'List the ended tasks that have logs, newest first, including those of removed services. The result is the union of the filters',
    access: 'task.logs',
    scope: 'project',
    query: z.strictObject({
      /** Service IDs or names. */
      service: QueryList.optional(),
      stack: QueryList.optional(),
      /** Task IDs or ID prefixes. */
      task: QueryList.optional(),
      node: QueryList.optional(),
      /** Selects tasks that ran at some time in this range. */
      sinceMs: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
      untilMs: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
      /** Default: 100. */
      limit: queryInt(1, 1_000).optional(),
    }),
    response: z.object({
      items: z.array(EndedTask),
      /** The number of matches, including those beyond the limit. */
      total: z.int(),
      /** Nodes that may have more. */
      missing: z.array(MissingNode),
    }),
  }),
};
