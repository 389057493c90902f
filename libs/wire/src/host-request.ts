import { z } from 'zod';

import { RegistryCredentials } from '@skep/model';

import { BUILD_REQUESTS, BUILD_RESPONSES } from './builds.ts';
import { RetainedLogsFilter, RetainedLogsPage, RetainedTask } from './retained-logs.ts';
import { VOLUME_SET_REQUESTS, VOLUME_SET_RESPONSES } from './volume-sets.ts';
import { VOLUME_REQUESTS, VOLUME_RESPONSES } from './volumes.ts';

const DISK_REQUESTS = [
  z.strictObject({ ask: z.literal('diskUsage') }),
  /** Removes the entries that no build uses and that share no layer with an image. */
  z.strictObject({ ask: z.literal('pruneBuildCache') }),
  z.strictObject({ ask: z.literal('removeRetainedLogs'), taskId: z.string().min(1).max(256) }),
] as const;

const DISK_RESPONSES = {
  /** The sizes that the lists of containers, images and volumes lack. */
  diskUsage: z.object({
    containers: z.array(z.object({ id: z.string(), writableBytes: z.number(), logBytes: z.number() })),
    /** The sizes exclude layers that belong to an image. */
    buildCache: z.object({ count: z.int(), sizeBytes: z.number(), reclaimableBytes: z.number() }),
    retainedLogs: z.array(RetainedTask.pick({ taskId: true, service: true, sizeBytes: true })),
  }),
  pruneBuildCache: z.null(),
  removeRetainedLogs: z.null(),
} as const;

const Path = z.string().max(4096);
const Name = z.string().min(1).max(256);

/**
 * A query or command from a manager about an agent's host. `ask` is the request type. The response is one JSON
 * document.
 */
export const HostRequest = z.discriminatedUnion('ask', [
  /** What a node decodes any other request to. It fails that request, and keeps its session. */
  z.strictObject({ ask: z.literal('unknown') }),
  z.strictObject({ ask: z.literal('containers') }),
  z.strictObject({ ask: z.literal('images') }),
  /** `measure` recomputes the volume sizes. Otherwise the response has the cached sizes. */
  z.strictObject({
    ask: z.literal('volumes'),
    measure: z.boolean(),
    /** Also lists the data directories on local disks, with their paths as names. */
    withDirectories: z.boolean().optional(),
  }),
  z.strictObject({ ask: z.literal('files'), volume: Name, path: Path }),
  /** The latest health check results of a container. */
  z.strictObject({ ask: z.literal('probes'), container: Name }),
  z.strictObject({ ask: z.literal('retainedLogs'), filter: RetainedLogsFilter }),
  /** The next four requests are rejected for the container of a task. */
  z.strictObject({ ask: z.literal('startContainer'), container: Name }),
  z.strictObject({ ask: z.literal('stopContainer'), container: Name, timeoutSeconds: z.int().optional() }),
  z.strictObject({ ask: z.literal('restartContainer'), container: Name, timeoutSeconds: z.int().optional() }),
  z.strictObject({
    ask: z.literal('removeContainer'),
    container: Name,
    force: z.boolean(),
    /** Also removes its anonymous volumes. */
    withVolumes: z.boolean(),
  }),
  /** Long poll: responds when the pull finishes or after a short time. Repeating the request follows the same pull. */
  z.strictObject({
    ask: z.literal('pullImage'),
    image: z.string().min(1).max(1024),
    /** Registry credentials, tried in order. An anonymous pull comes last. */
    logins: z.array(RegistryCredentials).max(10),
    /** The local tag for an image that is pulled by digest. */
    tag: z.string().min(1).max(1024).optional(),
  }),
  /** Resolves a reference to its current digest in the registry, without pulling. */
  z.strictObject({
    ask: z.literal('resolveImage'),
    image: z.string().min(1).max(1024),
    logins: z.array(RegistryCredentials).max(10),
  }),
  /** The tags of a repository in its registry, newest versions first. */
  z.strictObject({
    ask: z.literal('imageTags'),
    image: z.string().min(1).max(1024),
    logins: z.array(RegistryCredentials).max(10),
  }),
  /** The digest of an image in its registry, and its cosign signatures. */
  z.strictObject({
    ask: z.literal('imageSignatures'),
    image: z.string().min(1).max(1024),
    logins: z.array(RegistryCredentials).max(10),
  }),
  /** Whether one of the programs is on the PATH. */
  z.strictObject({
    ask: z.literal('hasProgram'),
    names: z.array(z.string().regex(/^[a-z][a-z0-9-]{0,99}$/)).max(4),
  }),
  z.strictObject({ ask: z.literal('removeImage'), image: z.string().min(1).max(1024), force: z.boolean() }),
  z.strictObject({
    ask: z.literal('removeVolume'),
    volume: Name,
    /** First remove the containers of ended tasks that mount it. */
    withEndedTasks: z.boolean().optional(),
  }),
  ...VOLUME_REQUESTS,
  ...VOLUME_SET_REQUESTS,
  ...BUILD_REQUESTS,
  ...DISK_REQUESTS,
  /** A phase of a CA rotation: trust exactly these roots, and use a certificate from the first. */
  z.strictObject({ ask: z.literal('applyTrust'), caPem: z.string().max(65_536) }),
]);
export type HostRequest = z.infer<typeof HostRequest>;

