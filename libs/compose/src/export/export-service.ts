import { defined } from '@skep/kernel';
import {
  FILE_DIGEST_LABEL,
  STACK_IMAGE_LABEL,
  STACK_LABEL,
  START_AFTER_LABEL,
  formatStartAfter,
  parseSidecarNetwork,
  sidecarNetwork,
  startAfterOf,
  type ContainerSpec,
  type FileTarget,
  type Mount,
  type ServiceSpec,
  type TaskSpec,
} from '@skep/model';
import { secretVariableOf } from '@skep/model/secret-variables';

import { keyInStack } from '../specs/names.ts';
import { CONDITIONS } from '../specs/service.ts';
import { exportDeploy } from './export-deploy.ts';
import { exportRuntime } from './export-runtime.ts';
import { formatDuration, formatSize, withoutLabels } from './format.ts';
import type { ObjectKeys } from './object-keys.ts';
import type { VolumeDeclarations } from './volume-declarations.ts';

export interface ExportContext {
  readonly stackName: string;
  readonly networks: ObjectKeys;
  readonly secrets: ObjectKeys;
  readonly configs: ObjectKeys;
  readonly volumes: VolumeDeclarations;
}

export function exportService(key: string, spec: ServiceSpec, context: ExportContext): object {
  const { container } = spec.task;
  return defined({
    image: imageOf(spec),
    entrypoint: container.command,
    command: container.args,
    environment: container.env,
    labels: withoutLabels(container.labels, [STACK_LABEL]),
    hostname: container.hostname,
    domainname: container.domainname,
    user: container.user,
    group_add: container.groups,
    working_dir: container.dir,
    tty: container.tty,
    stdin_open: container.openStdin,
    read_only: container.readOnly,
    init: container.init,
    stop_signal: container.stopSignal,
    stop_grace_period: formatDuration(container.stopGracePeriodNs),
    healthcheck: exportHealthcheck(container.healthcheck),
    ports: exportPorts(spec),
    ...exportNetworks(key, spec.task, context),
    ...exportMounts(container, context.volumes),
    secrets: container.secrets?.map(({ secretName, file }) =>
      exportReference(context.secrets.keyOf(secretName), file, ''),
    ),
    configs: container.configs?.map(({ configName, file }) =>
      exportReference(context.configs.keyOf(configName), file, '/'),
    ),
    extra_hosts: container.hosts?.flatMap((line) => {
      const [address = '', ...names] = line.split(/\s+/);
      return names.map((name) => `${name}=${address}`);
    }),
    dns: container.dns?.nameservers,
    dns_search: container.dns?.search,
    dns_opt: container.dns?.options,
    sysctls: container.sysctls,
    cap_add: container.capabilityAdd,
    cap_drop: container.capabilityDrop,
    ulimits:
      container.ulimits && Object.fromEntries(container.ulimits.map(({ name, ...limit }) => [name, limit])),
    security_opt: exportSecurity(container),
    ...exportRuntime(container),
    logging: spec.task.logDriver && {
      driver: spec.task.logDriver.name,
      ...(spec.task.logDriver.options === undefined ? {} : { options: spec.task.logDriver.options }),
    },
    platform: exportPlatform(spec.task),
    depends_on: exportStartOrder(spec, context.stackName),
    deploy: exportDeploy(spec, exportLabels(spec, context.stackName)),
  });
}

function exportPlatform({ placement }: TaskSpec): string | undefined {
  const [first] = placement?.platforms ?? [];
  return first && [first.os ?? 'linux', first.architecture].filter((part) => part !== undefined).join('/');
}

/** Returns the image as the user wrote it, without the digest that the cluster pinned. */
function imageOf({ labels, task }: ServiceSpec): string {
  const { image } = task.container;
  const written = labels?.[STACK_IMAGE_LABEL];
  return written !== undefined && image.startsWith(`${written}@`) ? written : image;
}

function exportHealthcheck(check: ContainerSpec['healthcheck']): object | undefined {
  const [kind, ...rest] = check?.test ?? [];
  return (
    check &&
    defined({
      test: kind === 'CMD-SHELL' && rest.length === 1 ? rest[0] : check.test,
      interval: formatDuration(check.intervalNs),
      timeout: formatDuration(check.timeoutNs),
      start_period: formatDuration(check.startPeriodNs),
      start_interval: formatDuration(check.startIntervalNs),
      retries: check.retries,
    })
  );
}

function exportPorts({ endpoint }: ServiceSpec): object[] | undefined {
  return endpoint?.ports?.map(({ name, targetPort, publishedPort, protocol, publishMode, hostIp }) =>
    defined({
      name,
      target: targetPort,
      published: publishedPort,
      protocol,
      mode: publishMode,
      host_ip: hostIp,
    }),
  );
}

function exportNetworks(key: string, { networks = [] }: TaskSpec, context: ExportContext): object {
  const [first] = networks;
  const service = parseSidecarNetwork(first?.target);
  if (service !== undefined) {
    return { network_mode: sidecarNetwork(keyInStack(context.stackName, service) ?? service) };
  }
  if (first?.target === 'host' || first?.target === 'none') {
    return { network_mode: first.target };
  }
  return {
    networks: Object.fromEntries(
      networks.map(({ target, aliases = [], driverOpts, ipv4Address }) => {
        const others = aliases.filter((alias) => alias !== key);
        const attachment = defined({
          aliases: others.length === 0 ? undefined : others,
          driver_opts: driverOpts,
          ipv4_address: ipv4Address,
        });
        return [context.networks.keyOf(target), Object.keys(attachment).length === 0 ? null : attachment];
      }),
    ),
  };
}

