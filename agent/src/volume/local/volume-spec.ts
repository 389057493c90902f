import { SwarmError } from '@skep/kernel';
import type { VolumeOptions } from './mount-options.ts';
import type { VolumeSpec } from './volume-api.ts';

const NAME_PATTERN = /^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/;
/** The limit for a directory name (NAME_MAX). */
const NAME_LENGTH_MAX = 255;
const OPTION_NAMES: readonly string[] = ['type', 'device', 'o', 'size'];
/** The options that each option requires. */
const REQUIRED_OPTIONS: readonly (readonly [string, readonly string[]])[] = [
  ['device', ['type']],
  ['type', ['device']],
  ['o', ['device', 'type']],
];

/** Validates a new volume, with Docker's error messages. @throws SwarmError `invalid_argument`, `not_found`. */
export function checkVolumeSpec(name: string, spec: VolumeSpec): void {
  const { driver = '', options = {} } = spec;
  if (driver !== '' && driver !== 'local') {
    throw new SwarmError(
      'not_found',
      `create ${truncated(name)}: error looking up volume plugin ${driver}: plugin "${driver}" not found`,
    );
  }
  checkName(name);
  const invalid = (reason: string): SwarmError =>
    new SwarmError('invalid_argument', `create ${name}: ${reason}`);
  for (const key of Object.keys(options)) {
    if (!OPTION_NAMES.includes(key)) {
      throw invalid(`invalid option: ${JSON.stringify(key.slice(0, 60))}`);
    }
  }
  if (options['size'] !== undefined) {
    throw invalid('quota size requested but no quota support');
  }
  const required = REQUIRED_OPTIONS.filter(([key]) => options[key] !== undefined).flatMap(([, keys]) => keys);
  const missing = required.find((key) => options[key] === undefined);
  if (missing !== undefined) {
    throw invalid(`missing required option: "${missing}"`);
  }
  if (options['type'] === 'cifs' && /^[^/]*\/\/[^/]*:\d+(\/|$)/.test(options['device'] ?? '')) {
    throw invalid("port not allowed in CIFS device URL, include 'port' in 'o='");
  }
}

function checkName(name: string): void {
  if (name.length === 1) {
    throw new SwarmError(
      'invalid_argument',
      `create ${name}: volume name is too short, names should be at least two alphanumeric characters`,
    );
  }
  if (!NAME_PATTERN.test(name)) {
    throw new SwarmError(
      'invalid_argument',
      `create ${truncated(name)}: "${truncated(name)}" includes invalid characters for a local volume name, only ` +
        '"[a-zA-Z0-9][a-zA-Z0-9_.-]" are allowed. If you intended to pass a host directory, use absolute path',
    );
  }
  if (name.length > NAME_LENGTH_MAX) {
    throw new SwarmError(
      'invalid_argument',
      `create ${truncated(name)}...: volume name is too long, it has ${String(name.length)} characters; ` +
        `use at most ${String(NAME_LENGTH_MAX)}`,
    );
  }
}

function truncated(name: string): string {
  return name.slice(0, 80);
}

/** Whether an existing volume satisfies a create request, which has either no options or the same ones. */
export function isSameVolume(existing: VolumeOptions, requested: VolumeOptions | undefined): boolean {
  const entries = Object.entries(requested ?? {});
  return (
    entries.length === 0 ||
    (entries.length === Object.keys(existing).length &&
      entries.every(([key, value]) => existing[key] === value))
  );
}
