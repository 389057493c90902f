import { z } from 'zod';

import { NodeState } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { QueryList, listShape, page } from '../schemas/query.ts';

/** Absent if unknown: the host does not track it, has not measured it yet, or has not reported it recently. */
const metric = z.number().nonnegative().optional();

const measured = {
  /** The time of the sample and the reporting interval. Polling at this interval gives a continuous series. */
  atMs: z.int(),
  intervalMs: z.int(),
};

/** Averages since the previous sample. */
const traffic = {
  receivedBytesPerSecond: metric,
  sentBytesPerSecond: metric,
};

const containers = {
  /** The average number of busy CPUs since the previous sample, such as 1.5. */
  cpusUsed: metric,
  /** Excludes reclaimable page cache, as in `docker stats`. */
  memoryUsedBytes: metric,
  ...traffic,
  readBytesPerSecond: metric,
  writtenBytesPerSecond: metric,
  pids: metric,
};

export const TaskUsage = z.object({
  id: z.string(),
  /** Such as `web.1`. Tasks of global services have the node instead of a slot. */
  name: z.string(),
  serviceId: z.string(),
  serviceName: z.string(),
  nodeId: z.string(),
  nodeName: z.string(),
  /** The task's limits, or else the capacity of its node. */
  cpuLimit: metric,
  memoryLimitBytes: metric,
  usage: z
    .object({
      ...measured,
      ...containers,
      /** Since the container started. */
      cpuSecondsTotal: metric,
      receivedBytesTotal: metric,
      sentBytesTotal: metric,
      readBytesTotal: metric,
      writtenBytesTotal: metric,
      oomKillsTotal: metric,
    })
    .optional(),
});
export type TaskUsage = z.infer<typeof TaskUsage>;

export const ServiceUsage = z.object({
  id: z.string(),
  name: z.string(),
  /** The number of running tasks, and how many of them `usage` sums. */
  tasks: z.int(),
  tasksMeasured: z.int(),
  usage: z.object({ ...measured, ...containers }).optional(),
});
export type ServiceUsage = z.infer<typeof ServiceUsage>;

export const NodeUsage = z.object({
  id: z.string(),
  name: z.string(),
  state: NodeState,
  /** Running tasks. */
  tasks: z.int(),
  /** The memory that the running tasks reserve, and the node's total. */
  memoryReservedBytes: z.int(),
  memoryTotalBytes: z.int(),
  /** The usage of the entire host, including processes outside tasks. */
  usage: z
    .object({
      ...measured,
      cpus: metric,
      cpusUsed: metric,
      load1: metric,
      load5: metric,
      load15: metric,
      memoryBytes: metric,
      memoryUsedBytes: metric,
      /** Describes the filesystem that holds images, containers and volumes. */
      diskBytes: metric,
      diskUsedBytes: metric,
      files: metric,
      filesUsed: metric,
      ...traffic,
    })
    .optional(),
});
export type NodeUsage = z.infer<typeof NodeUsage>;

/** Sorts in descending order, with unknown values last. A sorted list has only one page. */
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

const NODE_USAGE_NAMES = [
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
    scope: 'cluster',
    isAtLeader: true,
    query: z.strictObject({ ...listShape, sort: sortBy(NODE_USAGE_NAMES) }),
    response: page(NodeUsage),
  }),
  listServiceUsage: endpoint({
    method: 'GET',
    path: '/usage/services',
    tag: 'usage',
    summary: 'List the current resource usage of services, summed over their running tasks',
    access: 'service.read',
    scope: 'project',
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
    scope: 'project',
    isAtLeader: true,
    query: z.strictObject({
      ...listShape,
      /** Service IDs or names. */
      service: QueryList.optional(),
      /** Node IDs or names. */
      node: QueryList.optional(),
      sort: sortBy(CONTAINER_USE_NAMES),
    }),
    response: page(TaskUsage),
  }),
};
