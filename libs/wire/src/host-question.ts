import { z } from 'zod';

import { RegistryCredentials } from '@skep/model';

import { VOLUME_REQUESTS, VOLUME_RESPONSES } from './volumes.ts';

const Path = z.string().max(4096);
const Name = z.string().min(1).max(256);

/** What a manager may ask an agent about its host, or have it do there. The answer is one JSON text. */
export const HostQuestion = z.discriminatedUnion('ask', [
  z.strictObject({ ask: z.literal('containers') }),
  z.strictObject({ ask: z.literal('images') }),
  /** With `measure` all files are counted anew; without it the sizes of the last time are told. */
  z.strictObject({ ask: z.literal('volumes'), measure: z.boolean() }),
  z.strictObject({ ask: z.literal('files'), volume: Name, path: Path }),
  /** How the last health checks of a container went. */
  z.strictObject({ ask: z.literal('probes'), container: Name }),
  /** The four refuse the container of a task. */
  z.strictObject({ ask: z.literal('startContainer'), container: Name }),
  z.strictObject({ ask: z.literal('stopContainer'), container: Name, timeoutSeconds: z.int().optional() }),
  z.strictObject({ ask: z.literal('restartContainer'), container: Name, timeoutSeconds: z.int().optional() }),
  z.strictObject({
    ask: z.literal('removeContainer'),
    container: Name,
    force: z.boolean(),
    /** Its volumes without a name go with it. */
    withVolumes: z.boolean(),
  }),
  /** Answers when the pull is over, or soon; then the same question goes on with it. */
  z.strictObject({
    ask: z.literal('pullImage'),
    image: z.string().min(1).max(1024),
    /** Tried one after the other, then without any. */
    logins: z.array(RegistryCredentials).max(10),
    /** The name that the image gets on the host when it is asked for by its digest. Only for agents with the gate `imageSharing`. */
    tag: z.string().min(1).max(1024).optional(),
  }),
  /** What a registry has for a name now. Nothing is downloaded. */
  z.strictObject({
    ask: z.literal('resolveImage'),
    image: z.string().min(1).max(1024),
    logins: z.array(RegistryCredentials).max(10),
  }),
  /** The `VOLUME` paths of an image, from the node or else its registry. Only for agents with the gate `volumeInventory`. */
  z.strictObject({
    ask: z.literal('imageVolumes'),
    image: z.string().min(1).max(1024),
    logins: z.array(RegistryCredentials).max(10),
    /** Fail instead of contacting the registry. */
    isLocalOnly: z.boolean().optional(),
  }),
  z.strictObject({ ask: z.literal('removeImage'), image: z.string().min(1).max(1024), force: z.boolean() }),
  z.strictObject({
    ask: z.literal('removeVolume'),
    volume: Name,
    /** First remove the containers of ended tasks that mount it. Only for agents with the gate `volumeInventory`. */
    withEndedTasks: z.boolean().optional(),
  }),
  ...VOLUME_REQUESTS,
]);
export type HostQuestion = z.infer<typeof HostQuestion>;

/** Answers may get more fields: those that a manager does not know it passes over. A new value of one refuses the answer. */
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
  /** Why the last start failed, else empty. */
  error: z.string(),
  /** 0: never. */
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
  /** Of a container that runs. */
  memoryBytes: z.number().optional(),
  cpuSecondsTotal: z.number().optional(),
});
export type HostContainer = z.infer<typeof HostContainer>;

/** A container that has an image or a volume. */
export const HostUser = z.object({
  containerId: z.string(),
  name: z.string(),
  isRunning: z.boolean(),
  taskId: z.string().optional(),
});
export type HostUser = z.infer<typeof HostUser>;

export const HostImage = z.object({
  id: z.string(),
  /** Digest of its manifest, by which other nodes can have it. Agents without the gate `imageSharing` do not tell it. */
  manifest: z.string().optional(),
  /** Whether a registry is known to have it; absent: it does if there is a digest. */
  isInRegistry: z.boolean().optional(),
  tags: z.array(z.string()),
  digests: z.array(z.string()),
  createdAtMs: z.number(),
  /** Unpacked, lowest first: images share layers, so a removal frees those that no other has. */
  layers: z.array(z.object({ digest: z.string(), sizeBytes: z.number() })),
  architecture: z.string(),
  os: z.string(),
  labels: z.record(z.string(), z.string()),
  usedBy: z.array(HostUser),
});
export type HostImage = z.infer<typeof HostImage>;

export const HostVolume = z.object({
  name: z.string(),
  driver: z.string(),
  createdAtMs: z.number(),
  labels: z.record(z.string(), z.string()),
  isAnonymous: z.boolean(),
  /** Where its files are when they are not on the host itself, such as `nfs :/share`. */
  mountedFrom: z.string().optional(),
  /** Identifies the data across moves. Agents without the gate `volumeInventory` do not report it. */
  dataId: z.string().optional(),
  sizeBytes: z.number().optional(),
  measuredAtMs: z.number().optional(),
  usedBy: z.array(HostUser),
});
export type HostVolume = z.infer<typeof HostVolume>;

/** Files of one folder that are told at most. */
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
  /** As much of it as the node keeps. */
  output: z.string(),
});

/** Answer of each question. */
export const HOST_ANSWERS = {
  containers: z.array(HostContainer),
  images: z.array(HostImage),
  volumes: z.array(HostVolume),
  files: z.object({ files: z.array(VolumeFile), isCut: z.boolean() }),
  /** The oldest first; none without a health check. */
  probes: z.array(HostProbe),
  startContainer: z.null(),
  stopContainer: z.null(),
  restartContainer: z.null(),
  removeContainer: z.null(),
  pullImage: z.object({
    isDone: z.boolean(),
    /** What the pull is at, in the words of `docker pull`. */
    status: z.string(),
    /** Downloaded so far, and of how much; absent while it is not known. */
    currentBytes: z.number().optional(),
    totalBytes: z.number().optional(),
  }),
  resolveImage: z.object({ digest: z.string() }),
  imageVolumes: z.object({ paths: z.array(z.string()) }),
  removeImage: z.object({ untagged: z.array(z.string()), deleted: z.array(z.string()) }),
  removeVolume: z.null(),
  ...VOLUME_RESPONSES,
} as const satisfies Record<HostQuestion['ask'], z.ZodType>;

export type HostAnswer<A extends HostQuestion['ask']> = z.infer<(typeof HOST_ANSWERS)[A]>;
