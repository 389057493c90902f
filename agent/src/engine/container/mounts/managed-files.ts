import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';

import { removeTreeSync } from '@skep/io/fs';
import { SwarmError, unwrap } from '@skep/kernel';
import { toHostOwner, type IdMap } from '@skep/oci';

import { readFileOrEmpty } from '../../../process/optional-files.ts';
import type { InjectedFile } from '../../api/container-config.ts';
import type { HostsEntry, PreparedNetwork } from '../../api/network-provider.ts';
import type { OciMount } from '../../runtime/oci-types.ts';
import { MS_NODEV, MS_NOSUID, mount, mountFlagsOf } from '../../runtime/system-calls.ts';
import {
  secretVariablesOf,
  type ContainerRecord,
  type InjectedFileRecord,
} from '../../state/container-record.ts';
import type { ContainerPaths } from '../../state/engine-paths.ts';
import { hostRoot } from '../../state/user-namespaces.ts';

const SECRETS_DIRECTORY = '/run/secrets';
const FILES_MAX = 1000;
const ALL_IDS = [{ containerId: 0, hostId: 0, size: 2 ** 32 - 1 }];
const IDENTITY: IdMap = { uids: ALL_IDS, gids: ALL_IDS };

const LOCALHOST_LINES = [
  '127.0.0.1\tlocalhost',
  '::1\tlocalhost ip6-localhost ip6-loopback',
  'fe00::0\tip6-localnet',
  'ff00::0\tip6-mcastprefix',
  'ff02::1\tip6-allnodes',
  'ff02::2\tip6-allrouters',
];

/** Renders a container's `/etc/hosts`: localhost, `--add-host`, then the network's names. */
export function renderHosts(
  entries: readonly HostsEntry[],
  extraHosts: readonly string[],
  hostGateway: string | undefined,
): string {
  const extra = extraHosts.flatMap((text) => {
    const split = text.search(/[:=]/);
    const name = split === -1 ? '' : text.slice(0, split);
    const address = split === -1 ? '' : text.slice(split + 1).replace(/^\[(.*)\]$/, '$1');
    const resolved = address === 'host-gateway' ? hostGateway : address;
    return name === '' || resolved === undefined || resolved === '' ? [] : [`${resolved}\t${name}`];
  });
  const networkLines = entries.map((entry) => `${entry.address}\t${entry.names.join(' ')}`);
  return `${[...LOCALHOST_LINES, ...extra, ...networkLines].join('\n')}\n`;
}

/** Creates the network files empty, so that they can be mounted before their content is known. */
export function createNetworkFiles(paths: ContainerPaths): void {
  for (const path of [paths.hosts, paths.hostname, paths.resolvConf]) {
    closeSync(openSync(path, 'a', 0o644));
  }
}

/** Writes `hosts`, `hostname` and `resolv.conf` in place, because they are bind-mounted. */
export function writeNetworkFiles(
  paths: ContainerPaths,
  record: ContainerRecord,
  network: PreparedNetwork | undefined,
  links: readonly HostsEntry[],
): void {
  const { config, effective } = record;
  const isHostNetwork = config.network?.mode === 'host';
  const gateway = network?.interfaces.find((each) => each.gateway !== undefined)?.gateway;
  const extraHosts = config.network?.extraHosts ?? [];
  const hosts =
    isHostNetwork && extraHosts.length === 0
      ? readFileOrEmpty('/etc/hosts')
      : renderHosts(
          [...links, ...withDomain(network?.hostsEntries ?? [], record)],
          extraHosts,
          isHostNetwork ? '127.0.0.1' : gateway,
        );
  const resolvConf =
    network?.resolvConf ??
    (isHostNetwork || config.network?.mode === 'none' ? readFileOrEmpty('/etc/resolv.conf') : '');
  writeFileSync(paths.hosts, hosts, { mode: 0o644 });
  writeFileSync(paths.hostname, `${effective.hostname}\n`, { mode: 0o644 });
  writeFileSync(paths.resolvConf, resolvConf, { mode: 0o644 });
  chownNetworkFiles(paths, record.idMap);
}

/** Lets the root user of a user namespace edit the files. */
function chownNetworkFiles(paths: ContainerPaths, idMap: IdMap | undefined): void {
  if (idMap !== undefined) {
    const { uid, gid } = hostRoot(idMap);
    for (const path of [paths.hosts, paths.hostname, paths.resolvConf]) {
      chownSync(path, uid, gid);
    }
  }
}

/** Puts the FQDN before the hostname, so that `hostname -f` finds it. */
function withDomain(
  entries: readonly HostsEntry[],
  { config: { domainname = '' }, effective: { hostname } }: ContainerRecord,
): readonly HostsEntry[] {
  return domainname === ''
    ? entries
    : entries.map((entry) =>
        entry.names.includes(hostname)
          ? { ...entry, names: [`${hostname}.${domainname}`, ...entry.names] }
          : entry,
      );
}