/** A container on a host. Response schemas ignore unknown fields, but an unknown enum value fails validation. */
export const HostContainer = z.object({
  id: z.string(),
  name: z.string(),
  image: z.string(),
  imageId: z.string(),
  command: z.array(z.string()),
  createdAtMs: z.number(),
  state: z.enum(['created', 'running', 'paused', 'restarting', 'removing', 'exited', 'dead']),
  exitCode: z.int(),
  isOomKilled: z.boolean(),
  /** The error of the last failed start, or empty. */
  error: z.string(),
  /** 0 if it never started. */
  startedAtMs: z.number(),
  finishedAtMs: z.number(),
  health: z.enum(['none', 'starting', 'healthy', 'unhealthy']),
  labels: z.record(z.string(), z.string()),
  networks: z.array(z.string()),
  ports: z.array(
    z.object({
      hostIp: z.string(),
      publishedPort: z.int(),
      targetPort: z.int(),
      protocol: z.string(),
    }),
  ),
  mounts: z.array(
    z.object({
      type: z.enum(['bind', 'volume', 'tmpfs']),
      source: z.string(),
      target: z.string(),
      isReadOnly: z.boolean(),
    }),
  ),
  taskId: z.string().optional(),
  /** Set only while the container runs. */
  memoryBytes: z.number().optional(),
  cpuSecondsTotal: z.number().optional(),
});
export type HostContainer = z.infer<typeof HostContainer>;

/** A container that uses an image or a volume. */
export const ContainerReference = z.object({
  containerId: z.string(),
  name: z.string(),
  isRunning: z.boolean(),
  taskId: z.string().optional(),
});
export type ContainerReference = z.infer<typeof ContainerReference>;

export const HostImage = z.object({
  id: z.string(),
  /** The manifest digest, by which peers fetch the image. */
  manifest: z.string().optional(),
  /** Whether the image is known to exist in a registry. If absent, true when the image has a digest. */
  isInRegistry: z.boolean().optional(),
  tags: z.array(z.string()),
  digests: z.array(z.string()),
  createdAtMs: z.number(),
  /** Unpacked layers, base first. Images share layers, so a removal frees only the unshared ones. */
  layers: z.array(z.object({ digest: z.string(), sizeBytes: z.number() })),
  architecture: z.string(),
  os: z.string(),
  labels: z.record(z.string(), z.string()),
  usedBy: z.array(ContainerReference),
});
export type HostImage = z.infer<typeof HostImage>;

export const HostVolume = z.object({
  name: z.string(),
  driver: z.string(),
  createdAtMs: z.number(),
  labels: z.record(z.string(), z.string()),
  isAnonymous: z.boolean(),
  /** The remote source of a volume that is not stored on the host, such as `nfs :/share`. */
  mountedFrom: z.string().optional(),
  /** Identifies the data across moves. */
  dataId: z.string().optional(),
  sizeBytes: z.number().optional(),
  measuredAtMs: z.number().optional(),
  usedBy: z.array(ContainerReference),
});
export type HostVolume = z.infer<typeof HostVolume>;

/** Maximum entries in one directory listing. */
export const FILES_MAX = 10_000;

export const VolumeFile = z.object({
  name: z.string(),
  type: z.enum(['file', 'folder', 'link', 'other']),
  sizeBytes: z.number(),
  /** Permission bits of st_mode. */
  mode: z.int(),
  uid: z.int(),
  gid: z.int(),
  modifiedAtMs: z.number(),
  linkTarget: z.string().optional(),
});
export type VolumeFile = z.infer<typeof VolumeFile>;

const HostProbe = z.object({
  startedAtMs: z.number(),
  finishedAtMs: z.number(),
  exitCode: z.int(),
  /** Truncated to the length that the node retains. */
  output: z.string(),
});

export const HOST_RESPONSES = {
  containers: z.array(HostContainer),
  images: z.array(HostImage),
  volumes: z.array(HostVolume),
  files: z.object({ files: z.array(VolumeFile), isCut: z.boolean() }),
  /** Oldest first. Empty if the container has no health check. */
  probes: z.array(HostProbe),
  retainedLogs: RetainedLogsPage,
  startContainer: z.null(),
  stopContainer: z.null(),
  restartContainer: z.null(),
  removeContainer: z.null(),
  pullImage: z.object({
    isDone: z.boolean(),
    /** The status text, as `docker pull` prints it. */
    status: z.string(),
    /** Download progress. Absent while unknown. */
    currentBytes: z.number().optional(),
    totalBytes: z.number().optional(),
  }),
  resolveImage: z.object({ digest: z.string() }),
  imageTags: z.object({ tags: z.array(z.string()), isTruncated: z.boolean() }),
  imageSignatures: z.object({
    digest: z.string().regex(/^sha(?:256|512):[0-9a-f]{64,128}$/),
    signatures: z
      .array(z.object({ payloadType: z.string().optional(), payload: z.string(), signature: z.string() }))
      .max(64),
  }),
  removeImage: z.object({ untagged: z.array(z.string()), deleted: z.array(z.string()) }),
  removeVolume: z.null(),
  applyTrust: z.null(),
  unknown: z.never(),
  hasProgram: z.boolean(),
  ...VOLUME_RESPONSES,
  ...VOLUME_SET_RESPONSES,
  ...BUILD_RESPONSES,
  ...DISK_RESPONSES,
} as const satisfies Record<HostRequest['ask'], z.ZodType>;

export type HostResponse<A extends HostRequest['ask']> = z.infer<(typeof HOST_RESPONSES)[A]>;
