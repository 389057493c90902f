import { hostname } from 'node:os';

import { z } from 'zod';

import { parseBytes } from '@skep/kernel';

import { logAttributes, logTag } from '../../api/log-attributes.ts';
import type { ContainerRecord } from '../../state/container-record.ts';
import type { ContainerPaths } from '../../state/engine-paths.ts';
import { logLimits, type LogLimits } from './log-rotation.ts';

/** Docker's default for `max-buffer-size`. */
const BUFFER_BYTES_DEFAULT = 1024 ** 2;
/** Each GELF message carries the command, which can be a long script. */
const COMMAND_LENGTH_MAX = 4096;
const LARGE_ATTRIBUTES_BYTES = 1024;

/** What a log driver needs to know about a container. It is stored for logs that outlive their container. */
export const LogOrigin = z.object({
  id: z.string(),
  name: z.string(),
  /** The service of a task. */
  service: z.string().optional(),
  hostname: z.string(),
  imageId: z.string(),
  imageName: z.string(),
  command: z.string(),
  createdAtMs: z.number(),
  driver: z.string(),
  options: z.record(z.string(), z.string()),
  /** The driver and its options were the cluster's default when the task's container was created. */
  isClusterDefault: z.boolean().optional(),
  tag: z.string(),
  attributes: z.record(z.string(), z.string()),
});
export type LogOrigin = z.infer<typeof LogOrigin>;

/** The files that `logs` reads. `json` is Docker's format. `raw` is conmon's, which keeps bytes that are not UTF-8. */
export interface StoredLog {
  readonly path: string;
  readonly format: 'json' | 'raw';
  readonly limits: LogLimits | undefined;
}

/** `onError` receives a failure to compute the tag or the attributes. The log is then written without them. */
export function originOf(record: ContainerRecord, onError: (error: unknown) => void): LogOrigin {
  const { id, name, imageId, createdAtMs, config, effective } = record;
  const origin = {
    id,
    name,
    service: effective.labels['com.docker.swarm.service.name'],
    hostname: hostname(),
    imageId,
    imageName: config.image,
    command: [...effective.entrypoint, ...effective.cmd].join(' ').slice(0, COMMAND_LENGTH_MAX),
    createdAtMs,
    driver: config.logging?.driver ?? 'json-file',
    options: config.logging?.options ?? {},
    isClusterDefault: config.hasClusterLogging,
  };
  try {
    return { ...origin, tag: logTag(record), attributes: logAttributes(record) };
  } catch (error: unknown) {
    onError(error);
    return { ...origin, tag: id.slice(0, 12), attributes: {} };
  }
}

/** Returns where a container's log is stored, if the node keeps a copy. */
export function storedLogOf(
  { hasSpool, config }: Pick<ContainerRecord, 'hasSpool' | 'config'>,
  paths: ContainerPaths,
): StoredLog {
  const { driver = 'json-file', options = {} } = config.logging ?? {};
  if (hasSpool !== true) {
    return { path: paths.directLog, format: 'raw', limits: logLimits(config.logging) };
  }
  if (driver === 'json-file') {
    return { path: paths.jsonLog, format: 'json', limits: logLimits(config.logging) };
  }
  // The cache of a remote driver is a `local` log with the options `cache-*`.
  const cacheOptions = Object.entries(options).flatMap(([name, value]) =>
    name.startsWith('cache-') ? [[name.slice('cache-'.length), value] as const] : [],
  );
  const local = { driver: 'local', options: driver === 'local' ? options : Object.fromEntries(cacheOptions) };
  return { path: paths.localLog, format: 'raw', limits: logLimits(local) };
}

/** Returns Docker's `LogPath`, which is empty unless the driver is `json-file`. */
export function logPathOf(record: ContainerRecord, paths: ContainerPaths): string {
  const { path, format } = storedLogOf(record, paths);
  return format === 'json' || record.hasSpool !== true ? path : '';
}

/** Whether the fields that each message repeats would multiply the memory of a batch. Batches are then smaller. */
export function hasLargeAttributes({ driver, tag, attributes, command }: LogOrigin): boolean {
  return JSON.stringify([tag, attributes, driver === 'gelf' ? command : '']).length > LARGE_ATTRIBUTES_BYTES;
}

/** Returns the size of the buffer with `mode=non-blocking`, and otherwise undefined. */
export function bufferBytesOf({ options }: Pick<LogOrigin, 'options'>): number | undefined {
  const size = parseBytes(options['max-buffer-size'] ?? '');
  const bytes = size.ok ? size.value : BUFFER_BYTES_DEFAULT;
  return options['mode'] === 'non-blocking' ? bytes : undefined;
}
