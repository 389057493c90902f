import { posix } from 'node:path';

import {
  isAtLeast,
  orOmit,
  submountsOf,
  type ApiVersion,
  type DockerHostConfig,
  type DockerMount,
} from '@skep/docker-api';
import { SwarmError, defined } from '@skep/kernel';
import { BIND_PROPAGATIONS, isBindPropagation } from '@skep/model';

import type { MountConfig, TmpfsMountConfig } from '../../engine/api/container-config.ts';

/** All `-v` options, in mutually exclusive groups. */
const EXCLUSIVE_OPTIONS: readonly (readonly string[])[] = [
  ['ro', 'rw'],
  ['z', 'Z'],
  BIND_PROPAGATIONS,
  ['consistent', 'cached', 'delegated'],
  ['nocopy'],
];
const VOLUME_NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/;

/**
 * Converts the `Binds`, `Mounts` and `Tmpfs` of a create request. Before API 1.44, read-only does not apply to
 * submounts.
 * @throws SwarmError that names the invalid mount.
 */
export function mountsOf(host: DockerHostConfig, version?: ApiVersion): MountConfig[] {
  const isBefore144 = version !== undefined && !isAtLeast(version, 44);
  if (isBefore144 && host.Mounts?.some(({ BindOptions }) => BindOptions?.ReadOnlyForceRecursive === true)) {
    throw new SwarmError('invalid_argument', 'BindOptions.ReadOnlyForceRecursive needs API v1.44 or newer');
  }
  const forApiVersion = (mount: MountConfig): MountConfig =>
    isBefore144 && mount.type === 'bind' && mount.readOnly === true
      ? { ...mount, submounts: 'writable' }
      : mount;
  const mounts = [
    ...(host.Binds ?? []).map((text) => forApiVersion(parseBind(text, host.VolumeDriver))),
    ...(host.Mounts ?? []).map((mount) => forApiVersion(mountOf(mount))),
    ...Object.entries(host.Tmpfs ?? {}).map(([target, options]) => parseTmpfs(target, options)),
  ];
  const targets = new Set<string>();
  for (const { target } of mounts) {
    if (targets.has(target)) {
      throw new SwarmError('invalid_argument', `Duplicate mount point: ${target}`);
    }
    targets.add(target);
  }
  return mounts;
}

/** Parses `source:target[:options]` from `docker run -v`. A target without a source gets an anonymous volume. */
export function parseBind(text: string, volumeDriver?: string): MountConfig {
  if (text.startsWith('/') && !text.includes(':')) {
    checkTarget(text, text);
    return defined({ type: 'volume', target: text, modeText: '', driver: orOmit(volumeDriver) });
  }
  return parsePair(text, volumeDriver);
}

function parsePair(text: string, volumeDriver: string | undefined): MountConfig {
  const [source = '', target = '', options = '', ...more] = text.split(':');
  if (source === '' || target === '' || more.length > 0) {
    throw new SwarmError('invalid_argument', `invalid volume specification: '${text}'`);
  }
  checkTarget(target, text);
  const names = parseBindOptions(options, text);
  const common = { source, target, modeText: orOmit(options), readOnly: orOmit(names.includes('ro')) };
  if (source.startsWith('/')) {
    const propagation = names.find(isBindPropagation);
    return defined({ type: 'bind', ...common, createSource: true, propagation });
  }
  if (!VOLUME_NAME.test(source)) {
    throw new SwarmError(
      'invalid_argument',
      `invalid volume specification: '${text}': "${source}" includes invalid characters for a local volume name, ` +
        'only "[a-zA-Z0-9][a-zA-Z0-9_.-]" are allowed. If you intended to pass a host directory, use absolute path',
    );
  }
  const noCopy = orOmit(names.includes('nocopy'));
  return defined({ type: 'volume', ...common, noCopy, driver: orOmit(volumeDriver) });
}

function parseBindOptions(options: string, text: string): readonly string[] {
  const names = options === '' ? [] : options.split(',');
  const groups = names.map((name) => EXCLUSIVE_OPTIONS.find((group) => group.includes(name)));
  if (groups.includes(undefined) || new Set(groups).size < groups.length) {
    throw new SwarmError(
      'invalid_argument',
      `invalid volume specification: '${text}': invalid mode: ${options}`,
    );
  }
  return names;
}

function checkTarget(target: string, text: string): void {
  if (!target.startsWith('/')) {
    throw new SwarmError(
      'invalid_argument',
      `invalid volume specification: '${text}': invalid mount path: '${target}' mount path must be absolute`,
    );
  }
  if (target.replaceAll(/\/+/g, '/') === '/') {
    throw new SwarmError(
      'invalid_argument',
      `invalid volume specification: '${text}': invalid specification: destination can't be '/'`,
    );
  }
}

