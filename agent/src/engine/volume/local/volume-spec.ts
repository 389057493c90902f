import { SwarmError } from '@skep/kernel';
import { PLUGIN_STORAGE_LABEL, isPluginDriver, volumeDriverProblem } from '@skep/model';
import { volumeLabelError } from '@skep/model/settings';
import type { VolumeSpec } from '../../api/volume-api.ts';
import { hasOptions } from './mount-options.ts';
import type { VolumeOptions } from './mount-options.ts';
import type { VolumeRecord } from './volume-records.ts';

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

/** Validates a new volume, with Docker's error messages. @throws SwarmError `invalid_argument`. */
export function checkVolumeSpec(name: string, spec: VolumeSpec): void {
  const { driver = '', options = {} } = spec;
  checkName(name);
  const invalid = (reason: string): SwarmError =>
    new SwarmError('invalid_argument', `create ${name}: ${reason}`);
  const problem = volumeDriverProblem(driver) ?? volumeLabelError(spec.labels);
  if (problem !== undefined) {
    throw invalid(problem);
  }
  if (!isPluginDriver(driver)) {
    checkLocalOptions(options, invalid);
  }
}

function checkLocalOptions(options: VolumeOptions, invalid: (reason: string) => SwarmError): void {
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

export const isVolumeName = (name: string): boolean =>
  NAME_PATTERN.test(name) && name.length <= NAME_LENGTH_MAX;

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

/** Whether a request accepts a volume of any driver. Options without a driver are those of `local`. */
export const acceptsAnyDriver = ({ driver = '', options }: VolumeSpec): boolean =>
  driver === '' && !hasOptions(options);

/**
 * Returns the record of an existing volume after another create request.
 * @throws SwarmError `already_exists` for another driver or other options.
 */
export function reuseVolume(existing: VolumeRecord, spec: VolumeSpec): VolumeRecord {
  const { name, plugin, labels } = existing;
  const conflict = (what: string): SwarmError =>
    new SwarmError(
      'already_exists',
      `create ${name}: volume ${name} already exists with ${what}; remove it first or use another name`,
    );
  if (!acceptsAnyDriver(spec) && plugin?.driver !== (isPluginDriver(spec.driver) ? spec.driver : undefined)) {
    throw conflict(`driver ${plugin?.driver ?? 'local'}`);
  }
  if (plugin?.isDiscovered === true && hasOptions(spec.options)) {
    const declared = { options: spec.options ?? {}, labels: { ...labels, ...spec.labels } };
    return { ...existing, ...declared, plugin: { ...plugin, isDiscovered: false } };
  }
  if (!isSameVolume(existing.options, spec.options)) {
    throw conflict('other options');
  }
  // Users add this label after a failed start, and removing the volume to set it could delete its data.
  const storage = plugin && spec.labels?.[PLUGIN_STORAGE_LABEL];
  return storage === undefined || storage === labels[PLUGIN_STORAGE_LABEL]
    ? existing
    : { ...existing, labels: { ...labels, [PLUGIN_STORAGE_LABEL]: storage } };
}
