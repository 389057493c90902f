import type { BodyOf } from '@skep/contract';
import { SwarmError, formatHostPort } from '@skep/kernel';
import { printAddressNotes } from './address-notes.ts';

import type { Connection } from '../../connection/connection.ts';
import { hostInfo, hostInfoWithCluster, toHostStatus, type HostInfo } from '../../connection/host-info.ts';
import { note, noteWarnings, print, printObject } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import { confirmHostData } from '../volume/node-data.ts';
import { EXTERNAL_CA_HELP, registerCa, rootRequestOf, waitForRotation, type RootFlags } from './ca.ts';
import { addPoolOptions, poolSettingsOf, type PoolFlags } from './pool-flags.ts';

interface InitOptions {
  readonly advertiseAddr?: string;
  readonly listenAddr?: string;
  readonly dataPathAddr?: string;
  readonly dataPathPort?: number;
  readonly availability?: string;
  readonly forceNewCluster?: boolean;
  readonly autolock?: boolean;
}

/** Registers `swarm init`, `join`, `leave`, `join-token`, `ca` and `info`. */
export function registerCluster(program: Command): void {
  registerInit(program);
  registerJoin(program);
  registerLeave(program);
  registerTokens(program);
}

function registerInit(program: Command): void {
  addPoolOptions(program.command('init'))
    .description('create a cluster with this host as its first manager')
    .examples('swarm init --advertise-addr 10.0.0.1')
    .option('--advertise-addr <ip-or-interface>', 'address to advertise to other nodes')
    .option('--listen-addr <ip:port>', 'listen address for cluster traffic (default: 0.0.0.0:2377)')
    .option(
      '--data-path-addr <ip-or-interface>',
      'address for overlay traffic (default: the advertised address)',
    )
    .option('--data-path-port <udp-port>', 'UDP port for overlay traffic (default: 4789)', Number)
    .option('--availability <active|pause|drain>', 'availability of the node', 'active')
    .option('--autolock', 'require an unlock key when a manager restarts')
    .option(
      '--encrypt-networks <true|false>',
      'encrypt overlay and ingress traffic between nodes (default: true if the data path address is public)',
    )
    .option('--external-ca <external-ca>', EXTERNAL_CA_HELP, collect)
    .option(
      '--force-new-cluster',
      'recover from a lost quorum: make this manager the only manager, with its current state',
    )
    .handle<InitOptions & RootFlags & PoolFlags & { encryptNetworks?: string }>(
      async ({ connection, options }) => {
        const {
          autolock,
          externalCa,
          defaultAddrPool,
          defaultAddrPoolMaskLength,
          encryptNetworks,
          ...flags
        } = options;
        const request = {
          ...flags,
          ...(encryptNetworks === undefined ? {} : { encryptNetworks: encryptNetworks === 'true' }),
          ...poolSettingsOf({ defaultAddrPool, defaultAddrPoolMaskLength }),
        };
        const root = externalCa && rootRequestOf({ externalCa });
        if (options.forceNewCluster === true) {
          await forceNewCluster(connection, request, root);
          return;
        }
        const created = toHostStatus(await connection.local('POST', '/local/v1/init', request));
        if (root !== undefined) {
          await useExternalCa(connection, root);
        }
        print(`Cluster initialized: this node (${created.nodeId ?? ''}) is now a manager.\n`);
        if (autolock === true) {
          await connection.client.call('patchCluster', { body: { autoLockManagers: true } });
          const { unlockKey } = await connection.client.call('getUnlockKey', {});
          print(
            `Autolock is enabled. Store this key safely; "swarm unlock" requires it after a manager restarts:\n\n    ${unlockKey ?? ''}\n`,
          );
        }
        const tokens = await connection.client.call('getJoinTokens', {});
        const { nodeAddr = '', managers, ports } = await hostInfo(connection);
        printChangedPorts(ports);
        await printAddressNotes(connection);
        print('To add a worker, run this command on its host:\n');
        print(
          `    swarm join --token ${tokens.worker} ${managers?.[0]?.addr ?? formatHostPort(nodeAddr, 2377)}\n`,
        );
        print('To add a manager, run: swarm join-token manager');
        const setup = await connection.client.call('createSetupToken', {});
        print(`Console: ${setup.url}  (single use, expires in 30 minutes)`);
      },
    );
}

