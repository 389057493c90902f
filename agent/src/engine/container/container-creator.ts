import { randomBytes } from 'node:crypto';
import { chownSync, mkdirSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import { posix } from 'node:path';

import { SwarmError, defined, newHexId, unwrap } from '@skep/kernel';
import { chainIds, parsePlatform, type StoredImage } from '@skep/oci';

import type {
  BindMountConfig,
  ContainerConfig,
  MountConfig,
  NamespaceConfig,
  NetworkConfig,
  VolumeMountConfig,
} from '../api/container-config.ts';
import type { EngineContext } from '../context/engine-context.ts';
import { chooseCapabilities } from '../spec/capabilities.ts';
import { chooseCgroupMode } from '../spec/cgroup-mode.ts';
import { resolveDisks } from '../spec/host-devices.ts';
import { buildResources, buildRlimits } from '../spec/oci-resources.ts';
import { parseSecurityOptions } from '../spec/oci-spec.ts';
import { publishContainerEvent } from '../state/container-events.ts';
import { generateName, parseContainerName } from '../state/container-names.ts';
import {
  INITIAL_STATE,
  type ContainerEntry,
  type ContainerRecord,
  type ResolvedMount,
} from '../state/container-record.ts';
import { mergeConfig } from '../state/effective-config.ts';
import { parsePublications } from '../state/port-checks.ts';
import { hostRoot } from '../state/user-namespaces.ts';
import { profileRequest } from './config/apparmor-options.ts';
import { bindSourceOf } from './config/docker-socket.ts';
import { observeHostLimits } from './config/host-limits.ts';
import { findInitProgram } from './config/init-program.ts';
import { checkLimits } from './config/limit-checks.ts';
import { withDefaultLogging, withUsableLogAttributes } from './config/log-config.ts';
import { checkUserMode } from './config/userns-mode.ts';
import { resolveImageMount } from './mounts/image-mounts.ts';
import { storeFiles } from './mounts/managed-files.ts';
import { keptVolumeOf } from './mounts/slot-volumes.ts';
import { checkLinks } from './network/links.ts';
import { mergeAttachments } from './network/references.ts';
import { withInitLayer } from './rootfs/init-layer.ts';

const NAME_ATTEMPTS_MAX = 20;

/** Validates a config, prepares the container's directories and volumes, and stores its record. */
export async function createContainer(
  context: EngineContext,
  requested: ContainerConfig,
): Promise<{ readonly entry: ContainerEntry; readonly warnings: readonly string[] }> {
  // Most containers are started right after they are created.
  void context.cgroupLock.warmUp();
  const image = context.images.get(requested.image);
  checkPlatform(image, requested);
  const complete = withDefaultLogging(withStableReferences(context, requested), context);
  const { config: given, warnings } = checkConfig(context, complete);
  const id = newHexId(randomBytes);
  const name = chooseName(context, given.name);
  const effective = unwrap(mergeConfig(given, image.config, { containerId: id, hostname: hostname() }));
  const createdAtMs = Date.now();
  const logged = withUsableLogAttributes({
    id,
    name,
    imageId: image.id,
    createdAtMs,
    config: given,
    effective,
  });
  const mounted = (given.mounts ?? []).flatMap((mount) =>
    mount.type === 'image' ? [context.images.get(mount.source)] : [],
  );
  const release = context.images.pin(
    [image, ...mounted].flatMap((each) => [each.id, ...chainIds(each.config.diffIds)]),
  );
  const paths = context.paths.container(id);
  try {
    const layers = context.images
      .layersOf(image)
      .map((layer) => context.images.layers.directory(layer))
      .reverse();
    const lower = await withInitLayer(layers, context.paths.initLayer);
    const mounts = await resolveMounts(context, given, image);
    const idMap = given.namespaces?.user === 'host' ? undefined : context.userNamespaces.remapping;
    const files = storeFiles(paths, given.files ?? [], idMap);
    for (const directory of [paths.upper, paths.work, paths.merged]) {
      mkdirSync(directory, { recursive: true, mode: 0o755 });
    }
    // The container's root directory takes its owner from the upper directory.
    chownSync(paths.upper, hostRoot(idMap).uid, hostRoot(idMap).gid);
    const { files: _content, ...config } = logged.config;
    const record: ContainerRecord = {
      id,
      name,
      createdAtMs,
      imageId: image.id,
      config: { ...config, name },
      effective,
      lower,
      chainIds: chainIds(image.config.diffIds),
      mounts,
      files,
      runtime: chooseRuntime(context, given.runtime),
      hasSpool: true,
      state: INITIAL_STATE,
      network: undefined,
      ...(idMap === undefined ? {} : { idMap }),
    };
    const entry = await context.containers.add(record);
    publishContainerEvent(context, entry, 'create');
    return { entry, warnings: [...warnings, ...logged.warnings] };
  } catch (error: unknown) {
    await rm(paths.root, { recursive: true, force: true });
    await rm(paths.files, { recursive: true, force: true });
    throw error;
  } finally {
    release();
  }
}

function chooseName(context: EngineContext, given: string | undefined): string {
  if (given !== undefined && given !== '') {
    const name = unwrap(parseContainerName(given));
    // Fail before any volume is created.
    context.containers.checkName(name);
    return name;
  }
  for (let attempt = 0; attempt < NAME_ATTEMPTS_MAX; attempt += 1) {
    const name = generateName(randomBytes);
    if (!context.containers.isNameTaken(name)) {
      return name;
    }
  }
  return newHexId(randomBytes).slice(0, 24);
}

/**
 * Rejects settings that would otherwise fail only at start. Returns the config without the limits that the kernel does
 * not support.
 */
function checkConfig(
  context: EngineContext,
  config: ContainerConfig,
): { readonly config: ContainerConfig; readonly warnings: readonly string[] } {
  const { security = {}, resources = {}, network = {} } = config;
  unwrap(parseSecurityOptions(security));
  context.appArmor.requireProfile(profileRequest(security));
  unwrap(
    chooseCapabilities({
      add: security.capAdd ?? [],
      drop: security.capDrop ?? [],
      isPrivileged: security.privileged ?? false,
      available: context.availableCapabilities,
    }),
  );
  unwrap(buildRlimits(resources.ulimits ?? []));
  const disks = resolveDisks(resources.blockIoLimits ?? []);
  unwrap(buildResources({ resources, isPrivileged: false, devices: [], disks }));
  unwrap(parsePublications(network.publications ?? []));
  chooseRuntime(context, config.runtime);
  checkLinks(context.containers, network.attachments ?? []);
  checkOptionConflicts(config);
  if (config.init === true) {
    findInitProgram();
  }
  unwrap(checkUserMode(config, context.userNamespaces.remapping !== undefined));
  const cgroup = unwrap(chooseCgroupMode(config.namespaces?.cgroup, context.cgroups.version));
  const normalized = { ...config, namespaces: { ...config.namespaces, cgroup } };
  if (config.resources === undefined) {
    return { config: normalized, warnings: [] };
  }
  const accepted = unwrap(checkLimits(resources, observeHostLimits(context.cgroups)));
  return { config: { ...normalized, resources: accepted.resources }, warnings: accepted.warnings };
}

/**
 * Makes references stable: replaces container names in namespace modes with IDs, and gives each network one canonical
 * reference. The owner of a shared network namespace may be created later.
 * @throws SwarmError `invalid_argument` for an unknown container, because clients treat `not_found` as a missing image.
 */
function withStableReferences(
  { containers, networks }: EngineContext,
  config: ContainerConfig,
): ContainerConfig {
  const pinContainer = (mode: string | undefined, mayBeMissing: boolean): string | undefined => {
    const [, ref] = /^container:(.+)$/.exec(mode ?? '') ?? [];
    const found = ref === undefined ? undefined : containers.lookUp(ref);
    if (ref !== undefined && found === undefined && !mayBeMissing) {
      throw new SwarmError('invalid_argument', `No such container: ${ref.slice(0, 80)}`);
    }
    return found === undefined ? mode : `container:${found.record.id}`;
  };
  const { network, namespaces } = config;
  const [mode, pid, ipc] = [
    pinContainer(network?.mode, true),
    pinContainer(namespaces?.pid, false),
    pinContainer(namespaces?.ipc, false),
  ];
  const attachments = network?.attachments && mergeAttachments(networks, network.attachments);
  return defined<ContainerConfig>({
    ...config,
    network: network && defined<NetworkConfig>({ ...network, attachments, mode }),
    namespaces: defined<NamespaceConfig>({ ...namespaces, pid, ipc }),
  });
}

/**
 * Resolves a runtime name. Clients send `runc` to mean the default, so it falls back to the default runtime if runc is
 * not installed.
 */
function chooseRuntime({ runtimes, defaultRuntime }: EngineContext, requested: string | undefined): string {
  const name = requested === 'io.containerd.runc.v2' ? 'runc' : (requested ?? defaultRuntime);
  if (runtimes.has(name)) {
    return name;
  }
  if (name === 'runc') {
    return defaultRuntime;
  }
  throw new SwarmError('invalid_argument', `unknown or invalid runtime name: ${name.slice(0, 60)}`);
}

/** Treats an image for another platform as missing, so that clients pull the right one. */
function checkPlatform(image: StoredImage, { platform, image: reference }: ContainerConfig): void {
  if (platform === undefined || platform === '') {
    return;
  }
  const requested = unwrap(parsePlatform(platform));
  const { os, architecture } = image.config;
  if (requested.os !== os || requested.architecture !== architecture) {
    throw new SwarmError(
      'not_found',
      `image with reference ${reference} was found but does not provide the specified platform (${platform})`,
    );
  }
}

function checkOptionConflicts({ autoRemove, restartPolicy, network }: ContainerConfig): void {
  const onBridge = network?.attachments?.find((each) => each.network === 'bridge');
  if (onBridge?.ipv4Address !== undefined || onBridge?.ipv6Address !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      'user specified IP address is supported on user defined networks only',
    );
  }
  if (autoRemove === true && (restartPolicy?.name ?? 'no') !== 'no') {
    throw new SwarmError('invalid_argument', "can't create 'AutoRemove' container with restart policy");
  }
}

