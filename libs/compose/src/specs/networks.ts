import { defined } from '@skep/kernel';
import {
  BRIDGE_OPTION,
  STACK_LABEL,
  staticAddressProblem,
  overlayOptionProblem,
  parseSidecarNetwork,
  sidecarNetwork,
  type IpamConfig,
  type NetworkSpec,
  type TaskSpec,
} from '@skep/model';
import { isIpv6Pool } from '@skep/model/dual-stack';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import { noEffect } from '../diagnostics/warnings.ts';
import type { ComposeNetwork, ComposeService } from '../shape/compose-file.ts';
import { toRecord } from '../shape/scalars.ts';
import { declaredName, scopedName, keyInStack } from './names.ts';
import type { StackContext } from './stack-context.ts';

const DEFAULT = 'default';

/** Returns the network attachments of a service, each with its DNS aliases. */
export function toAttachments(
  key: string,
  service: ComposeService,
  context: StackContext,
): NonNullable<TaskSpec['networks']> {
  const path: DocumentPath = ['services', key];
  const mode = service.network_mode;
  if (mode === 'host' || mode === 'none') {
    if ((service.networks?.size ?? 0) > 0) {
      const message = `networks is ignored, because network_mode is ${mode}; remove one of them`;
      context.report({ severity: 'warning', path: [...path, 'networks'], message });
    }
    return [{ target: mode }];
  }
  const target = parseSidecarNetwork(mode);
  if (target !== undefined) {
    const isInStack =
      context.service === undefined || keyInStack(context.stackName, context.service) !== undefined;
    return [
      {
        target: sidecarNetwork(isInStack ? scopedName(context.stackName, target) : target),
      },
    ];
  }
  if (mode !== undefined && !['bridge', 'default', ''].includes(mode)) {
    const message = `network_mode ${mode} is not supported, because tasks may run on different nodes; use service:NAME, or attach both services to the same network`;
    context.report({ severity: 'error', path: [...path, 'network_mode'], message });
  }
  // Only a stack creates the default network. A single-service file gets only the networks that it names.
  const defaults: [string, AttachmentOptions][] = context.service === undefined ? [[DEFAULT, {}]] : [];
  const requested = service.networks ?? new Map(defaults);
  return [...requested].sort(byPriority).flatMap(([name, options]) => {
    const declared = context.file.networks?.get(name);
    if (declared === undefined && name !== DEFAULT) {
      const message = `network "${name}" is not declared; add it under networks at the top level`;
      context.report({ severity: 'error', path: [...path, 'networks'], message });
      return [];
    }
    const aliases = [key, ...impliedAliases(key, context), ...(options.aliases ?? [])];
    return [
      defined({
        target: declaredName(context.stackName, name, declared),
        aliases: [...new Set(aliases)],
        driverOpts: options.driver_opts === undefined ? undefined : toRecord(options.driver_opts),
        ipv4Address: toAddress(service, [...path, 'networks', name], context),
      }),
    ];
  });
}

/** A container's default route is on its first network. */
function byPriority(
  [, a]: readonly [string, AttachmentOptions],
  [, b]: readonly [string, AttachmentOptions],
): number {
  return (b.gw_priority ?? 0) - (a.gw_priority ?? 0) || (b.priority ?? 0) - (a.priority ?? 0);
}

/** Returns the static VIP of a service on a network, validated against the subnets in the file. */
function toAddress(
  { networks, deploy }: ComposeService,
  path: DocumentPath,
  { file, report }: StackContext,
): string | undefined {
  const name = String(path.at(-1));
  const address = networks?.get(name)?.ipv4_address;
  const declared = file.networks?.get(name);
  if (address === undefined) {
    return undefined;
  }
  const at = [...path, 'ipv4_address'];
  const reportAddress = (severity: 'warning' | 'error', message: string): void => {
    report({ severity, path: at, message });
  };
  if (deploy?.endpoint_mode === 'dnsrr') {
    reportAddress(
      'warning',
      'has no effect: a service with endpoint_mode dnsrr has no virtual IP; remove endpoint_mode',
    );
    return undefined;
  }
  if (declared?.external?.isExternal === true) {
    return address;
  }
  const subnets = toIpamConfigs(declared?.ipam, false)?.filter(({ subnet }) => subnet !== undefined) ?? [];
  if (subnets.length === 0) {
    reportAddress(
      'warning',
      `has no effect: network ${name} has no explicit subnet; set one under networks.${name}.ipam.config`,
    );
    return undefined;
  }
  const problem = staticAddressProblem(address, subnets);
  if (problem !== undefined) {
    reportAddress('error', `${address} ${problem}`);
  }
  return problem === undefined ? address : undefined;
}

