import { SwarmError, formatBytes, formatDurationMs } from '@skep/kernel';
import type { ProjectQuota } from '@skep/model';

import { compact, parseBytesFlag, parseCount, parseMilliseconds, parseNanoCpus } from '../../flags/parse.ts';
import { readPemFile } from '../certificate/pem-file.ts';

type Value = number | readonly string[];
type Path =
  | readonly [Exclude<keyof ProjectQuota, 'builds' | 'defaultLimits'>]
  | readonly ['builds' | 'defaultLimits', keyof NonNullable<ProjectQuota['builds']>];

/** The parsers and formats of amounts, by the placeholder of their flag. */
const AMOUNTS = {
  cpus: [parseNanoCpus, (nanos: number): string => String(nanos / 1e9)],
  bytes: [parseBytesFlag, formatBytes],
  count: [parseCount, String],
  duration: [parseMilliseconds, formatDurationMs],
} as const;

export interface QuotaFlag {
  readonly name: string;
  /** A flag that is not an amount is repeatable. */
  readonly placeholder: keyof typeof AMOUNTS | 'text' | 'domain' | 'expression' | 'name' | 'file';
  readonly path: Path;
  readonly help: string;
}

const flag = (name: string, placeholder: QuotaFlag['placeholder'], path: Path, help: string): QuotaFlag => ({
  name,
  placeholder,
  path,
  help,
});

export const QUOTA_FLAGS: readonly QuotaFlag[] = [
  flag('cpus', 'cpus', ['nanoCpus'], 'maximum sum of the CPU limits of all tasks'),
  flag('memory', 'bytes', ['memoryBytes'], 'maximum sum of the memory limits of all tasks'),
  flag('tasks', 'count', ['tasks'], 'maximum number of tasks'),
  flag('ports', 'count', ['publishedPorts'], 'maximum number of published ports'),
  flag('default-cpus', 'cpus', ['defaultLimits', 'nanoCpus'], 'CPU limit of a service that declares none'),
  flag(
    'default-memory',
    'bytes',
    ['defaultLimits', 'memoryBytes'],
    'memory limit of a service that declares none',
  ),
  flag('port-range', 'text', ['portRanges'], 'allowed published ports, such as 8000-8099 or 53/udp'),
  flag('domain-suffix', 'domain', ['domainSuffixes'], 'allowed domain, with its subdomains'),
  flag('constraint', 'expression', ['nodeConstraints'], 'placement constraint for all tasks'),
  flag('registry', 'name', ['registries'], 'allowed registry with an optional path, or "local" for builds'),
  flag('signing-key', 'file', ['signingKeys'], 'require images signed with this cosign public key'),
  flag('builds', 'count', ['builds', 'concurrent'], 'maximum number of concurrent builds'),
  flag('build-cpus', 'cpus', ['builds', 'nanoCpus'], 'CPU limit of each build'),
  flag('build-memory', 'bytes', ['builds', 'memoryBytes'], 'memory limit of each build'),
  flag('build-timeout', 'duration', ['builds', 'timeoutMs'], 'maximum duration of a build'),
];

export const amountOf = ({ placeholder }: QuotaFlag): (typeof AMOUNTS)[keyof typeof AMOUNTS] | undefined =>
  Object.entries(AMOUNTS).find(([name]) => name === placeholder)?.[1];

export function valueOf(quota: ProjectQuota, { path }: QuotaFlag): Value | undefined {
  if (path.length === 1) {
    return quota[path[0]];
  }
  const group: ProjectQuota['builds'] = quota[path[0]];
  return group?.[path[1]];
}

function withValue(quota: ProjectQuota, { path }: QuotaFlag, value: Value | undefined): ProjectQuota {
  const field = path.length === 1 ? value : compact({ ...quota[path[0]], [path[1]]: value });
  return compact({ ...quota, [path[0]]: field }) ?? {};
}

function parseValue(each: QuotaFlag, given: string | readonly string[]): Value | undefined {
  if (typeof given === 'string') {
    return amountOf(each)?.[0](`--${each.name}`, given);
  }
  return each.placeholder === 'file' ? given.map((path) => readPemFile(`--${each.name}`, path)) : given;
}

/** The values of the flags, by their names in camel case. */
export type QuotaOptions = Readonly<Record<string, string | readonly string[] | undefined>>;

/** Returns a function that applies the flags to a quota. @throws SwarmError `invalid_argument`. */
export function quotaChangeOf(options: QuotaOptions): (quota: ProjectQuota) => ProjectQuota {
  const removed = [options['unset'] ?? []].flat().map((text) => {
    const found = QUOTA_FLAGS.find(({ name }) => name === text);
    if (found === undefined) {
      const names = QUOTA_FLAGS.map(({ name }) => name).join(', ');
      throw new SwarmError('invalid_argument', `--unset: ${text} is not a limit; use ${names}`);
    }
    return [found, undefined] as const;
  });
  const assigned = QUOTA_FLAGS.flatMap((each) => {
    const given = options[each.name.replace(/-(.)/g, (_match, letter: string) => letter.toUpperCase())];
    return given === undefined ? [] : [[each, parseValue(each, given)] as const];
  });
  const changes = [...removed, ...assigned];
  if (changes.length === 0) {
    throw new SwarmError('invalid_argument', 'no limit given; specify one, such as --tasks 20');
  }
  return (quota) => changes.reduce((result, [each, value]) => withValue(result, each, value), quota);
}