function registerJoin(program: Command): void {
  program
    .command('join <address>')
    .description('join a cluster as a worker or manager')
    .examples('swarm join --token SWMTKN-1-... 10.0.0.1:2377')
    .requiredOption('--token <token>', 'join token, as shown by "swarm join-token" on a manager')
    .option('--advertise-addr <ip-or-interface>', 'address to advertise to other nodes')
    .option(
      '--data-path-addr <ip-or-interface>',
      'address for overlay traffic (default: the advertised address)',
    )
    .option('--availability <active|pause|drain>', 'availability of the node', 'active')
    .option('--skip-checks', 'join even if other nodes cannot reach this host, or it cannot encrypt')
    .handle<InitOptions & { token: string }>(async ({ connection, options, args }) => {
      const [address = ''] = args;
      const request = { ...options, remoteAddrs: [address] };
      const { ports, warnings } = toHostStatus(await connection.local('POST', '/local/v1/join', request));
      noteWarnings(warnings);
      print('This node joined the cluster.');
      printChangedPorts(ports);
    });
}

/** Rotates a new cluster to an external CA, and removes the cluster again if that fails. */
async function useExternalCa(connection: Connection, body: BodyOf<'rotateCa'>): Promise<void> {
  try {
    const { root, rotation } = await connection.client.call('rotateCa', { body });
    await waitForRotation(connection, rotation?.to ?? root, { quiet: true, timeout: '1m' });
  } catch (error) {
    await connection.local('POST', '/local/v1/leave', { force: true });
    note('The cluster was not created.');
    throw error;
  }
}

const PORTS = [
  { key: 'manager', standard: 2377, protocol: 'tcp', purpose: 'cluster management' },
  { key: 'dataPath', standard: 4789, protocol: 'udp', purpose: 'overlay networks' },
  { key: 'image', standard: 7946, protocol: 'tcp', purpose: 'images and volume moves' },
] as const;

/** Returns the enabled ports that differ from their defaults. */
function changedPorts(ports: HostInfo['ports']): { readonly port: string; readonly description: string }[] {
  return PORTS.flatMap(({ key, standard, protocol, purpose }) => {
    const port = ports?.[key] ?? standard;
    return port === standard || port === 0
      ? []
      : { port: `${String(port)}/${protocol}`, description: `${purpose} (instead of ${String(standard)})` };
  });
}

function printChangedPorts(ports: HostInfo['ports']): void {
  const lines = changedPorts(ports).map(({ port, description }) => `    ${port.padEnd(11)}${description}\n`);
  if (lines.length > 0) {
    print(`This node does not use the default ports. Allow these between the nodes:\n\n${lines.join('')}`);
  }
}

function registerLeave(program: Command): void {
  program
    .command('leave')
    .description('leave the cluster')
    .examples('swarm leave')
    .option('-f, --force', 'leave even if this node is a manager, which can cause a loss of quorum')
    .option('-y, --yes', 'do not prompt when services have data on this host')
    .handle<{ force?: boolean; yes?: boolean }>(async ({ connection, options }) => {
      if (options.force === true && (await hostInfo(connection)).state === 'inactive') {
        // A node that was removed while it was offline leaves automatically when it reconnects.
        note('This host is not part of a cluster.');
        return;
      }
      await confirmHostData(connection, { question: 'Leave the cluster anyway?', yes: options.yes });
      await connection.local('POST', '/local/v1/leave', { force: options.force === true });
      print('This node left the cluster.');
    });
}

/** Keeps the host's addresses unless the options set others. */
async function forceNewCluster(
  connection: Connection,
  options: Omit<InitOptions, 'autolock'>,
  root: BodyOf<'rotateCa'> | undefined,
): Promise<void> {
  if (root !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      '--external-ca cannot be used with --force-new-cluster; run "swarm ca --rotate" afterwards',
    );
  }
  if ('addressPools' in options || 'subnetPrefixLength' in options) {
    throw new SwarmError(
      'invalid_argument',
      '--force-new-cluster keeps the address pools; change them with "swarm update" afterwards',
    );
  }
  if ('encryptNetworks' in options) {
    throw new SwarmError(
      'invalid_argument',
      '--encrypt-networks cannot be used with --force-new-cluster; run "swarm update" afterwards',
    );
  }
  if (options.dataPathPort !== undefined) {
    throw new SwarmError('invalid_argument', '--data-path-port cannot be changed in an existing cluster');
  }
  const { nodeAddr } = await hostInfo(connection);
  const advertiseAddr = options.advertiseAddr ?? nodeAddr;
  if (advertiseAddr === undefined || advertiseAddr === '') {
    throw new SwarmError(
      'failed_precondition',
      'this host is not part of a cluster, so --force-new-cluster has no state to use; to restore a backup, run "swarm restore"',
    );
  }
  await connection.local('POST', '/local/v1/init', { ...options, advertiseAddr });
  print('This node is now the only manager. Services, tasks, secrets and workers are unchanged.');
  print('The lost managers are demoted, and rejoin as workers if they return.');
  print('For fault tolerance, add two managers: swarm join-token manager, or swarm node promote <node>');
}

