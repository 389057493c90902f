import { defined, fail, ok, parseIp, type Result } from '@skep/kernel';
import { TmpfsOption, isBindPropagation, specificAddress, type Mount, type PortConfig } from '@skep/model';

import { normalizePath } from '../files/stack-files.ts';

const RANGE_MAX = 1024;

/** Parses the short port syntax: `80`, `8080:80`, `8080-8085:80-85/udp`, `127.0.0.1:8080:80`. */
export function parseShortPort(text: string): Result<PortConfig[]> {
  const match =
    /^(?:(?:(\[[^\]]*\]|[^:]*|[\da-f:]{2,39}):)?(\d+(?:-\d+)?)?:)?(\d+(?:-\d+)?)(?:\/(tcp|udp|sctp)?)?$/.exec(
      text.toLowerCase(),
    );
  if (match === null) {
    return fail(
      'invalid_argument',
      `"${text}" is not a port; write target, published:target or a range, with /udp if needed`,
    );
  }
  const protocol = match[4] === 'udp' || match[4] === 'sctp' ? match[4] : 'tcp';
  const targets = portRange(match[3] ?? '');
  const published = match[2] === undefined || match[2] === '0' ? undefined : portRange(match[2]);
  const problem = rangeProblem(targets.length, (published ?? targets).length);
  if (problem !== undefined) {
    return fail('invalid_argument', `port "${text}": ${problem}`);
  }
  const publishing = publishingOn(match[1] ?? '');
  if (publishing === undefined) {
    return fail(
      'invalid_argument',
      `port "${text}": ${match[1] ?? ''} is not a valid host IP address; use the form 127.0.0.1:8080:80`,
    );
  }
  return ok(
    Array.from({ length: targets.length }, (_, index) =>
      defined<PortConfig>({
        protocol,
        targetPort: targets.first + index,
        publishedPort: published && published.first + index,
        ...publishing,
      }),
    ),
  );
}

/**
 * Returns the publish mode for a host IP: ingress for an empty or wildcard address, and host mode for a specific one.
 * Undefined for an invalid address.
 */
export function publishingOn(address: string): Pick<PortConfig, 'publishMode' | 'hostIp'> | undefined {
  const unbracketed = address.replace(/^\[(.*)\]$/, '$1');
  if (unbracketed === '') {
    return { publishMode: 'ingress' };
  }
  const hostIp = specificAddress(unbracketed);
  if (hostIp !== undefined) {
    return { publishMode: 'host', hostIp };
  }
  return parseIp(unbracketed) === undefined ? undefined : { publishMode: 'ingress' };
}

function rangeProblem(targetCount: number, publishedCount: number): string | undefined {
  if (targetCount === 0 || publishedCount === 0) {
    return 'ports must be from 1 to 65535, and a range must be ascending';
  }
  if (targetCount !== publishedCount) {
    return 'both ranges must have the same length';
  }
  return targetCount > RANGE_MAX
    ? `the range has ${String(targetCount)} ports, but a service can publish at most ${String(RANGE_MAX)}; use a smaller range or the host network`
    : undefined;
}

/** An invalid range has no ports. */
function portRange(text: string): { readonly first: number; readonly length: number } {
  const [first, last = first] = text.split('-').map(Number);
  if (first === undefined || last === undefined || first < 1 || last > 65_535 || last < first) {
    return { first: 0, length: 0 };
  }
  return { first, length: last - first + 1 };
}

/** Options that have no effect on Linux or in a cluster. */
const NO_OP_OPTIONS: ReadonlySet<string> = new Set([
  'rw',
  'z',
  'Z',
  'cached',
  'delegated',
  'consistent',
  'default',
]);

