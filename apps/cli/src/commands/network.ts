import type { NetworkView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { NetworkSpec } from '@skep/model';
import { isEncryptedNetwork } from '@skep/model/network-encryption';

import { keyValues } from '../flags/parse.ts';
import { print, printList, shortId, type ListOptions } from '../terminal/output.ts';
import { collect, type Command } from './command.ts';
import { toQuery } from './filters.ts';
import { parseLabels } from './labels.ts';
import { registerRotateKeys } from './network-keys.ts';

const FILTERS = ['name', 'id', 'label'];

interface CreateOptions {
  readonly driver: string;
  readonly subnet?: readonly string[];
  readonly gateway?: string;
  readonly internal?: boolean;
  readonly ipv6?: boolean;
  readonly attachable?: boolean;
  readonly ingress?: boolean;
  readonly opt?: readonly string[];
  readonly label?: readonly string[];
}

export function registerNetwork(program: Command): void {
  const network = program.command('network').description('manage overlay networks');
  network
    .command('create <name>')
    .description('create an overlay network')
    .examples('swarm network create front', 'swarm network create --opt encrypted payments')
    .option('-d, --driver <name>', 'network driver; only overlay is supported', 'overlay')
    .option('--subnet <cidr>', 'subnet in CIDR notation (repeatable; default: the next free subnet)', collect)
    .option('--gateway <ip>', 'gateway address of the first subnet')
    .option('--internal', 'restrict external access')
    .option('--ipv6', 'enable IPv6 in addition to IPv4')
    .option('--attachable', 'allow standalone containers to attach')
    .option('--ingress', 'create the network of the routing mesh')
    .option('-o, --opt <key=value>', 'set a driver option, such as encrypted (repeatable)', collect)
    .option('-l, --label <key=value>', 'set a label (repeatable)', collect)
    .handle<CreateOptions>(async ({ connection, options, args }) => {
      const { item } = await connection.client.call('createNetwork', {
        body: toSpec(args[0] ?? '', options),
      });
      print(item.id);
    });
  network
    .command('ls')
    .description('list the networks of the cluster')
    .examples('swarm network ls')
    .filterOption(FILTERS)
    .listOptions()
    .handle<ListOptions & { filter?: string[] }>(async ({ connection, options }) => {
      const query = toQuery(options.filter, FILTERS);
      const { items } = await connection.client.call('listNetworks', { query });
      printList<NetworkView>(
        {
          items,
          header: ['ID', 'NAME', 'DRIVER', 'SUBNET', 'VNI', 'ENCRYPTED'],
          row: ({ id, spec, ipam, vni }) => [
            shortId(id),
            spec.name,
            spec.driver ?? 'overlay',
            (ipam ?? []).map(({ subnet }) => subnet).join(', '),
            String(vni ?? ''),
            isEncryptedNetwork(spec.driverOpts) ? 'yes' : 'no',
          ],
          id: ({ id }) => id,
        },
        options,
      );
    });
  network
    .command('inspect <network...>')
    .description('show detailed information on networks')
    .examples('swarm network inspect front')
    .handleInspect(({ client }, name) => client.call('getNetwork', { params: { network: name } }));
  network
    .command('rm <network...>')
    .description('remove networks that are not in use')
    .examples('swarm network rm front')
    .handleRemove(({ client }, name) => client.call('removeNetwork', { params: { network: name } }));
  registerRotateKeys(network);
}

/** Converts flags to a network spec. @throws SwarmError `invalid_argument` for a driver other than overlay. */
export function toSpec(name: string, options: CreateOptions): NetworkSpec {
  if (options.driver !== 'overlay') {
    throw new SwarmError(
      'invalid_argument',
      `--driver ${options.driver} is not supported: cluster networks use the overlay driver; create a local network with "docker network create"`,
    );
  }
  const configs = (options.subnet ?? []).map((subnet, index) => ({
    subnet,
    ...(index === 0 && options.gateway !== undefined ? { gateway: options.gateway } : {}),
  }));
  return {
    name,
    driver: 'overlay' as const,
    ...(options.internal === true ? { internal: true } : {}),
    ...(options.ipv6 === true ? { ipv6: true } : {}),
    ...(options.attachable === true ? { attachable: true } : {}),
    ...(options.ingress === true ? { ingress: true } : {}),
    ...(options.opt === undefined ? {} : { driverOpts: keyValues(options.opt) }),
    ...(options.label === undefined ? {} : { labels: parseLabels(options.label, 'network') }),
    ...(configs.length === 0 ? {} : { ipam: { configs } }),
  };
}
