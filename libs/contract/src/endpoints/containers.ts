import { z } from 'zod';

import { endpoint } from '../schemas/endpoint.ts';
import { NodeQuery, hostPage, nodeShape } from '../schemas/host-lists.ts';
import { QueryFlag, QueryList, Ref, listShape, queryInt } from '../schemas/query.ts';

const ContainerState = z.enum(['created', 'running', 'paused', 'restarting', 'removing', 'exited', 'dead']);

/** A task, Compose or standalone container on a host. */
export const ContainerView = z.object({
  id: z.string(),
  name: z.string(),
  ...nodeShape,
  image: z.string(),
  imageId: z.string(),
  command: z.array(z.string()),
  createdAtMs: z.number(),
  state: ContainerState,
  exitCode: z.int(),
  isOomKilled: z.boolean(),
  /** Why the last start failed. */
  error: z.string().optional(),
  startedAtMs: z.number().optional(),
  finishedAtMs: z.number().optional(),
  /** Absent without a health check. */
  health: z.enum(['starting', 'healthy', 'unhealthy']).optional(),
  labels: z.record(z.string(), z.string()),
  networks: z.array(z.string()),
  ports: z.array(
    z.object({ hostIp: z.string(), publishedPort: z.int(), targetPort: z.int(), protocol: z.string() }),
  ),
  mounts: z.array(
    z.object({
      type: z.enum(['bind', 'volume', 'tmpfs']),
      /** Name of a volume, or path on the host. */
      source: z.string(),
      target: z.string(),
      isReadOnly: z.boolean(),
    }),
  ),
  /**
   * Absent for a container outside any service. Only such containers can be started, stopped and removed through this
   * API.
   */
  task: z.object({ id: z.string(), serviceId: z.string(), serviceName: z.string() }).optional(),
  /** Set for containers created by `docker compose`. */
  compose: z.object({ project: z.string(), service: z.string() }).optional(),
  /** The current memory usage and total CPU time of a running container. */
  memoryBytes: z.number().optional(),
  cpuSecondsTotal: z.number().optional(),
});
export type ContainerView = z.infer<typeof ContainerView>;

const params = z.strictObject({ container: Ref });
const ContainerResult = z.object({ ...nodeShape, container: z.string() });
/** Defaults to the container's stop timeout, usually 10. */
const timeoutSeconds = z.int().min(0).max(20).optional();

export const containerEndpoints = {
  listContainers: endpoint({
    method: 'GET',
    path: '/containers',
    tag: 'containers',
    summary: 'List task, Compose and standalone containers on all or selected nodes',
    access: 'node.read',
    scope: 'cluster',
    query: z.strictObject({
      ...listShape,
      /** Node IDs or names. Defaults to all nodes. */
      node: QueryList.optional(),
      state: z
        .union([ContainerState, z.array(ContainerState)])
        .transform((value) => (typeof value === 'string' ? [value] : value))
        .optional(),
      /** `task`: belongs to a service. `compose`: belongs to a Compose project. `plain`: neither. */
      kind: z.enum(['task', 'compose', 'plain']).optional(),
    }),
    response: hostPage(ContainerView),
  }),
  startContainer: endpoint({
    method: 'POST',
    path: '/containers/:container/start',
    tag: 'containers',
    summary: 'Start a container that does not belong to a service',
    access: 'container.write',
    scope: 'cluster',
    params,
    query: NodeQuery,
    response: ContainerResult,
  }),
  stopContainer: endpoint({
    method: 'POST',
    path: '/containers/:container/stop',
    tag: 'containers',
    summary: 'Stop a container that does not belong to a service',
    access: 'container.write',
    scope: 'cluster',
    params,
    query: NodeQuery,
    body: z.strictObject({ timeoutSeconds }).optional(),
    response: ContainerResult,
  }),
  restartContainer: endpoint({
    method: 'POST',
    path: '/containers/:container/restart',
    tag: 'containers',
    summary: 'Restart a container that does not belong to a service',
    access: 'container.write',
    scope: 'cluster',
    params,
    query: NodeQuery,
    body: z.strictObject({ timeoutSeconds }).optional(),
    response: ContainerResult,
  }),
  removeContainer: endpoint({
    method: 'DELETE',
    path: '/containers/:container',
    tag: 'containers',
    summary: 'Remove a container that does not belong to a service. A running container requires `force`',
    access: 'container.write',
    scope: 'cluster',
    params,
    query: z.strictObject({
      node: Ref,
      force: QueryFlag.optional(),
      /** Also removes its anonymous volumes. */
      volumes: QueryFlag.optional(),
    }),
    response: ContainerResult,
  }),
  getContainerLogs: endpoint({
    method: 'GET',
    path: '/containers/:container/logs',
    tag: 'containers',
    summary: 'Get the last log lines of a container',
    access: 'container.logs',
    scope: 'cluster',
    params,
    query: z.strictObject({
      node: Ref,
      /** Default 100. */
      tail: queryInt(0, 10_000).optional(),
      sinceMs: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
      untilMs: queryInt(0, Number.MAX_SAFE_INTEGER).optional(),
    }),
    response: z.object({
      lines: z.array(
        z.object({
          /** Nanoseconds since the epoch as a decimal string. */
          tsNs: z.string(),
          stream: z.enum(['stdout', 'stderr']),
          text: z.string(),
        }),
      ),
    }),
  }),
};
