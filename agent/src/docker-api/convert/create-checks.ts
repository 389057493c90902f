import { isIP } from 'node:net';

import type { DockerContainerCreate, DockerHostConfig } from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';
import { volumeDriverProblem } from '@skep/model';
import { parseBooleanOption } from '@skep/model';

const MAC_PATTERN = /^([0-9a-f]{2}:){5}[0-9a-f]{2}$/i;
/** Valid namespace modes, in addition to `container:<name or id>`. */
const MODES = {
  PidMode: { values: ['', 'host', 'private'], name: 'PID', isJoinable: true },
  IpcMode: { values: ['', 'host', 'private', 'shareable', 'none'], name: 'IPC', isJoinable: true },
  UTSMode: { values: ['', 'host'], name: 'UTS', isJoinable: false },
} as const;

/** Rejects settings that would fail at start or be silently ignored. @throws SwarmError with Docker's message. */
export function checkCreate(body: DockerContainerCreate): void {
  const host = body.HostConfig ?? {};
  const message =
    environmentError(body.Env ?? []) ??
    namespaceModeError(host) ??
    macAddressError(body) ??
    conflictError(body) ??
    optionError(host) ??
    extraHostsError(host.ExtraHosts ?? []);
  if (message !== undefined) {
    throw new SwarmError('invalid_argument', message);
  }
  if ((host.ShmSize ?? 0) < 0) {
    throw new SwarmError('invalid_argument', 'SHM size can not be less than 0');
  }
}

function environmentError(env: readonly string[]): string | undefined {
  const nameless = env.find((entry) => entry === '' || entry.startsWith('='));
  return nameless === undefined ? undefined : `invalid environment variable: ${nameless}`;
}

function namespaceModeError(host: DockerHostConfig): string | undefined {
  for (const field of ['PidMode', 'IpcMode', 'UTSMode'] as const) {
    const { values, name, isJoinable } = MODES[field];
    const mode = host[field] ?? '';
    const isJoining = isJoinable && /^container:./.test(mode);
    if (!isJoining && !(values as readonly string[]).includes(mode)) {
      return `invalid ${name} mode: ${mode}`;
    }
  }
  return undefined;
}

function macAddressError(body: DockerContainerCreate): string | undefined {
  const endpoints = Object.entries(body.NetworkingConfig?.EndpointsConfig ?? {});
  const addresses = [
    [body.HostConfig?.NetworkMode ?? 'bridge', body.MacAddress] as const,
    ...endpoints.map(([network, config]) => [network, config?.MacAddress] as const),
  ];
  const bad = addresses.find(([, mac]) => mac !== undefined && mac !== '' && !MAC_PATTERN.test(mac));
  return bad && `invalid config for network ${bad[0]}: invalid MAC address ${String(bad[1])}`;
}

function extraHostsError(extraHosts: readonly string[]): string | undefined {
  const bad = extraHosts.find((entry) => !/^[^:=]+[:=]./.test(entry));
  if (bad !== undefined) {
    return `bad format for add-host: "${bad}"`;
  }
  const address = extraHosts
    .map((entry) => entry.replace(/^[^:=]+[:=]\[?|\]$/g, ''))
    .find((text) => text !== 'host-gateway' && isIP(text) === 0);
  return address === undefined ? undefined : `invalid IP address in add-host: "${address}"`;
}

const JOINED_NETWORK_CONFLICTS = [
  ['Links', "container type network can't be used with links. This would result in undefined behavior"],
  ['Dns', 'dns and the network mode'],
  ['ExtraHosts', 'custom host-to-IP mapping and the network mode'],
  ['PublishAllPorts', 'port publishing and the container type network mode'],
] as const;

function conflictError({ Hostname, HostConfig: host = {} }: DockerContainerCreate): string | undefined {
  if (Hostname && host.UTSMode === 'host') {
    return 'conflicting options: hostname and the UTS mode';
  }
  const found = JOINED_NETWORK_CONFLICTS.find(([field]) => host[field] !== undefined);
  return found && host.NetworkMode?.startsWith('container:') ? `conflicting options: ${found[1]}` : undefined;
}

function optionError({ Annotations = {}, VolumeDriver = 'local' }: DockerHostConfig): string | undefined {
  if ('' in Annotations) {
    return 'invalid Annotations: the empty string is not permitted as an annotation key';
  }
  const problem = volumeDriverProblem(VolumeDriver);
  return problem && `HostConfig.VolumeDriver: ${problem}`;
}

/** Returns a warning for each setting that is discarded because the container works without it. */
export function discardWarnings({ KernelMemoryTCP, LogConfig }: DockerHostConfig = {}): string[] {
  const { compress } = LogConfig?.Config ?? {};
  return [
    ...(KernelMemoryTCP === undefined ? [] : ['KernelMemoryTCP is not supported. Limitation discarded.']),
    ...(parseBooleanOption(compress) === true
      ? ['Log option compress is discarded: rotated logs are not compressed.']
      : []),
  ];
}