/** Returns the bind mounts of the three network files. */
export function networkFileMounts(paths: ContainerPaths, isReadOnly = false): OciMount[] {
  const options = ['rbind', 'rprivate', ...(isReadOnly ? ['ro', ...mountFlagsOf(paths.root)] : [])];
  return [
    { destination: '/etc/resolv.conf', type: 'bind', source: paths.resolvConf, options },
    { destination: '/etc/hostname', type: 'bind', source: paths.hostname, options },
    { destination: '/etc/hosts', type: 'bind', source: paths.hosts, options },
  ];
}

/** Mounts the ramfs for secrets. Unlike tmpfs, it is never swapped to disk. Idempotent. */
export function mountSecretsRoot(directory: string): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (statSync(directory).dev === statSync(dirname(directory)).dev) {
    mount({
      source: 'skep',
      target: directory,
      type: 'ramfs',
      // No MS_NOEXEC: each file's bind mount decides whether it is executable.
      flags: MS_NOSUID | MS_NODEV,
      data: 'mode=0700',
    });
  }
}

/** Writes secrets and configs to the container's directory in the ramfs, replacing its content. */
export function storeFiles(
  paths: ContainerPaths,
  files: readonly InjectedFile[],
  idMap: IdMap | undefined,
): InjectedFileRecord[] {
  if (files.length > FILES_MAX) {
    throw new SwarmError(
      'invalid_argument',
      `a container can have at most ${String(FILES_MAX)} secrets and configs`,
    );
  }
  removeTreeSync(paths.files);
  if (files.length === 0) {
    return [];
  }
  mkdirSync(join(paths.files, 'secrets'), { recursive: true, mode: 0o755 });
  return files.map((file, index) => {
    if (file.kind === 'variable') {
      const stored = { kind: file.kind, target: file.target, storedAs: `variable-${String(index)}` };
      writeFileSync(join(paths.files, stored.storedAs), file.content, { mode: 0o600, flag: 'wx' });
      return stored;
    }
    const target = absoluteTarget(file);
    const isUnderSecrets = target.startsWith(`${SECRETS_DIRECTORY}/`);
    const storedAs = isUnderSecrets
      ? `secrets/${target.slice(SECRETS_DIRECTORY.length + 1)}`
      : `file-${String(index)}`;
    const path = join(paths.files, storedAs);
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    writeFileSync(path, file.content, { mode: 0o600, flag: 'wx' });
    const owner = unwrap(toHostOwner(idMap ?? IDENTITY, { uid: file.uid ?? 0, gid: file.gid ?? 0 }));
    chownSync(path, owner.uid, owner.gid);
    chmodSync(path, file.mode ?? 0o444);
    return { kind: file.kind, target, storedAs };
  });
}

function absoluteTarget(file: InjectedFile): string {
  const parts = file.target.split('/');
  if (file.target === '' || file.target.endsWith('/') || parts.includes('..') || file.target.includes('\0')) {
    throw new SwarmError(
      'invalid_argument',
      `${file.kind} target ${JSON.stringify(file.target)} is not a file path`,
    );
  }
  if (file.target.startsWith('/')) {
    return `/${parts.filter((part) => part !== '' && part !== '.').join('/')}`;
  }
  return file.kind === 'secret' ? `${SECRETS_DIRECTORY}/${file.target}` : `/${file.target}`;
}

/** Returns the secret variables of a container as `NAME=value`. Never store or log them. */
export function readSecretVariables(paths: ContainerPaths, record: ContainerRecord): string[] {
  return secretVariablesOf(record).map(
    ({ target, storedAs }) => `${target}=${readFileSync(join(paths.files, storedAs), 'utf8')}`,
  );
}

/** Returns the mounts of stored files: one for `/run/secrets`, and one for each file outside it. */
export function injectedFileMounts(paths: ContainerPaths, files: readonly InjectedFileRecord[]): OciMount[] {
  const options = ['rbind', 'ro', 'nosuid', 'nodev', 'rprivate'];
  const hasSecrets = files.some((file) => file.storedAs.startsWith('secrets/'));
  const others = files.filter((file) => !file.storedAs.startsWith('secrets/'));
  if (
    !others.every((file) => existsSync(join(paths.files, file.storedAs))) ||
    (hasSecrets && !existsSync(paths.files))
  ) {
    throw new SwarmError(
      'failed_precondition',
      'the secrets and configs of this container were lost when the host rebooted; recreate the container',
    );
  }
  return [
    ...(hasSecrets
      ? [
          {
            destination: SECRETS_DIRECTORY,
            type: 'bind',
            source: join(paths.files, 'secrets'),
            options: [...options, 'noexec'],
          },
        ]
      : []),
    ...others
      .filter(({ kind }) => kind !== 'variable')
      .map((file) => {
        const source = join(paths.files, file.storedAs);
        const isProgram = (statSync(source).mode & 0o111) !== 0;
        return {
          destination: file.target,
          type: 'bind',
          source,
          options: isProgram ? options : [...options, 'noexec'],
        };
      }),
  ];
}