/** Only the short syntax has tmpfs options. The tmpfs mounts after such a mount use it too, which keeps their order. */
function exportMounts({ mounts, imageMounts = [] }: ContainerSpec, volumes: VolumeDeclarations): object {
  const first = mounts?.findIndex(({ tmpfs }) => tmpfs?.options !== undefined) ?? -1;
  const { long = [], short } = Object.groupBy(mounts ?? [], ({ type }, index) =>
    type === 'tmpfs' && first >= 0 && index >= first ? 'short' : 'long',
  );
  const all = [
    ...long.map((mount) => exportMount(mount, volumes)),
    ...imageMounts.map(({ image, target, subpath }) =>
      defined({
        type: 'image',
        source: image,
        target,
        image: subpath === undefined ? undefined : { subpath },
      }),
    ),
  ];
  return { volumes: all.length === 0 ? undefined : all, tmpfs: short?.map(exportShortTmpfs) };
}

function exportShortTmpfs({
  target,
  readOnly,
  tmpfs: { sizeBytes, mode, options = [] } = {},
}: Mount): string {
  const all = [
    readOnly === true ? 'ro' : 'rw',
    ...(sizeBytes === undefined ? [] : [`size=${String(sizeBytes)}`]),
    ...(mode === undefined ? [] : [`mode=${mode.toString(8).padStart(3, '0')}`]),
    ...options,
  ];
  return `${target}:${all.join()}`;
}

function exportMount(mount: Mount, volumes: VolumeDeclarations): object {
  const { type, source, target, readOnly, bind, volume, tmpfs } = mount;
  const recursive = bind?.nonRecursive === true ? 'disabled' : bind?.submounts;
  const optionsByType = {
    bind:
      bind && defined({ propagation: bind.propagation, create_host_path: bind.createMountpoint, recursive }),
    volume: volume && defined({ nocopy: volume.noCopy, subpath: volume.subpath }),
    tmpfs: tmpfs && defined({ size: formatSize(tmpfs.sizeBytes), mode: tmpfs.mode }),
  };
  return defined({
    type,
    source: type === 'volume' && source !== undefined ? volumes.keyOf(source, volume ?? {}) : source,
    target,
    read_only: readOnly,
    ...Object.fromEntries(
      Object.entries(optionsByType).filter(([, part]) => part !== undefined && Object.keys(part).length > 0),
    ),
  });
}

/** Uses the short syntax if all options have their defaults. */
function exportReference(
  source: string,
  { name, uid, gid, mode }: FileTarget,
  folder: string,
): string | object {
  const hasDefaultAccess = uid === '0' && gid === '0' && mode === 0o444;
  if (hasDefaultAccess && secretVariableOf(name) !== undefined) {
    return { source, target: name };
  }
  return hasDefaultAccess && name === `${folder}${source}`
    ? source
    : { source, target: name, uid, gid, mode };
}

function exportSecurity({ privileges = {}, hostAccess = {} }: ContainerSpec): string[] | undefined {
  const { noNewPrivileges, seccomp, appArmor, seLinux } = privileges;
  const { disable, ...labels } = seLinux ?? {};
  const profile = appArmor?.mode === 'disabled' ? 'unconfined' : hostAccess.appArmorProfile;
  const options = [
    ...(noNewPrivileges === true ? ['no-new-privileges'] : []),
    ...(seccomp?.mode === 'unconfined' ? ['seccomp:unconfined'] : []),
    ...(seccomp?.mode === 'custom' ? [`seccomp:${seccomp.profile ?? '{}'}`] : []),
    ...(profile === undefined ? [] : [`apparmor:${profile}`]),
    ...(hostAccess.systemPaths === undefined ? [] : ['systempaths=unconfined']),
    ...(disable === true ? ['label:disable'] : []),
    ...Object.entries(labels).map(([name, value]) => `label:${name}:${value}`),
  ];
  return options.length === 0 ? undefined : options;
}

/** Omits the labels that a deploy sets. `depends_on` cannot name a service of another stack, so that stays in its label. */
function exportLabels({ labels }: ServiceSpec, stackName: string): Record<string, string> | undefined {
  const own = withoutLabels(labels, [STACK_LABEL, STACK_IMAGE_LABEL, START_AFTER_LABEL, FILE_DIGEST_LABEL]);
  const outside = startAfterOf(labels).filter(({ service }) => keyInStack(stackName, service) === undefined);
  return outside.length === 0 ? own : { ...own, [START_AFTER_LABEL]: formatStartAfter(outside) };
}

function exportStartOrder({ labels }: ServiceSpec, stackName: string): object | undefined {
  const dependencies = startAfterOf(labels).flatMap(({ service, condition }) => {
    const key = keyInStack(stackName, service);
    const written = Object.entries(CONDITIONS).find(([, done]) => done === condition)?.[0];
    return key === undefined ? [] : [[key, { condition: written }] as const];
  });
  return dependencies.length === 0 ? undefined : Object.fromEntries(dependencies);
}
