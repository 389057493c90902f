import type { NodeView } from '@skep/contract';
import { Mutex } from '@skep/io/concurrency';
import { SwarmError, errorMessage } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { addHost, stepError, type AddPlan } from '../../hosts/add-host.ts';
import { hostConnector } from '../../hosts/connect-host.ts';
import { summarizeFailures, type HostFailure } from '../../hosts/host-failures.ts';
import { packageFromFile, packageFromInstallation } from '../../hosts/package-source.ts';
import { parseSshAddress, renderSshAddress, type SshAddress } from '../../hosts/ssh-address.ts';
import type { SshHost } from '../../hosts/ssh.ts';
import { note, printRaw, type ListOptions } from '../../terminal/output.ts';
import { promptSecret } from '../../terminal/prompts.ts';
import { collect, type Command } from '../command.ts';
import { parseLabels } from '../labels.ts';
import { printNodes, warnOnEvenManagers } from './list.ts';

interface AddOptions extends ListOptions {
  readonly manager?: boolean;
  readonly label?: readonly string[];
  readonly availability?: NodeView['spec']['availability'];
  readonly advertiseAddr?: string;
  readonly identity?: string;
  readonly package?: string;
  readonly startCommand?: string;
}

/** Registers `swarm node add`, and the hidden command that it runs on the host to join. */
export function registerNodeAdd(node: Command): void {
  node
    .command('add <ssh://user@host...>')
    .description('install Skep on hosts over SSH and join them to the cluster')
    .examples(
      'swarm node add ssh://root@10.0.0.2',
      'swarm node add --manager --label zone=east ssh://ada@10.0.0.3 ssh://ada@10.0.0.4:2222',
    )
    .option('--manager', 'join as managers')
    .option('--label <key=value>', 'set a node label (repeatable)', collect)
    .option('--availability <active|pause|drain>', 'availability of the nodes (default: active)')
    .option('--advertise-addr <ip-or-interface>', 'address to advertise to other nodes')
    .option('-i, --identity <file>', 'SSH private key (default: from your SSH configuration)')
    .option('--package <file>', '.deb or tarball to install (default: a copy of the local installation)')
    .option('--start-command <command>', 'command that starts swarmd on hosts without systemd')
    .listOptions()
    .handle<AddOptions>(async ({ connection, options, args }) => {
      const addresses = args.map(parseSshAddress);
      const { advertiseAddr } = options;
      if (addresses.length > 1 && advertiseAddr !== undefined && /^[\d.]+$|:/.test(advertiseAddr)) {
        throw new SwarmError(
          'invalid_argument',
          `--advertise-addr ${advertiseAddr} cannot apply to several hosts; use an interface name such as eth0, or add one host at a time`,
        );
      }
      const { added, failures } = await addHosts(connection, addresses, options);
      if (added.length > 0) {
        await printNodes(connection, added, options);
      }
      if (options.manager === true && added.length > 0) {
        // Warn on stderr, because scripts read the node IDs from stdout.
        await warnOnEvenManagers(connection, note);
      }
      const error = summarizeFailures(failures, addresses.length, 'added');
      if (error !== undefined) {
        throw error;
      }
    });
  node
    .command('join-by-request', { hidden: true })
    .description('join a cluster with the request on stdin (used by "node add")')
    .handle(async ({ connection }) => {
      // The request arrives on stdin to keep the token out of the process list.
      const body = JSON.parse(await promptSecret('Request')) as unknown;
      const info = await connection.local('POST', '/local/v1/join', body);
      printRaw(`${JSON.stringify(info)}\n`);
    });
}

interface Outcome {
  readonly added: readonly NodeView[];
  readonly failures: readonly HostFailure[];
}

async function addHosts(
  connection: Connection,
  addresses: readonly SshAddress[],
  options: AddOptions,
): Promise<Outcome> {
  const plan = await planFor(connection, options);
  const connect = hostConnector(options.identity);
  const failures: HostFailure[] = [];
  const fail = (name: string, error: unknown): void => {
    failures.push({ name, error });
    if (addresses.length > 1) {
      note(`${name}: ${errorMessage(error)}`);
    }
  };
  const hosts: SshHost[] = [];
  try {
    for (const address of addresses) {
      try {
        hosts.push(await connect(address));
      } catch (error) {
        fail(renderSshAddress(address), stepError('connect', error));
      }
    }
    const added = await Promise.all(
      hosts.map((host) =>
        addHost(host, plan).catch((error: unknown) => {
          fail(host.name, error);
          return [];
        }),
      ),
    );
    return { added: added.flat(), failures };
  } finally {
    hosts.forEach((host) => host.close());
    plan.source?.close();
  }
}

async function planFor(connection: Connection, options: AddOptions): Promise<AddPlan> {
  const source = options.package === undefined ? packageFromInstallation() : packageFromFile(options.package);
  const { client } = connection;
  const role = options.manager === true ? 'manager' : 'worker';
  const [tokens, { members }, nodes] = await Promise.all([
    client.call('getJoinTokens', {}),
    client.call('getRaft', {}),
    client.call('listNodes', { query: {} }),
  ]);
  const mutex = new Mutex();
  return {
    connection,
    managers: members.map(({ addr }) => addr),
    nodeIds: new Set(nodes.items.map(({ id }) => id)),
    token: tokens[role],
    role,
    labels: parseLabels(options.label, 'node'),
    availability: options.availability,
    advertiseAddr: options.advertiseAddr,
    start: options.startCommand,
    source,
    serialize: (work) => mutex.run(work),
    report: (host, line) => note(`${host.name}: ${line}`),
  };
}
