import { SwarmError, defined } from '@skep/kernel';
import {
  expandTemplate,
  isBindPropagation,
  isPredefinedNetwork,
  taskNameOf,
  isClientRun,
  sidecarTargetOf,
  type BindPropagation,
  type ContainerSpec,
  type Mount,
  type Task,
  type TemplateContext,
} from '@skep/model';
import { effectiveStopGraceNs } from '@skep/model/defaults';
import { ignoredEndpointOptions, withoutOptions } from '@skep/model/ignored-options';
import { LOG_SETTINGS_ID } from '@skep/wire';

import type {
  ContainerConfig,
  HealthcheckConfig,
  MountConfig,
  NetworkConfig,
} from '../../engine/api/container-config.ts';
import type { DnsSettings, NetworkAttachment, PortPublication } from '../../engine/api/network-provider.ts';
import { SERVICE_ID_LABEL, TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import { sharedWithSteps } from './replica-step-config.ts';
import { toNamespaces, toResources, toSecurity } from './task-access.ts';
import { injectedFilesOf, templateContextOf, type TaskNode, type Payloads } from './task-files.ts';
import { slotPrefixOf } from './volume-fence.ts';

const NS_PER_MS = 1_000_000;
const NS_PER_SECOND = 1_000_000_000;

function propagationOf({ bind, target }: Mount): BindPropagation | undefined {
  const name = bind?.propagation ?? '';
  if (name === '') {
    return undefined;
  }
  if (!isBindPropagation(name)) {
    throw new SwarmError('invalid_argument', `mount ${target}: unknown propagation "${name}"`);
  }
  return name;
}

function toBindMount(mount: Mount, target: string, source: string | undefined): MountConfig {
  if (source === undefined) {
    throw new SwarmError('invalid_argument', `mount ${target}: a bind mount needs a source`);
  }
  return defined({
    type: 'bind' as const,
    source,
    target,
    readOnly: mount.readOnly,
    propagation: propagationOf(mount),
    nonRecursive: mount.bind?.nonRecursive,
    submounts: mount.bind?.submounts,
    createSource: mount.bind?.createMountpoint,
  });
}

function toVolumeMount(mount: Mount, target: string, source: string | undefined): MountConfig {
  const { volume } = mount;
  return defined({
    type: 'volume' as const,
    source,
    target,
    readOnly: mount.readOnly,
    subpath: volume?.subpath,
    noCopy: volume?.noCopy,
    driver: volume?.driver?.name,
    driverOptions: volume?.driver?.options,
    labels: volume?.labels,
  });
}

function toMount(mount: Mount, context: TemplateContext): MountConfig {
  const target = expandTemplate(mount.target, context, 'mount target');
  const source =
    mount.source === undefined || mount.source === ''
      ? undefined
      : expandTemplate(mount.source, context, 'mount source');
  switch (mount.type) {
    case 'bind':
      return toBindMount(mount, target, source);
    case 'volume':
      return toVolumeMount(mount, target, source);
    case 'tmpfs':
      return defined({
        type: 'tmpfs' as const,
        target,
        sizeBytes: mount.tmpfs?.sizeBytes,
        mode: mount.tmpfs?.mode,
        options: mount.tmpfs?.options,
        readOnly: mount.readOnly,
      });
  }
}

/** An image name is not a template: the manager has checked its registry as written. */
function toMounts(
  { mounts = [], imageMounts = [] }: ContainerSpec,
  context: TemplateContext,
): MountConfig[] | undefined {
  const all = [
    ...mounts.map((mount) => toMount(mount, context)),
    ...imageMounts.map(({ image, target, subpath }): MountConfig =>
      defined({
        type: 'image' as const,
        source: image,
        target: expandTemplate(target, context, 'mount target'),
        subpath,
      }),
    ),
  ];
  return all.length === 0 ? undefined : all;
}

function toHealthcheck(container: ContainerSpec): HealthcheckConfig | undefined {
  const check = container.healthcheck;
  if (check === undefined) {
    return undefined;
  }
  const ms = (ns: number | undefined): number | undefined =>
    ns === undefined || ns === 0 ? undefined : ns / NS_PER_MS;
  return defined<HealthcheckConfig>({
    test: check.test ?? [],
    intervalMs: ms(check.intervalNs),
    timeoutMs: ms(check.timeoutNs),
    startPeriodMs: ms(check.startPeriodNs),
    startIntervalMs: ms(check.startIntervalNs),
    retries: check.retries === 0 ? undefined : check.retries,
  });
}

/** Converts Swarm's `<address> <name> [name...]` to the engine's `name:address`. */
function toExtraHosts(hosts: readonly string[]): string[] {
  return hosts.flatMap((line) => {
    const [address, ...names] = line.trim().split(/\s+/);
    return names.map((name) => `${name}:${address ?? ''}`);
  });
}

function endpointOptionsOf({ spec }: Task, networkId: string): NetworkAttachment['driverOptions'] {
  const options = spec.networks?.find(({ target }) => target === networkId)?.driverOpts;
  return options && withoutOptions(options, ignoredEndpointOptions(options));
}

/** Returns the mode of a task without attachments. The allocator creates none for a sidecar or a predefined network. */
function networkModeOf({ spec, slot, nodeId, targetTaskId: id }: Task): string | undefined {
  const serviceName = sidecarTargetOf(spec);
  if (serviceName === undefined) {
    return spec.networks?.find(({ target }) => isPredefinedNetwork(target))?.target;
  }
  // A sidecar must never fall back to the default bridge, which would bypass a VPN.
  return id === undefined ? 'none' : `container:${taskNameOf({ serviceName, slot, nodeId, id })}`;
}

function toNetwork(task: Task): NetworkConfig {
  const { container } = task.spec;
  const attachments = task.networks.map(({ networkId, addresses, aliases }) =>
    defined<NetworkAttachment>({
      network: networkId,
      aliases,
      driverOptions: endpointOptionsOf(task, networkId),
      ipv4Address: addresses[0]?.split('/')[0],
    }),
  );
  const publications = (task.endpointPorts ?? [])
    .filter(({ publishMode }) => publishMode === 'host')
    .map(({ targetPort, protocol, publishedPort, hostIp }) =>
      defined<PortPublication>({
        containerPort: targetPort,
        protocol,
        hostAddress: hostIp,
        hostPort: publishedPort === 0 ? undefined : publishedPort,
      }),
    );
  return defined<NetworkConfig>({
    mode: attachments[0]?.network ?? networkModeOf(task),
    attachments: attachments.length === 0 ? undefined : attachments,
    publications: publications.length === 0 ? undefined : publications,
    dns:
      container.dns === undefined
        ? undefined
        : defined<DnsSettings>({
            nameservers: container.dns.nameservers,
            searches: container.dns.search,
            options: container.dns.options,
          }),
    extraHosts: container.hosts === undefined ? undefined : toExtraHosts(container.hosts),
    sysctls: container.sysctls,
  });
}

/** As in Docker, `DOCKER_RESOURCE_<KIND>` lists the generic resources that the scheduler assigned to the task. */
function toEnvironment(task: Task, context: TemplateContext): string[] | undefined {
  const env = task.spec.container.env?.map((line) => expandTemplate(line, context, 'env'));
  const byKind = Map.groupBy(task.assignedGenericResources ?? [], ({ kind }) => kind.toUpperCase());
  const resources = [...byKind].map(
    ([kind, items]) => `DOCKER_RESOURCE_${kind}=${items.map(({ value }) => value).join(',')}`,
  );
  return resources.length === 0 ? env : [...(env ?? []), ...resources];
}

function withOverrides(env: string[] | undefined, overrides: readonly string[] = []): string[] | undefined {
  const nameOf = (line: string): string | undefined => line.split('=', 1)[0];
  const names = new Set(overrides.map(nameOf));
  return names.size === 0 ? env : [...(env ?? []).filter((line) => !names.has(nameOf(line))), ...overrides];
}

/** The client of a one-off task can close its standard input, and sets the size of its terminal. */
function oneOffStreamsOf({ oneOff }: Task): Pick<ContainerConfig, 'stdinOnce' | 'consoleSize'> {
  const size = oneOff?.terminalSize;
  return defined({
    stdinOnce: isClientRun({ oneOff }) || undefined,
    consoleSize: size && { height: size.rows, width: size.cols },
  });
}

function swarmLabels(task: Task, node: TaskNode): Record<string, string> {
  return {
    'com.docker.swarm.node.id': node.id,
    [SERVICE_ID_LABEL]: task.serviceId,
    'com.docker.swarm.service.name': task.serviceName,
    'com.docker.swarm.task': '',
    [TASK_ID_LABEL]: task.id,
    'com.docker.swarm.task.name': taskNameOf(task),
  };
}

/**
 * Returns the container configuration of a task, with templates expanded and secrets and configs as files.
 * @throws SwarmError `invalid_argument` for an invalid spec, `unavailable` until all secrets and configs have arrived.
 */
export function toContainerConfig(task: Task, node: TaskNode, payloads: Payloads): ContainerConfig {
  const { container } = task.spec;
  const context = templateContextOf(task, node);
  // For a task, the cluster's default takes precedence over the node's.
  const { logDriver = payloads.logSettings?.get(LOG_SETTINGS_ID)?.driver } = task.spec;
  const slotVolumePrefix = slotPrefixOf(task);
  return defined<ContainerConfig>({
    image: container.image,
    name: taskNameOf(task),
    entrypoint: container.command,
    cmd: container.args,
    env: withOverrides(toEnvironment(task, context), task.oneOff?.env),
    labels: { ...container.labels, ...swarmLabels(task, node) },
    user: container.user === '' ? undefined : container.user,
    workingDir: container.dir === '' ? undefined : container.dir,
    hostname:
      container.hostname === undefined || container.hostname === ''
        ? undefined
        : expandTemplate(container.hostname, context, 'hostname'),
    domainname: container.domainname,
    tty: container.tty,
    openStdin: container.openStdin,
    ...oneOffStreamsOf(task),
    stopSignal: container.stopSignal === '' ? undefined : container.stopSignal,
    stopTimeoutSeconds: Math.ceil(effectiveStopGraceNs(container) / NS_PER_SECOND),
    healthcheck: toHealthcheck(container),
    mounts: toMounts(container, context)?.map((mount) => sharedWithSteps(mount, container)),
    files: injectedFilesOf(task, node, payloads),
    resources: toResources(task),
    security: toSecurity(container),
    namespaces: toNamespaces(container),
    network: toNetwork(task),
    logging:
      logDriver === undefined ? undefined : defined({ driver: logDriver.name, options: logDriver.options }),
    hasClusterLogging: task.spec.logDriver === undefined && logDriver !== undefined ? true : undefined,
    needsGuard: task.isLeased,
    slotVolumePrefix,
    hasDisposableVolumes: slotVolumePrefix === undefined ? true : undefined,
    init: container.init,
    readOnlyRootfs: container.readOnly,
  });
}