function toIpamConfigs(ipam: ComposeNetwork['ipam'], hasIpv6: boolean): IpamConfig[] | undefined {
  return ipam?.config
    ?.filter((config) => hasIpv6 || !isIpv6Pool(config))
    .map((config) =>
      defined<IpamConfig>({
        subnet: config.subnet,
        gateway: config.gateway,
        range: config.ip_range,
        auxAddresses: config.aux_addresses === undefined ? undefined : toRecord(config.aux_addresses),
      }),
    );
}

type AttachmentOptions =
  NonNullable<ComposeService['networks']> extends ReadonlyMap<string, infer U> ? U : never;

/** Returns the aliases of a service from its `container_name` and from the `links` of other services. */
function impliedAliases(key: string, { file, relations }: StackContext): readonly string[] {
  const containerName = file.services?.get(key)?.container_name;
  const linked = relations.linkedNames.get(key) ?? [];
  return containerName === undefined ? linked : [containerName, ...linked];
}

/** A network of a stack; external ones must exist already. */
export interface StackNetwork {
  /** Its key in the Compose file. */
  readonly key: string;
  readonly isExternal: boolean;
  readonly spec: NetworkSpec;
}

/** Returns the networks of a stack, including `default` if a service uses it. */
export function toNetworks(used: ReadonlySet<string>, context: StackContext): StackNetwork[] {
  const isImplied = used.has(scopedName(context.stackName, DEFAULT));
  const declared = new Map<string, ComposeNetwork>([
    ...(isImplied ? [[DEFAULT, {}] as const] : []),
    ...(context.file.networks ?? []),
  ]);
  // Compose ignores unused networks, so their driver is no reason to reject the file.
  const needed = [...declared].filter(
    ([key, network]) =>
      ['overlay', 'bridge', 'default', ''].includes(network.driver ?? '') ||
      used.has(declaredName(context.stackName, key, network)),
  );
  return needed.map(([key, network]) => ({
    key,
    isExternal: network.external?.isExternal === true,
    spec: toNetwork(key, network, context),
  }));
}

function toNetwork(key: string, network: ComposeNetwork, context: StackContext): NetworkSpec {
  const isOverlay = hasOverlay(key, network, context);
  const { ipam } = network;
  return defined<NetworkSpec>({
    name: declaredName(context.stackName, key, network),
    labels: { ...toRecord(network.labels), [STACK_LABEL]: context.stackName },
    driver: 'overlay',
    // The options of another driver do not apply to an overlay.
    driverOpts: network.driver_opts === undefined || !isOverlay ? undefined : toRecord(network.driver_opts),
    internal: network.internal,
    attachable: network.attachable,
    ipv6: network.enable_ipv6,
    ipam:
      ipam === undefined
        ? undefined
        : defined({
            driver: ipam.driver,
            configs: toIpamConfigs(ipam, network.enable_ipv6 === true),
            options: ipam.options === undefined ? undefined : toRecord(ipam.options),
          }),
  });
}

/** Reports the driver options that an overlay network does not implement. */
function checkDriverOptions(key: string, network: ComposeNetwork, { report }: StackContext): void {
  for (const [name, value] of network.driver_opts ?? []) {
    const path = ['networks', key, 'driver_opts', name];
    const problem = overlayOptionProblem(name, value ?? '');
    if (problem !== undefined) {
      report({ severity: 'error', path, atKey: true, message: problem });
    } else if (name === BRIDGE_OPTION.name || (name === BRIDGE_OPTION.mtu && network.driver === 'bridge')) {
      const message = 'has no effect: the network is an overlay and has no bridge';
      report({ ...noEffect(path, message), atKey: true });
    }
  }
}

function hasOverlay(key: string, network: ComposeNetwork, context: StackContext): boolean {
  const { report } = context;
  const { driver = 'overlay', external } = network;
  const path = ['networks', key];
  if (external?.isExternal === true) {
    return true;
  }
  checkDriverOptions(key, network, context);
  if (network.enable_ipv6 !== true && network.ipam?.config?.some(isIpv6Pool) === true) {
    report(noEffect([...path, 'ipam'], 'the IPv6 subnet is not used; set enable_ipv6: true'));
  }
  if (['overlay', 'default', ''].includes(driver)) {
    return true;
  }
  if (driver !== 'bridge') {
    const message = `network driver ${driver} is not supported in a stack; use overlay, or external: true with name: host for the host network`;
    report({ severity: 'error', path: [...path, 'driver'], message });
  }
  return false;
}