async function resolveMounts(
  context: EngineContext,
  config: ContainerConfig,
  image: StoredImage,
): Promise<ResolvedMount[]> {
  const resolved: ResolvedMount[] = [];
  const targets = new Set<string>();
  for (const mount of config.mounts ?? []) {
    const destination = cleanTarget(mount);
    if (targets.has(destination)) {
      throw new SwarmError('invalid_argument', `Duplicate mount point: ${destination}`);
    }
    targets.add(destination);
    resolved.push(await resolveMount(context, mount, destination, config));
  }
  for (const target of [...(config.anonymousVolumes ?? []), ...image.config.volumes]) {
    const destination = posix.normalize(target).replace(/(.)\/$/, '$1');
    if (!targets.has(destination) && destination.startsWith('/') && destination !== '/') {
      targets.add(destination);
      resolved.push(
        await resolveVolume(
          context,
          defined({ type: 'volume', target: destination, modeText: '', driver: config.volumeDriver }),
          destination,
          config,
        ),
      );
    }
  }
  return resolved;
}

function cleanTarget(mount: MountConfig): string {
  const target = posix.normalize(mount.target).replace(/(.)\/$/, '$1');
  if (!target.startsWith('/')) {
    throw new SwarmError(
      'invalid_argument',
      `invalid mount path: '${mount.target.slice(0, 200)}' mount path must be absolute`,
    );
  }
  if (target === '/') {
    throw new SwarmError('invalid_argument', "invalid mount config: destination can't be '/'");
  }
  return target;
}

