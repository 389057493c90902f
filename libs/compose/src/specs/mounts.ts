import { defined, parseBytes } from '@skep/kernel';
import { STACK_LABEL, volumeDriverProblem, type ImageMount, type Mount, type ServiceSpec } from '@skep/model';
import { bindRecursion } from '@skep/model/bind-recursive';

import { isImageName } from '../builds/image-name.ts';
import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import type { ComposeFile, ComposeService, ComposeVolume, LongVolume } from '../shape/compose-file.ts';
import { toRecord } from '../shape/scalars.ts';
import type { BundledFile } from './bundled-files.ts';
import type { RelativeBind } from './directory-locations.ts';
import { declaredName } from './names.ts';
import { convertRelativeMount } from './relative-mounts.ts';
import {
  accessOfShort,
  ignoredTmpfsOptions,
  isHostPath,
  parseShortTmpfs,
  parseShortVolume,
  targetOf,
  unknownOptions,
} from './short-syntax.ts';
import { lastOfEach, type StackContext } from './stack-context.ts';

export interface ServiceMounts {
  readonly mounts: Mount[] | undefined;
  readonly imageMounts: ImageMount[] | undefined;
  /** The files that relative mounts bundle into the stack. */
  readonly bundled: readonly BundledFile[];
}

export function toMounts(service: ComposeService, path: DocumentPath, context: StackContext): ServiceMounts {
  const bundled: BundledFile[] = [];
  const images: ImageMount[] = [];
  const mounts = distinctVolumes(service, path, context).flatMap(([index, volume]): Mount[] => {
    const at = [...path, 'volumes', index];
    const mount =
      typeof volume === 'string' ? shortMount(volume, at, context) : longMount(volume, at, context);
    if (mount === undefined) {
      return [];
    }
    if ('image' in mount) {
      images.push(mount);
      return [];
    }
    if (mount.type !== 'bind' || mount.source === undefined || mount.source.startsWith('/')) {
      return [withDeclaredVolume(mount, at, context)];
    }
    // The short form implies create_host_path, as in Compose.
    const created = typeof volume === 'string' ? { bind: { ...mount.bind, createMountpoint: true } } : {};
    const converted = convertRelativeMount(
      { ...mount, ...created, source: mount.source },
      { path: at, access: accessOf(volume) },
      context,
    );
    bundled.push(...converted.bundled);
    return [...converted.mounts];
  });
  const tmpfsMounts = (service.tmpfs ?? []).flatMap((text, index): Mount[] => {
    const parsed = parseShortTmpfs(text, sizeOf);
    const at = [...path, 'tmpfs', index];
    for (const option of ignoredTmpfsOptions(text)) {
      const group = {
        summary: 'these tmpfs options are not supported and are ignored',
        subject: `${option} (${String(path[1])})`,
      };
      context.report({
        severity: 'warning',
        path: at,
        isDangerous: true,
        group,
        message: `${group.summary}: ${group.subject}`,
      });
    }
    if (!parsed.ok) {
      context.report({ severity: 'error', path: at, message: parsed.error.message });
    } else if ([...mounts, ...images].some(({ target }) => target === parsed.value.target)) {
      context.report({
        severity: 'error',
        path: at,
        message: `${parsed.value.target} is also mounted under volumes; remove one of the two`,
      });
    }
    return parsed.ok ? [parsed.value] : [];
  });
  const shmMounts: Mount[] =
    service.shm_size === undefined ||
    service.shm_size === 0 ||
    [...mounts, ...tmpfsMounts].some((mount) => targetOf(mount) === '/dev/shm')
      ? []
      : [{ type: 'tmpfs', target: '/dev/shm', tmpfs: { sizeBytes: service.shm_size } }];
  const all = [...mounts, ...lastOfEach(tmpfsMounts, targetOf), ...shmMounts];
  return {
    mounts: all.length === 0 ? undefined : all,
    imageMounts: images.length === 0 ? undefined : images,
    bundled,
  };
}

/** The last volume for each mount point, with its index. */
function distinctVolumes(
  { volumes = [] }: ComposeService,
  path: DocumentPath,
  { report }: StackContext,
): [number, string | LongVolume][] {
  const byTarget = new Map<string, [number, string | LongVolume]>();
  for (const [index, volume] of volumes.entries()) {
    const target = targetOf(volume);
    const [at, earlier] = byTarget.get(target) ?? [];
    if (at !== undefined && JSON.stringify(earlier) !== JSON.stringify(volume)) {
      const message = `this mount is ignored because a later one also has the target ${target}; remove one of the two`;
      report({ severity: 'warning', path: [...path, 'volumes', at], isDangerous: true, message });
    }
    byTarget.set(target, [index, volume]);
  }
  return [...byTarget.values()];
}

export function relativeBindsOf(file: ComposeFile): RelativeBind[] {
  return [...(file.services ?? [])].flatMap(([service, { volumes = [] }]) =>
    lastOfEach(volumes, targetOf).flatMap((volume): RelativeBind[] => {
      const parsed = typeof volume === 'string' ? parseShortVolume(volume) : { ok: true, value: volume };
      const { type, source } = 'value' in parsed ? parsed.value : { type: undefined, source: undefined };
      const isRelative = type === 'bind' && source !== undefined && !source.startsWith('/');
      return isRelative ? [{ service, source, target: targetOf(volume), access: accessOf(volume) }] : [];
    }),
  );
}

