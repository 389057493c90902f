import type { Command } from 'commander';

import { SwarmError, formatHostPort } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { fingerprintOf } from '../connection/fingerprint.ts';
import { hostInfo, hostInfoOfCluster, type HostInfo } from '../connection/host-info.ts';
import { note, print, printExactly, printObject } from '../output.ts';
import { action } from '../run.ts';
import { confirmHostData } from './volume/node-data.ts';

interface InitOptions {
  readonly advertiseAddr?: string;
  readonly listenAddr?: string;
  readonly dataPathAddr?: string;
  readonly dataPathPort?: number;
  readonly availability?: string;
  readonly forceNewCluster?: boolean;
  readonly autolock?: boolean;
}

/** `swarm init`, `join`, `leave`, `join-token`, `ca`, `info`. */
export function registerCluster(program: Command): void {
  program
    .command('init')
    .description('make this host the first manager of a new cluster')
    .option('--advertise-addr <ip-or-interface>', 'address other hosts reach this one by')
    .option('--listen-addr <ip:port>', 'where the manager port listens (default 0.0.0.0:2377)')
    .option(
      '--data-path-addr <ip-or-interface>',
      'address for traffic between containers, when it is another',
    )
    .option('--data-path-port <udp-port>', 'UDP port for overlay traffic (default 4789)', Number)
    .option('--availability <active|pause|drain>', 'whether it gets tasks', 'active')
    .option('--autolock', 'managers need an unlock key after each start')
    .option(
      '--force-new-cluster',
      'go on alone from the state of this manager, when the others are lost for good',
    )
    .action(
      action<InitOptions>(async ({ connection, options }) => {
        const { autolock, ...wanted } = options;
        if (options.forceNewCluster === true) {
          await forceNewCluster(connection, wanted);
          return;
        }
        const made = (await connection.local('POST', '/local/v1/init', wanted)) as { nodeId?: string };
        print(`This host is now the first manager of a new cluster (node ${made.nodeId ?? ''}).\n`);
        if (autolock === true) {
          await connection.client.call('patchCluster', { body: { autoLockManagers: true } });
          const { unlockKey } = await connection.client.call('getUnlockKey', {});
          print(`Managers are locked. Keep this key: swarm unlock asks for it.\n\n    ${unlockKey ?? ''}\n`);
        }
        const tokens = await connection.client.call('getJoinTokens', {});
        const { nodeAddr = '', managers } = await hostInfo(connection);
        print('To add a worker, run there:\n');
        print(
          `    swarm join --token ${tokens.worker} ${managers?.[0]?.addr ?? formatHostPort(nodeAddr, 2377)}\n`,
        );
        print('For a manager: swarm join-token manager');
        const setup = await connection.client.call('createSetupToken', {});
        print(
          `Console: https://${formatHostPort(nodeAddr, 8377)}/setup#token=${setup.token}  (works once, for 30 minutes)`,
        );
      }),
    );
  program
    .command('join <address>')
    .description('join this host to a cluster')
    .requiredOption('--token <token>', 'join token: swarm join-token worker|manager on a manager')
    .option('--advertise-addr <ip-or-interface>', 'address other hosts reach this one by')
    .option(
      '--data-path-addr <ip-or-interface>',
      'address for traffic between containers, when it is another',
    )
    .option('--availability <active|pause|drain>', 'whether it gets tasks', 'active')
    .action(
      action<InitOptions & { token: string }>(async ({ connection, options, args }) => {
        const [address = ''] = args;
        await connection.local('POST', '/local/v1/join', { ...options, remoteAddrs: [address] });
        print('This node joined the cluster.');
      }),
    );
  registerLeave(program);
  registerTokens(program);
}

function registerLeave(program: Command): void {
  program
    .command('leave')
    .description('take this host out of its cluster')
    .option('-f, --force', 'also as a manager, whatever becomes of the cluster')
    .option('-y, --yes', 'do not prompt when services have data on this host')
    .action(
      action<{ force?: boolean; yes?: boolean }>(async ({ connection, options }) => {
        if (options.force === true && (await hostInfo(connection)).state === 'inactive') {
          // A host that was removed while it was away leaves by itself when it learns of it: then all is done.
          note('This host is in no cluster: there is nothing to leave.');
          return;
        }
        await confirmHostData(connection, { question: 'Leave the cluster anyway?', yes: options.yes });
        await connection.local('POST', '/local/v1/leave', { force: options.force === true });
        print('This node left the cluster.');
      }),
    );
}