function resolveMount(
  context: EngineContext,
  mount: MountConfig,
  destination: string,
  config: ContainerConfig,
): Promise<ResolvedMount> {
  switch (mount.type) {
    case 'volume':
      return resolveVolume(context, mount, destination, config);
    case 'bind':
      return Promise.resolve(
        resolveBind({ ...mount, source: bindSourceOf(mount.source, context.apiSocket) }, destination),
      );
    case 'image':
      return Promise.resolve(resolveImageMount(context, mount, destination));
    case 'tmpfs':
      return Promise.resolve({
        type: 'tmpfs',
        source: '',
        destination,
        isReadOnly: mount.readOnly ?? false,
        propagation: '',
        ...(mount.isUnlisted === true ? { isUnlisted: true } : {}),
      });
  }
}

async function resolveVolume(
  context: EngineContext,
  mount: VolumeMountConfig,
  destination: string,
  config: ContainerConfig,
): Promise<ResolvedMount> {
  const source = keptVolumeOf(context, mount, config) ?? mount.source;
  const isAnonymous = source === undefined || source === '';
  const volume = await context.volumes.createForMount(defined({ ...mount, source }), config);
  return defined({
    type: 'volume',
    name: volume.name,
    source: volume.mountpoint,
    destination,
    driver: volume.driver,
    isReadOnly: mount.readOnly ?? false,
    propagation: '',
    isAnonymous,
    noCopy: mount.noCopy ?? false,
    subpath: mount.subpath,
    modeText: mount.modeText ?? 'z',
  });
}

function resolveBind(mount: BindMountConfig, destination: string): ResolvedMount {
  if (!mount.source.startsWith('/')) {
    throw new SwarmError(
      'invalid_argument',
      `invalid mount path: '${mount.source.slice(0, 200)}' mount path must be absolute`,
    );
  }
  if (statSync(mount.source, { throwIfNoEntry: false }) === undefined) {
    if (mount.createSource !== true) {
      throw new SwarmError(
        'invalid_argument',
        `invalid mount config for type "bind": bind source path does not exist: ${mount.source}`,
        { details: { reason: 'start.mount', params: { src: mount.source } } },
      );
    }
    mkdirSync(mount.source, { recursive: true });
  }
  return defined({
    type: 'bind',
    source: mount.source,
    destination,
    isReadOnly: mount.readOnly ?? false,
    propagation: mount.propagation ?? 'rprivate',
    isRecursive: mount.nonRecursive !== true,
    submounts: mount.submounts,
    modeText: mount.modeText,
  });
}
