import { closeSync, mkdirSync, openSync } from 'node:fs';

import { SwarmError } from '@skep/kernel';

import type { PreparedNetwork, NetworkRequest } from '../../api/network-provider.ts';
import type { EngineContext } from '../../context/engine-context.ts';
import { MS_BIND, MS_NODEV, MS_NOEXEC, MS_NOSUID, mount } from '../../runtime/system-calls.ts';
import { holdNamespaces } from '../../runtime/user-namespace.ts';
import type { NamespaceChoice, OciSpecInput } from '../../spec/oci-spec.ts';
import type { ContainerEntry, ContainerRecord } from '../../state/container-record.ts';
import { CONTAINER_PREFIX } from '../network/shared-namespace.ts';
import { isMounted } from '../rootfs/rootfs.ts';
import { conflict } from './control.ts';

const PRIVATE: NamespaceChoice = { kind: 'private' };
const HOST: NamespaceChoice = { kind: 'host' };
const SHM_BYTES_DEFAULT = 64 * 1024 * 1024;

/** Returns the request for the network provider, or undefined if the container's network mode needs none. */
export function networkRequest(record: ContainerRecord): NetworkRequest | undefined {
  const network = record.config.network ?? {};
  const mode =
    network.mode === undefined || network.mode === '' || network.mode === 'default' ? 'bridge' : network.mode;
  if (mode === 'none' || mode === 'host' || mode.startsWith(CONTAINER_PREFIX)) {
    return undefined;
  }
  return {
    containerId: record.id,
    containerName: record.name,
    hostname: record.effective.hostname,
    mode,
    // The list is empty for a container that was disconnected from its last network.
    attachments: network.attachments ?? [{ network: mode }],
    publications: network.publications ?? [],
    publishAllPorts: network.publishAllPorts ?? false,
    exposedPorts: record.effective.exposedPorts,
    ...(record.effective.healthcheck === undefined ? {} : { hasHealthcheck: true }),
    dns: network.dns ?? {},
    labels: record.effective.labels,
    sysctls: network.sysctls ?? {},
  };
}

/** Namespaces for the runtime to join. */
export interface PreparedNamespaces {
  /** Undefined if the container has no provider network. */
  readonly networkPath: string | undefined;
  readonly userNamespacePath: string | undefined;
  /** Resolves when the interfaces are configured. The process must not start before that. */
  readonly network: Promise<PreparedNetwork | undefined>;
}

/** Creates the namespaces that must exist before the runtime runs: network and, with an ID mapping, user. */
export async function prepareNamespaces(
  context: EngineContext,
  entry: ContainerEntry,
): Promise<PreparedNamespaces> {
  const { record } = entry;
  const request = networkRequest(record);
  const prepare = async (
    namespacePath?: string,
    opened?: (path: string) => void,
  ): Promise<PreparedNetwork | undefined> => {
    const prepared = request && (await requireProvider(context).prepare(request, namespacePath, opened));
    entry.record = { ...entry.record, network: request && prepared && { request, prepared } };
    return prepared;
  };
  const complete = async (
    userNamespacePath?: string,
    namespacePath?: string,
  ): Promise<PreparedNamespaces> => {
    const prepared = await prepare(namespacePath);
    return { networkPath: prepared?.netnsPath, userNamespacePath, network: Promise.resolve(prepared) };
  };
  if (record.idMap === undefined) {
    // The runtime sets the sysctls, which may refer to an interface.
    const hasSysctls = Object.keys(request?.sysctls ?? {}).length > 0;
    return request === undefined || hasSysctls ? complete() : whenOpened(prepare);
  }
  const owner = userNamespaceOwner(context, record);
  if (owner !== undefined) {
    return complete(`/proc/${String(owner.state.pid)}/ns/user`);
  }
  const { userNamespace } = context.paths.container(record.id);
  const held = await holdNamespaces(record.idMap, { withNetwork: request !== undefined });
  try {
    closeSync(openSync(userNamespace, 'w'));
    mount({ source: held.userPath, target: userNamespace, type: 'none', flags: MS_BIND });
    return await complete(userNamespace, held.networkPath);
  } finally {
    held.release();
  }
}

/** Resolves as soon as the network namespace exists. */
async function whenOpened(
  prepare: (namespacePath: undefined, opened: (path: string) => void) => Promise<PreparedNetwork | undefined>,
): Promise<PreparedNamespaces> {
  const opened = Promise.withResolvers<string | undefined>();
  const network = prepare(undefined, opened.resolve);
  network.then((prepared) => {
    opened.resolve(prepared?.netnsPath);
  }, opened.reject);
  return { networkPath: await opened.promise, userNamespacePath: undefined, network };
}

