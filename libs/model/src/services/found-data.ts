// Data that a spec does not declare, and that nodes find while its tasks run. The console imports this module, so it
// must not load zod.
import type { Mount } from '../containers/container-spec.ts';
import { normalizeHostPath } from '../volumes/data-directories.ts';
import type { Service } from './service.ts';

export type FoundData = NonNullable<Service['foundData']>;

/** The maximum number of names in `TaskStatus.localData`. */
export const LOCAL_DATA_MAX = 256;

const NAME_LENGTH_MAX = 255;
const SLOT_VOLUME = /^(.+?)\.(\d+)\.anonymous((?:\.[\w-]+)+)$/;

/** The start of the names of the anonymous volumes that a slot keeps. */
export const slotVolumePrefix = (service: string, slot: number): string =>
  `${service}.${String(slot)}.anonymous`;

/**
 * Returns the name under which a slot keeps the anonymous volume at a path, such as `db.1.anonymous.var.lib.mysql`.
 * Undefined if that name would be too long.
 */
export function slotVolumeName(prefix: string, target: string): string | undefined {
  const escape = (char: string): string => `_${char.charCodeAt(0).toString(16)}_`;
  const path = normalizeHostPath(target).replaceAll(/[^a-zA-Z0-9/-]/g, escape);
  const name = prefix + path.replaceAll('/', '.');
  return name.length <= NAME_LENGTH_MAX ? name : undefined;
}

/** The inverse of {@link slotVolumeName}. Returns undefined for any other name. */
export function parseSlotVolume(
  name: string,
): { readonly service: string; readonly slot: number; readonly target: string } | undefined {
  const [, service, slot, path] = SLOT_VOLUME.exec(name) ?? [];
  if (service === undefined || path === undefined) {
    return undefined;
  }
  const target = path
    .replaceAll('.', '/')
    .replaceAll(/_([\da-f]{1,4})_/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
  return { service, slot: Number(slot), target };
}

/** Whether a mount gets an anonymous volume in the node's data root. */
const isPlainAnonymous = ({ type, source = '', volume }: Mount): boolean =>
  type === 'volume' && source === '' && Object.keys(volume?.driver?.options ?? {}).length === 0;

/** Returns the mounts that have found data. The `VOLUME` of an image becomes a mount without a source. */
export function foundMountsOf(mounts: readonly Mount[] = [], found?: FoundData): Mount[] {
  if (found === undefined) {
    return [];
  }
  const volumes = found.volumes
    .map(
      (target): Mount =>
        mounts.find((mount) => normalizeHostPath(mount.target) === target) ?? { type: 'volume', target },
    )
    .filter(isPlainAnonymous);
  const paths = mounts.filter(
    ({ type, source = '', readOnly }) => type === 'bind' && readOnly !== true && found.paths.includes(source),
  );
  return [...volumes, ...paths];
}
