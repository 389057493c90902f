import { hostname } from 'node:os';

import { SwarmError } from '@skep/kernel';
import { compileLogPattern, compileLogTag } from '@skep/model';

import { withSyncTimeout } from '../../process/sync-timeout.ts';
import type { ContainerConfig } from './container-config.ts';

/** The parts of a container that log options can read. They include only what `docker inspect` shows. */
export interface LoggedContainer {
  readonly id: string;
  readonly name: string;
  readonly imageId: string;
  readonly createdAtMs: number;
  readonly config: Pick<ContainerConfig, 'image' | 'logging'>;
  readonly effective: {
    readonly env: readonly string[];
    readonly labels: Readonly<Record<string, string>>;
    readonly entrypoint: readonly string[];
    readonly cmd: readonly string[];
  };
}

/**
 * Returns the labels and environment variables that the log options select. A variable overrides a label.
 * @throws SwarmError `invalid_argument` if a pattern is too slow.
 */
export function logAttributes({ config, effective }: LoggedContainer): Record<string, string> {
  const options = config.logging?.options ?? {};
  const select = (option: string, entries: readonly (readonly [string, string])[]): typeof entries => {
    const names = options[option]?.split(',') ?? [];
    const matches = matchNames(
      `${option}-regex`,
      options[`${option}-regex`] ?? '',
      entries.map(([name]) => name),
    );
    return entries.filter(([name], index) => names.includes(name) || matches[index] === true);
  };
  const variables = effective.env.flatMap((entry) => {
    const equals = entry.indexOf('=');
    return equals > 0 ? [[entry.slice(0, equals), entry.slice(equals + 1)] as const] : [];
  });
  return Object.fromEntries([
    ...select('labels', Object.entries(effective.labels)),
    ...select('env', variables),
  ]);
}

function matchNames(option: string, text: string, names: readonly string[]): readonly boolean[] {
  if (text === '') {
    return [];
  }
  try {
    const pattern = compileLogPattern(text);
    return withSyncTimeout(() => names.map((name) => pattern.test(name)));
  } catch (cause: unknown) {
    const message = `log opt '${option}' is invalid or too slow to match; use a simpler regular expression`;
    throw new SwarmError('invalid_argument', message, { cause });
  }
}

/** Expands the log option `tag`. The default is the short container ID. @throws SwarmError `invalid_argument` */
export function logTag({ id, name, imageId, createdAtMs, config, effective }: LoggedContainer): string {
  const template = config.logging?.options?.['tag'] ?? '';
  if (template === '') {
    return id.slice(0, 12);
  }
  const command = [...effective.entrypoint, ...effective.cmd];
  const fields = {
    ID: id.slice(0, 12),
    FullID: id,
    Name: name,
    ImageID: imageId.replace('sha256:', '').slice(0, 12),
    ImageFullID: imageId,
    ImageName: config.image,
    DaemonName: 'docker',
    Command: command.join(' '),
    Hostname: hostname(),
    ContainerID: id,
    ContainerName: `/${name}`,
    ContainerImageID: imageId,
    ContainerImageName: config.image,
    ContainerLabels: effective.labels,
    ContainerEntrypoint: command[0] ?? '',
    ContainerArgs: command.slice(1),
    ContainerCreated: new Date(createdAtMs).toISOString(),
  };
  return compileLogTag(template)(fields);
}