/** Returns the explicit access mode. A `Mount` does not distinguish `rw` from the default. */
function accessOf(volume: string | LongVolume): 'ro' | 'rw' | undefined {
  if (typeof volume !== 'string') {
    return volume.read_only === undefined ? undefined : volume.read_only ? 'ro' : 'rw';
  }
  return accessOfShort(volume);
}

function sizeOf(text: string): number | undefined {
  const parsed = parseBytes(text);
  return parsed.ok ? parsed.value : undefined;
}

function shortMount(text: string, path: DocumentPath, { report }: StackContext): Mount | undefined {
  const parsed = parseShortVolume(text);
  for (const option of parsed.ok ? unknownOptions(text) : []) {
    const group = {
      summary: 'unknown volume options are ignored',
      subject: `${option} (${String(path[1])})`,
    };
    report({
      severity: 'warning',
      path,
      isDangerous: true,
      group,
      message: `unknown option "${option}" is ignored; use ro, rw or nocopy`,
    });
  }
  if (!parsed.ok) {
    report({ severity: 'error', path, message: parsed.error.message });
  }
  return parsed.ok ? parsed.value : undefined;
}

const UNSUPPORTED_TYPES = {
  cluster: 'cluster volumes are not supported; use a volume with driver_opts, for example for NFS',
  npipe: 'named pipes are only available on Windows',
} as const;

function longMount(
  volume: LongVolume,
  path: DocumentPath,
  { report }: StackContext,
): Mount | ImageMount | undefined {
  const { type = 'volume', target, source } = volume;
  if (type === 'cluster' || type === 'npipe') {
    report({ severity: 'error', path: [...path, 'type'], message: UNSUPPORTED_TYPES[type] });
    return undefined;
  }
  if (target?.startsWith('/') !== true) {
    const message = 'target must be an absolute path in the container';
    report({ severity: 'error', path: target === undefined ? path : [...path, 'target'], message });
    return undefined;
  }
  if (type === 'image') {
    return imageMount({ ...volume, target }, path, report);
  }
  const { bind, volume: named, tmpfs } = volume;
  return defined<Mount>({
    type,
    source,
    target,
    readOnly: volume.read_only,
    bind:
      bind === undefined
        ? undefined
        : defined({
            propagation: bind.propagation,
            ...bindRecursion(bind.recursive ?? 'enabled'),
            createMountpoint: bind.create_host_path,
          }),
    volume:
      named === undefined
        ? undefined
        : defined({
            noCopy: named.nocopy,
            subpath: named.subpath,
            labels: named.labels && toRecord(named.labels),
          }),
    tmpfs: tmpfs === undefined ? undefined : defined({ sizeBytes: tmpfs.size, mode: tmpfs.mode }),
  });
}

function imageMount(
  { source = '', target, image }: LongVolume & { readonly target: string },
  path: DocumentPath,
  report: StackContext['report'],
): ImageMount | undefined {
  if (!isImageName(source)) {
    report({ severity: 'error', path, message: 'source must be an image name, such as team/assets:1.2' });
    return undefined;
  }
  return defined<ImageMount>({ image: source, target, subpath: image?.subpath });
}

function withDeclaredVolume(mount: Mount, path: DocumentPath, context: StackContext): Mount {
  if (mount.type !== 'volume' || mount.source === undefined || isHostPath(mount.source)) {
    return mount;
  }
  const declared = context.file.volumes?.get(mount.source);
  if (declared === undefined) {
    const message = `volume "${mount.source}" is not declared; add it under volumes at the top level`;
    context.report({ severity: 'error', path, message });
    return mount;
  }
  const isExternal = declared.external?.isExternal === true;
  return {
    ...mount,
    source: declaredName(context.stackName, mount.source, declared),
    volume: defined({
      ...mount.volume,
      labels: isExternal
        ? undefined
        : { ...mount.volume?.labels, ...toRecord(declared.labels), [STACK_LABEL]: context.stackName },
      driver: driverOf(declared),
    }),
  };
}

function driverOf({ driver, driver_opts: options }: ComposeVolume) {
  return driver === undefined && options === undefined
    ? undefined
    : defined<{ name: string; options?: Record<string, string> }>({
        name: driver ?? 'local',
        options: options === undefined ? undefined : toRecord(options),
      });
}

/** Rejects volume drivers that no node can have, whose tasks would stay pending forever. */
export function checkVolumes(services: readonly ServiceSpec[], { file, report }: StackContext): void {
  const used = new Set(
    services.flatMap(({ task }) => (task.container.mounts ?? []).map(({ volume }) => volume?.driver?.name)),
  );
  for (const [key, { driver }] of file.volumes ?? []) {
    const message = driver !== undefined && used.has(driver) ? volumeDriverProblem(driver) : undefined;
    if (message !== undefined) {
      report({ severity: 'error', path: ['volumes', key, 'driver'], message });
    }
  }
}
