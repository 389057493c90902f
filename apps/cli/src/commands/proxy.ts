import type { BodyOf, ProxyNodeView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import { parseCount } from '../flags/parse.ts';
import { print, printList, printObject, type ListOptions } from '../terminal/output.ts';
import type { Command } from './command.ts';

interface UpdateFlags {
  readonly consoleDomain?: string;
  readonly nodeLabel?: string;
  readonly httpPort?: string;
  readonly httpsPort?: string;
  readonly trustedProxies?: string;
}

export function registerProxy(program: Command): void {
  const group = program.command('proxy').description('manage the ingress proxy that serves domains');
  group
    .command('ls')
    .description('list the state of the proxy on each node')
    .examples('swarm proxy ls')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options }) => {
      const { nodes } = await connection.client.call('getProxy');
      printList<ProxyNodeView>(
        {
          items: nodes,
          header: ['NODE', 'STATE', 'MESSAGE'],
          row: ({ name, state, message = '' }) => [name, state, message],
          id: ({ id }) => id,
        },
        options,
      );
    });
  group
    .command('inspect')
    .description('show the settings of the proxy')
    .examples('swarm proxy inspect')
    .option('--format <format>', 'json, or a Go template (default: json)')
    .handle<ListOptions>(async ({ connection, options }) => {
      printObject((await connection.client.call('getProxy')).settings, options.format ?? 'json');
    });
  group
    .command('update')
    .description('update the settings of the proxy')
    .examples(
      'swarm proxy update --console-domain skep.example.com',
      'swarm proxy update --node-label edge',
      "swarm proxy update --node-label ''",
    )
    .option(
      '--console-domain <hostname>',
      'serve the console and the API under this host name; empty removes it',
    )
    .option(
      '--node-label <label>',
      'run the proxy only on nodes with this key or key=value; empty selects all nodes',
    )
    .option('--http-port <tcp-port>', 'port for HTTP (initially 80)')
    .option('--https-port <tcp-port>', 'port for HTTPS (initially 443)')
    .option(
      '--trusted-proxies <networks>',
      'comma-separated addresses or networks of load balancers whose X-Forwarded-* headers are trusted; empty removes them',
    )
    .handle<UpdateFlags>(async ({ connection, options }) => {
      await connection.client.call('updateProxy', { body: proxyPatch(options) });
      print('Proxy updated.');
    });
}

export function proxyPatch(flags: UpdateFlags): BodyOf<'updateProxy'> {
  const patch = defined<BodyOf<'updateProxy'>>({
    consoleDomain: flags.consoleDomain === '' ? null : flags.consoleDomain,
    nodeLabel: flags.nodeLabel === '' ? null : flags.nodeLabel,
    httpPort: parseCount('--http-port', flags.httpPort),
    httpsPort: parseCount('--https-port', flags.httpsPort),
    trustedProxies: flags.trustedProxies?.split(/[\s,]+/).filter((network) => network !== ''),
  });
  if (Object.keys(patch).length === 0) {
    throw new SwarmError('invalid_argument', 'no setting was given; see "swarm proxy update --help"');
  }
  return patch;
}
