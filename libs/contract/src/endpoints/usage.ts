import { z } from 'zod';

import { NodeState } from '@skep/model';

import { endpoint } from '../endpoint.ts';
import { QueryList, listShape, page } from '../query.ts';
import { renamedFrom } from '../renamed-fields.ts';

/** What is left out is not known: not counted by the host, not measured yet, or not told for some time. */
const figure = z.number().nonnegative().optional();

const measured = {
  /** Time of the measurement, and the time until the next: who asks at this pace can draw a line. */
  atMs: z.int(),
  intervalMs: renamedFrom('everyMs', z.int()),
};

/** Averages since the measurement before. */
const traffic = {
  receivedBytesPerSecond: figure,
  sentBytesPerSecond: figure,
};

const containers = {
  /** Processors that were busy with it, on average since the measurement before: 1.5 is one and a half. */
  cpusUsed: figure,
  /** Without the page cache that could go at once, as `docker stats` shows it. */
  memoryUsedBytes: figure,
  ...traffic,
  readBytesPerSecond: figure,
  writtenBytesPerSecond: figure,
  pids: figure,
};

export const TaskUsage = z.object({
  id: z.string(),
  /** `web.1`; tasks of global services carry the node. */
  name: z.string(),
  serviceId: z.string(),
  serviceName: z.string(),
  nodeId: z.string(),
  nodeName: z.string(),
  /** What it may use: its own limits, or all that its node has. */
  cpuLimit: figure,
  memoryLimitBytes: figure,
  usage: renamedFrom(
    'use',
    z
      .object({
        ...measured,
        ...containers,
        /** Since the container started. */
        cpuSecondsTotal: figure,
        receivedBytesTotal: figure,
        sentBytesTotal: figure,
        readBytesTotal: figure,
        writtenBytesTotal: figure,
        oomKillsTotal: figure,
      })
      .optional(),
  ),
});
export type TaskUsage = z.infer<typeof TaskUsage>;

export const ServiceUsage = z.object({
  id: z.string(),
  name: z.string(),
  /** Running tasks, and those of them that `usage` is the sum of. */
  tasks: z.int(),
  tasksMeasured: z.int(),
  usage: renamedFrom('use', z.object({ ...measured, ...containers }).optional()),
});
export type ServiceUsage = z.infer<typeof ServiceUsage>;

export const NodeUsage = z.object({
  id: z.string(),
  name: z.string(),
  state: NodeState,
  /** Running tasks. */
  tasks: z.int(),
  /** What these have reserved, of what the node has. */
  memoryReservedBytes: z.int(),
  memoryTotalBytes: z.int(),
  /** Of the whole host, with all that is no task. */
  usage: renamedFrom(
    'use',
    z
      .object({
        ...measured,
        cpus: figure,
        cpusUsed: figure,
        load1: figure,
        load5: figure,
        load15: figure,
        memoryBytes: figure,
        memoryUsedBytes: figure,
        /** Of the file system that holds images, containers and volumes. */
        diskBytes: figure,
        diskUsedBytes: figure,
        files: figure,
        filesUsed: figure,
        ...traffic,
      })
      .optional(),
  ),
});
export type NodeUsage = z.infer<typeof NodeUsage>;

/** The largest first, those that are not known last. Such a list has one page. */
const sortBy = <const Name extends string>(
  names: readonly Name[],
): z.ZodOptional<z.ZodEnum<{ [Key in Name]: Key }>> => z.enum(names).optional();

export const CONTAINER_USE_NAMES = [
  'cpusUsed',
  'memoryUsedBytes',
  'receivedBytesPerSecond',
  'sentBytesPerSecond',
  'readBytesPerSecond',
  'writtenBytesPerSecond',
  'pids',
] as const;

const NODE_USE_NAMES = [
  'cpusUsed',
  'load1',
  'memoryUsedBytes',
  'diskUsedBytes',
  'receivedBytesPerSecond',
  'sentBytesPerSecond',
] as const;

export const usageEndpoints = {
  listNodeUsage: endpoint({
    method: 'GET',
    path: '/usage/nodes',
    tag: 'usage',
    summary: 'List the current CPU, memory, disk and network usage of nodes',
    access: 'node.read',
    isAtLeader: true,
    query: z.strictObject({ ...listShape, sort: sortBy(NODE_USE_NAMES) }),
    response: page(NodeUsage),
  }),
  listServiceUsage: endpoint({
    method: 'GET',
    path: '/usage/services',
    tag: 'usage',
    summary: 'List the current resource usage of services, summed over their running tasks',
    access: 'service.read',
    isAtLeader: true,
    query: z.strictObject({ ...listShape, sort: sortBy(CONTAINER_USE_NAMES) }),
    response: page(ServiceUsage),
  }),
  listTaskUsage: endpoint({
    method: 'GET',
    path: '/usage/tasks',
    tag: 'usage',
    summary: 'List the current resource usage of running tasks',
    access: 'task.read',
    isAtLeader: true,
    query: z.strictObject({
      ...listShape,
      /** Ids or names of services. */
      service: QueryList.optional(),
      /** Ids or names of nodes. */
      node: QueryList.optional(),
      sort: sortBy(CONTAINER_USE_NAMES),
    }),
    response: page(TaskUsage),
  }),
};