function registerTokens(program: Command): void {
  program
    .command('join-token <role>')
    .description('show or rotate the join token for the worker or manager role')
    .examples('swarm join-token worker', 'swarm join-token --rotate manager')
    .option('-q, --quiet', 'print only the token')
    .option('--rotate', 'generate a new token and invalidate the old one')
    .handle<{ quiet?: boolean; rotate?: boolean }>(async ({ connection, options, args }) => {
      const role = args[0] === 'manager' ? 'manager' : args[0] === 'worker' ? 'worker' : undefined;
      if (role === undefined) {
        throw new SwarmError('invalid_argument', `invalid role "${args[0] ?? ''}"; use worker or manager`);
      }
      const tokens =
        options.rotate === true
          ? await connection.client.call('rotateJoinToken', { body: { role } })
          : await connection.client.call('getJoinTokens', {});
      if (options.quiet === true) {
        print(tokens[role]);
        return;
      }
      const { members } = await connection.client.call('getRaft', {});
      const address = members.find(({ isLeader }) => isLeader)?.addr ?? members[0]?.addr ?? '<manager>:2377';
      print(
        `To add a ${role}, run this command on its host:\n\n    swarm join --token ${tokens[role]} ${address}\n`,
      );
      if (role === 'manager' && members.length === 1) {
        print(
          'Add two managers: a cluster with 2 managers loses quorum if either fails, and one with 3 tolerates 1 failure.',
        );
      }
    });
  registerCa(program);
  program
    .command('info')
    .description('show the node, role and cluster state of this host')
    .examples('swarm info')
    .option('--format <format>', "output format: text, json, or a Go template such as '{{.State}}'", 'text')
    .handle<{ format: string }>(async ({ connection, options }) => {
      const info = await hostInfoWithCluster(connection);
      if (options.format === 'text') {
        print(renderInfo(info));
      } else {
        printObject(info, options.format);
      }
    });
}

/** Renders one line per field and omits empty fields. */
export function renderInfo(info: HostInfo): string {
  const fields: readonly (readonly [string, string | undefined])[] = [
    ['Host', info.hostname],
    ['Version', info.version],
    ['Cluster', info.state],
    ['Role', info.role],
    ['Node', info.nodeId],
    ['Address', info.nodeAddr],
    [
      'Ports',
      changedPorts(info.ports)
        .map(({ port, description }) => `${port} for ${description}`)
        .join('; '),
    ],
    ['Managers', (info.managers ?? []).map(({ addr }) => addr).join(', ')],
    ['RBAC', info.deployerPermissions === undefined ? undefined : permissionsText(info.deployerPermissions)],
    ['Reserved', info.reservedPorts?.length ? `ports ${info.reservedPorts.join(', ')}` : undefined],
    ['Volumes', info.volumeFailover === undefined ? undefined : failoverText(info.volumeFailover)],
    ['Recovery', info.recovery && 'waiting for volumes; run "swarm recover"'],
    ['Error', info.error],
  ];
  return fields
    .flatMap(([name, value]) =>
      value === undefined || value === '' ? [] : `${`${name}:`.padEnd(10)}${value}`,
    )
    .join('\n');
}

function failoverText(isEnabled: boolean): string {
  return isEnabled
    ? 'failover enabled: tasks may start without their data; "swarm update --volume-failover=false" disables it'
    : 'failover disabled: tasks stay with their data';
}

function permissionsText(permissions: readonly string[] | null): string {
  return permissions === null
    ? 'deployers have unrestricted host access; "swarm update --deployer-permissions none" restricts it'
    : `host permissions of deployers: ${permissions.length === 0 ? 'none' : permissions.join(', ')}`;
}