/** The addresses of this host stay as they are unless others are given. */
async function forceNewCluster(
  connection: Connection,
  options: Omit<InitOptions, 'autolock'>,
): Promise<void> {
  if (options.dataPathPort !== undefined) {
    throw new SwarmError('invalid_argument', '--data-path-port cannot be changed in an existing cluster');
  }
  const { nodeAddr } = await hostInfo(connection);
  const advertiseAddr = options.advertiseAddr ?? nodeAddr;
  if (advertiseAddr === undefined || advertiseAddr === '') {
    throw new SwarmError(
      'failed_precondition',
      'this host is in no cluster: there is nothing to go on from. A backup is restored by: swarm restore',
    );
  }
  await connection.local('POST', '/local/v1/init', { ...options, advertiseAddr });
  print('This host is now the only manager; services, tasks, secrets and workers are as they were.');
  print('The managers that were lost count as workers and take that role when they come back.');
  print('Add managers until there are three: swarm join-token manager, or swarm node promote <node>');
}

function registerTokens(program: Command): void {
  program
    .command('join-token <role>')
    .description('show the command by which a worker or manager joins')
    .option('-q, --quiet', 'only the token')
    .option('--rotate', 'make a new token; the old one no longer works')
    .action(
      action<{ quiet?: boolean; rotate?: boolean }>(async ({ connection, options, args }) => {
        const role = args[0] === 'manager' ? 'manager' : args[0] === 'worker' ? 'worker' : undefined;
        if (role === undefined) {
          throw new SwarmError('invalid_argument', `"${args[0] ?? ''}" is no role; use worker or manager`);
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
        const address =
          members.find(({ isLeader }) => isLeader)?.addr ?? members[0]?.addr ?? '<manager>:2377';
        print(`To add a ${role}, run there:\n\n    swarm join --token ${tokens[role]} ${address}\n`);
        if (role === 'manager' && members.length === 1) {
          print(
            'Add two, not one: with two managers the loss of either stops every change. Three bear the loss of one.',
          );
        }
      }),
    );
  program
    .command('ca')
    .description("show the cluster's root certificate")
    .option('--fingerprint', 'only its SHA-256')
    .action(
      action<{ fingerprint?: boolean }>(async ({ connection, options }) => {
        const { ca } = await connection.client.call('getCluster', {});
        printExactly(
          options.fingerprint === true ? `${fingerprintOf(ca.certificatePem)}\n` : ca.certificatePem,
        );
      }),
    );
  program
    .command('info')
    .description('what this host is: node, role, cluster')
    .option('--format <form>', "text, json, or a Go template such as '{{.State}}'", 'text')
    .action(
      action<{ format: string }>(async ({ connection, options }) => {
        const info = await hostInfoOfCluster(connection);
        if (options.format === 'text') {
          print(renderInfo(info));
        } else {
          printObject(info, options.format);
        }
      }),
    );
}

/** A line a fact; what a host outside of any cluster has not is left out. */
export function renderInfo(info: HostInfo): string {
  const facts: readonly (readonly [string, string | undefined])[] = [
    ['Host', info.hostname],
    ['Version', info.version],
    ['Cluster', info.state],
    ['Role', info.role],
    ['Node', info.nodeId],
    ['Address', info.nodeAddr],
    ['Managers', (info.managers ?? []).map(({ addr }) => addr).join(', ')],
    ['Rights', info.deployerRights === undefined ? undefined : rightsText(info.deployerRights)],
    ['Volumes', info.volumeFailover === undefined ? undefined : failoverText(info.volumeFailover)],
    ['Recovery', info.recovery && 'waiting for volumes; run "swarm recover"'],
    ['Error', info.error],
  ];
  return facts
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

function rightsText(rights: readonly string[] | null): string {
  return rights === null
    ? 'deployers may reach into the hosts; "swarm update --deployer-rights none" ends that'
    : `deployers have ${rights.length === 0 ? 'none' : rights.join(', ')} on the hosts`;
}