/** Converts an entry of `HostConfig.Mounts`. */
export function mountOf(mount: DockerMount): MountConfig {
  const target = mount.Target ?? '';
  const invalid = (reason: string): SwarmError =>
    new SwarmError('invalid_argument', `invalid mount config for type "${mount.Type ?? ''}": ${reason}`);
  checkOptionsMatchType(mount);
  const problem = targetError(target) ?? subpathError(mount);
  if (problem !== undefined) {
    throw invalid(problem);
  }
  switch (mount.Type) {
    case 'bind':
      return bindOf(mount, target, invalid);
    case 'volume':
      return volumeOf(mount, target);
    case 'tmpfs':
      if (mount.Source) {
        throw invalid('field Source must not be specified');
      }
      return tmpfsOf(mount, target);
    case 'image':
      return imageOf(mount, target, invalid);
    case 'npipe':
    case 'cluster':
      throw new SwarmError(
        'unimplemented',
        `mounts of type "${mount.Type}" are not supported; use bind, volume, tmpfs or image`,
      );
    default:
      throw invalid('mount type unknown');
  }
}

function checkOptionsMatchType(mount: DockerMount): void {
  for (const field of ['BindOptions', 'VolumeOptions', 'TmpfsOptions', 'ImageOptions'] as const) {
    const type = mount.Type ?? '';
    if (Object.keys(mount[field] ?? {}).length > 0 && field.toLowerCase() !== `${type}options`) {
      throw new SwarmError('invalid_argument', `${field} must not be specified on mount type "${type}"`);
    }
  }
}

function targetError(target: string): string | undefined {
  if (target === '') {
    return 'field Target must not be empty';
  }
  if (!target.startsWith('/')) {
    return `invalid mount path: '${target}' mount path must be absolute`;
  }
  return posix.normalize(target) === '/' ? "invalid specification: destination can't be '/'" : undefined;
}

function subpathError({ Source, VolumeOptions, ImageOptions }: DockerMount): string | undefined {
  if (VolumeOptions?.Subpath && !Source) {
    return 'must not set Subpath when using anonymous volumes';
  }
  const subpath = posix.normalize(VolumeOptions?.Subpath ?? ImageOptions?.Subpath ?? '.');
  return subpath.split('/')[0] === '..' ? 'subpath must be a relative path within the volume' : undefined;
}

function imageOf(mount: DockerMount, target: string, invalid: (reason: string) => SwarmError): MountConfig {
  if (!mount.Source) {
    throw invalid('field Source must not be empty');
  }
  const subpath = mount.ImageOptions?.Subpath;
  return { type: 'image', source: mount.Source, target, ...(subpath ? { subpath } : {}) };
}

function bindOf(mount: DockerMount, target: string, invalid: (reason: string) => SwarmError): MountConfig {
  const options = mount.BindOptions ?? {};
  if (!mount.Source) {
    throw invalid('field Source must not be empty');
  }
  if (!mount.Source.startsWith('/')) {
    throw invalid(`invalid mount path: '${mount.Source}' mount path must be absolute`);
  }
  const propagation = orOmit(options.Propagation);
  if (propagation !== undefined && !isBindPropagation(propagation)) {
    throw invalid(`invalid propagation mode: ${propagation}`);
  }
  const submounts = submountsOf(options);
  return {
    type: 'bind',
    source: mount.Source,
    target,
    ...(mount.ReadOnly === true ? { readOnly: true } : {}),
    ...(propagation === undefined ? {} : { propagation }),
    ...(options.NonRecursive === true ? { nonRecursive: true } : {}),
    ...(submounts === undefined ? {} : { submounts }),
    ...(options.CreateMountpoint === true ? { createSource: true } : {}),
  };
}

function volumeOf(mount: DockerMount, target: string): MountConfig {
  const options = mount.VolumeOptions ?? {};
  const driver = options.DriverConfig ?? {};
  return {
    type: 'volume',
    target,
    ...(mount.Source ? { source: mount.Source } : {}),
    ...(mount.ReadOnly === true ? { readOnly: true } : {}),
    ...(options.Subpath ? { subpath: options.Subpath } : {}),
    ...(options.NoCopy === true ? { noCopy: true } : {}),
    ...(options.Labels === undefined ? {} : { labels: options.Labels }),
    ...(driver.Name ? { driver: driver.Name } : {}),
    ...(driver.Options === undefined ? {} : { driverOptions: driver.Options }),
  };
}

function tmpfsOf(mount: DockerMount, target: string): TmpfsMountConfig {
  const options = mount.TmpfsOptions ?? {};
  const flags = (options.Options ?? []).map((pair) => pair.filter((part) => part !== '').join('='));
  return {
    type: 'tmpfs',
    target,
    ...(options.SizeBytes ? { sizeBytes: options.SizeBytes } : {}),
    ...(options.Mode ? { mode: options.Mode } : {}),
    ...(flags.length > 0 ? { options: flags } : {}),
    ...(mount.ReadOnly === true ? { readOnly: true } : {}),
  };
}

/** Parses `--tmpfs /run:size=64m,mode=1777,exec`. The options stay in mount(8) syntax. */
function parseTmpfs(target: string, options: string): TmpfsMountConfig {
  if (!target.startsWith('/')) {
    throw new SwarmError('invalid_argument', `invalid tmpfs mount: '${target}' mount path must be absolute`);
  }
  const flags = options === '' ? [] : options.split(',');
  const others = flags.filter((flag) => flag !== 'ro' && flag !== 'rw');
  return {
    type: 'tmpfs',
    target,
    isUnlisted: true,
    ...(others.length > 0 ? { options: others } : {}),
    ...(flags.includes('ro') ? { readOnly: true } : {}),
  };
}