function requireProvider(context: EngineContext): NonNullable<EngineContext['networks']> {
  if (context.networks === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'networking is disabled in this engine: use --network host or none',
    );
  }
  return context.networks;
}

/** Selects the namespaces of a container's process, including those that it shares with other containers. */
export function chooseNamespaces(
  context: EngineContext,
  record: ContainerRecord,
  prepared: Pick<PreparedNamespaces, 'networkPath' | 'userNamespacePath'>,
): OciSpecInput['namespaces'] {
  const { networkPath, userNamespacePath } = prepared;
  const modes = record.config.namespaces ?? {};
  const mode = record.config.network?.mode;
  const network: NamespaceChoice =
    networkPath !== undefined
      ? { kind: 'path', path: networkPath }
      : choose(context, mode === 'none' ? '' : mode, 'net');
  return {
    network,
    pid: choose(context, modes.pid, 'pid'),
    ipc: modes.ipc === 'shareable' || modes.ipc === 'none' ? PRIVATE : choose(context, modes.ipc, 'ipc'),
    uts: choose(context, modes.uts, 'uts'),
    cgroup: modes.cgroup === 'host' ? HOST : PRIVATE,
    user: userNamespacePath === undefined ? HOST : { kind: 'path', path: userNamespacePath },
  };
}

/**
 * Returns the running container whose user namespace a remapped container must join, or undefined if it gets a new one.
 * A shared namespace is owned by the user namespace in which it was created.
 */
export function userNamespaceOwner(
  context: EngineContext,
  record: ContainerRecord,
): ContainerRecord | undefined {
  const { pid, ipc } = record.config.namespaces ?? {};
  const joined = [record.config.network?.mode, pid, ipc]
    .filter((mode) => mode?.startsWith(CONTAINER_PREFIX) === true)
    .map((mode) => joinedContainer(context, mode ?? ''));
  const mismatched = joined.find(({ idMap }) => JSON.stringify(idMap) !== JSON.stringify(record.idMap));
  const [first] = joined;
  const other = joined.find(({ id }) => id !== first?.id);
  if (mismatched !== undefined || other !== undefined) {
    const { name } = mismatched ?? other ?? record;
    throw new SwarmError(
      'failed_precondition',
      `cannot join the namespaces of container ${name}: it is in another user namespace; ` +
        'run both containers with --userns=host to share namespaces',
    );
  }
  return first;
}

function choose(context: EngineContext, mode: string | undefined, kind: string): NamespaceChoice {
  if (mode === undefined || mode === '' || mode === 'private') {
    return PRIVATE;
  }
  if (mode === 'host') {
    return HOST;
  }
  if (!mode.startsWith(CONTAINER_PREFIX)) {
    throw new SwarmError('invalid_argument', `invalid ${kind} mode: ${mode.slice(0, 80)}`);
  }
  const other = joinedContainer(context, mode);
  return { kind: 'path', path: `/proc/${String(other.state.pid)}/ns/${kind}` };
}

/** The running container that `container:<ref>` names. */
export function joinedContainer(context: EngineContext, mode: string): ContainerRecord {
  const { record } = context.containers.resolve(mode.slice(CONTAINER_PREFIX.length));
  if (record.state.status !== 'running') {
    throw conflict(`cannot join the namespaces of a non running container: ${record.id}`);
  }
  return record;
}

/** Returns the host directory for a shared /dev/shm, or undefined for a private tmpfs. */
export function prepareShm(context: EngineContext, record: ContainerRecord): string | undefined {
  const mode = record.config.namespaces?.ipc ?? '';
  if (mode === 'host') {
    return '/dev/shm';
  }
  if (mode.startsWith(CONTAINER_PREFIX)) {
    return context.paths.container(joinedContainer(context, mode).id).shm;
  }
  if (mode !== 'shareable') {
    return undefined;
  }
  const { shm } = context.paths.container(record.id);
  mkdirSync(shm, { recursive: true });
  if (!isMounted(shm)) {
    const bytes = record.config.resources?.shmBytes ?? SHM_BYTES_DEFAULT;
    const flags = MS_NOSUID | MS_NODEV | MS_NOEXEC;
    mount({ source: 'shm', target: shm, type: 'tmpfs', flags, data: `mode=1777,size=${String(bytes)}` });
  }
  return shm;
}
