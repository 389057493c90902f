import type { BodyOf, FloatingIpView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import { note, print, printList, printObject, type ListOptions } from '../terminal/output.ts';
import { promptSecret } from '../terminal/prompts.ts';
import type { Command } from './command.ts';
import { readFirstLine, readText } from './read-bytes.ts';

interface HookFlags {
  readonly statusUrl?: string;
  readonly statusField?: string;
  readonly assignUrl?: string;
  readonly assignBody?: string;
  readonly tokenFile?: string;
  readonly caFile?: string;
}

const NONE = 'No floating IP is set. Set one with: swarm floating-ip set ADDRESS';

export function registerFloatingIp(program: Command): void {
  const group = program
    .command('floating-ip')
    .description('manage the IP address that follows a healthy proxy node');
  registerSet(group);
  group
    .command('status')
    .description('show which node holds the floating IP')
    .examples('swarm floating-ip status')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options }) => {
      const { item } = await connection.client.call('getFloatingIp', {});
      printList<FloatingIpView['nodes'][number]>(
        {
          items: item?.nodes ?? [],
          header: ['NODE', 'STATE', 'ADDRESS', 'MESSAGE'],
          row: ({ name, state, message = '' }) => [
            name,
            state,
            state === 'holding' ? (item?.address ?? '') : '',
            message,
          ],
          id: ({ id }) => id,
        },
        options,
      );
      (item?.problems.map(({ message }) => message) ?? [NONE]).forEach((message) => note(message));
    });
  group
    .command('inspect')
    .description('show the settings and the state of the floating IP')
    .examples('swarm floating-ip inspect')
    .option('--format <format>', 'json, or a Go template (default: json)')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { item } = await connection.client.call('getFloatingIp', {});
      if (item === null) {
        throw new SwarmError('not_found', 'no floating IP is set; set one with "swarm floating-ip set"');
      }
      printObject(item, options.format ?? 'json');
    });
  group
    .command('rm')
    .description('remove the floating IP from the nodes')
    .examples('swarm floating-ip rm')
    .handle(async ({ connection }) => {
      await connection.client.call('removeFloatingIp', {});
      print('Floating IP removed.');
    });
}

function registerSet(group: Command): void {
  group
    .command('set <address>')
    .description('set the floating IP; it moves by VRRP, unless the flags describe the API of a provider')
    .examples(
      'swarm floating-ip set 192.168.1.50',
      `swarm floating-ip set 203.0.113.7 --token-file token.txt --status-url https://api.example.com/ips/7 --status-field ip.server --assign-url https://api.example.com/ips/7/assign --assign-body '{"server": {server-id}}'`,
    )
    .option('--status-url <http-url>', 'URL that returns the address as JSON (GET)')
    .option('--status-field <path>', 'path of the server ID in that JSON, with dots')
    .option('--assign-url <http-url>', 'URL that assigns the address to a server (POST)')
    .option(
      '--assign-body <json>',
      "body of that request; {server-id} is replaced by the node's label server-id",
    )
    .option('--token-file <file>', 'read the bearer token from a file (default: prompt, or stdin)')
    .option('--ca-file <file>', 'CA certificate of the API')
    .handle<HookFlags>(async ({ connection: { client }, args: [address = ''], options }) => {
      const body = defined<BodyOf<'putFloatingIp'>>({ address, hook: await hookOf(options) });
      const { item } = await client.call('putFloatingIp', { body });
      print(`Floating IP ${item.address} set. See which node holds it with: swarm floating-ip status`);
      const notes = [
        ...item.nodes.filter(({ state }) => state === 'excluded'),
        ...item.problems.filter(({ code }) => code === 'floatingIp.idle' || code === 'floatingIp.paused'),
      ];
      notes.forEach(({ message = '' }) => note(message));
    });
}

async function hookOf(flags: HookFlags): Promise<BodyOf<'putFloatingIp'>['hook']> {
  const { statusUrl, statusField, assignUrl, assignBody, tokenFile, caFile } = flags;
  if ((statusUrl ?? statusField ?? assignUrl ?? assignBody ?? tokenFile ?? caFile) === undefined) {
    return undefined;
  }
  if (
    statusUrl === undefined ||
    statusField === undefined ||
    assignUrl === undefined ||
    assignBody === undefined
  ) {
    throw new SwarmError(
      'invalid_argument',
      'a hook requires --status-url, --status-field, --assign-url and --assign-body; for VRRP, give only the address',
    );
  }
  const caPem = caFile === undefined ? undefined : readText(caFile);
  const token = readFirstLine(tokenFile) ?? (await promptSecret('API token'));
  return defined({ statusUrl, statusField, assignUrl, assignBody, caPem, token });
}