/** Parses the short volume syntax: `target`, `name:target[:ro]`, `/host/path:target[:ro]`. */
export function parseShortVolume(text: string): Result<Mount> {
  const parts = text.split(':');
  const [source, target = ''] = parts.length === 1 ? [undefined, parts[0]] : parts;
  const options = optionsOf(text);
  const problem = volumeProblem(parts, target);
  if (problem !== undefined) {
    return fail('invalid_argument', `volume "${text}": ${problem}`);
  }
  const readOnly = accessOfShort(text) === 'ro' ? { readOnly: true } : {};
  if (source !== undefined && isHostPath(source)) {
    const propagation = options.find(isBindPropagation);
    const bind = propagation === undefined ? {} : { bind: { propagation } };
    return ok({ type: 'bind', source, target, ...readOnly, ...bind });
  }
  const noCopy = options.includes('nocopy') ? { volume: { noCopy: true } } : {};
  return ok(defined({ type: 'volume', source, target, ...readOnly, ...noCopy }));
}

/** A volume name starts with a letter or digit. */
export const isHostPath = (source: string): boolean => /^[/.~]/.test(source);

const optionsOf = (volume: string): string[] => volume.split(':')[2]?.split(',') ?? [];

export const accessOfShort = (volume: string): 'ro' | 'rw' | undefined =>
  optionsOf(volume).findLast((option) => option === 'ro' || option === 'rw');

/** The options of a short volume that Compose ignores. */
export const unknownOptions = (volume: string): string[] =>
  optionsOf(volume).filter(
    (option) =>
      !['', 'ro', 'nocopy'].includes(option) && !NO_OP_OPTIONS.has(option) && !isBindPropagation(option),
  );

/** The normalized mount point of a volume in either syntax. */
export const targetOf = (volume: string | { readonly target?: string }): string =>
  normalizePath(typeof volume === 'string' ? (volume.split(':')[1] ?? volume) : (volume.target ?? ''));

function volumeProblem(parts: readonly string[], target: string): string | undefined {
  if (parts.length > 3 || parts.some((part) => part === '')) {
    return 'write target, name:target or /host/path:target, with :ro if needed';
  }
  return target.startsWith('/') ? undefined : 'the target must be an absolute path in the container';
}

const tmpfsOptionsOf = (text: string): string[] => text.split(':').slice(1).join(':').split(',');

const isTmpfsOption = (option: string): boolean => TmpfsOption.safeParse(option).success;

/** The options of a short tmpfs that a service cannot have. Every tmpfs is `noexec`, `nosuid` and `nodev` by default. */
export const ignoredTmpfsOptions = (text: string): string[] =>
  tmpfsOptionsOf(text).filter(
    (option) =>
      !isTmpfsOption(option) && !/^(?:(?:size|mode)=.*|r[ow]|no(?:exec|suid|dev)|defaults|)$/.test(option),
  );

/** Parses the short tmpfs syntax: `/run`, `/run:size=64m,mode=1777`. */
export function parseShortTmpfs(text: string, sizeOf: (size: string) => number | undefined): Result<Mount> {
  const [target = ''] = text.split(':');
  const readOnly = tmpfsOptionsOf(text).includes('ro') ? { readOnly: true } : {};
  const tmpfs: NonNullable<Mount['tmpfs']> = {};
  for (const option of tmpfsOptionsOf(text)) {
    const [name = '', value = ''] = option.split('=');
    const bytes = name === 'size' ? sizeOf(value) : undefined;
    if (bytes !== undefined) {
      tmpfs.sizeBytes = bytes;
    } else if (isTmpfsOption(option)) {
      (tmpfs.options ??= []).push(option);
    } else if (name === 'mode' && /^[0-7]{3,5}$/.test(value)) {
      tmpfs.mode = Number.parseInt(value, 8);
    } else if (name === 'size' || name === 'mode') {
      return fail('invalid_argument', `tmpfs "${text}": invalid ${name}; use the form size=64m or mode=1777`);
    }
  }
  return target.startsWith('/')
    ? ok({ type: 'tmpfs', target, ...readOnly, ...(Object.keys(tmpfs).length === 0 ? {} : { tmpfs }) })
    : fail(
        'invalid_argument',
        `tmpfs "${text}": the target must be an absolute path in the container, such as /run`,
      );
}
