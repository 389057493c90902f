import type { BodyOf } from '@skep/contract';
import { defined, SwarmError } from '@skep/kernel';
import { VAULT_LABEL } from '@skep/model/vault';

import { ago, print, printList, shortId, type ListOptions } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import { toQuery } from '../filters.ts';
import { parseLabels } from '../labels.ts';
import { readBytes } from '../read-bytes.ts';
import { registerRotate } from './rotate.ts';

const FILTERS = ['name', 'id', 'label'];
const EXAMPLE_NAMES = { secret: 'db_password', config: 'nginx_conf' };
const CREATE_EXAMPLES = {
  secret: [
    'swarm secret create db_password password.txt',
    'printf %s "$PASSWORD" | swarm secret create db_password -',
    'swarm secret create --vault secret/shop#password db_password',
  ],
  config: ['swarm config create nginx_conf nginx.conf'],
};

interface PayloadItem {
  readonly id: string;
  readonly spec: { readonly name: string };
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
}

/** Registers `swarm secret` or `swarm config`, which share their subcommands. */
export function registerPayload(program: Command, kind: 'secret' | 'config'): void {
  const group = program.command(kind).description(`manage ${kind}s`);
  registerCreate(group, kind);
  group
    .command('ls')
    .description(`list ${kind}s`)
    .examples(`swarm ${kind} ls`)
    .filterOption(FILTERS)
    .listOptions()
    .handle<ListOptions & { filter?: string[] }>(async ({ connection, options }) => {
      const query = toQuery(options.filter, FILTERS);
      const { items } = await connection.client.call(kind === 'secret' ? 'listSecrets' : 'listConfigs', {
        query,
      });
      const nowMs = Date.now();
      printList<PayloadItem>(
        {
          items,
          header: ['ID', 'NAME', 'CREATED', 'UPDATED'],
          row: (item) => [
            shortId(item.id),
            item.spec.name,
            ago(item.createdAtMs, nowMs),
            ago(item.updatedAtMs, nowMs),
          ],
          id: ({ id }) => id,
        },
        options,
      );
    });
  registerInspectAndRm(group, kind);
  registerRotate(group, kind);
  if (kind === 'secret') {
    registerCompare(group);
  }
}

function registerCreate(group: Command, kind: 'secret' | 'config'): void {
  const command = group
    .command('create <name> [file]')
    .description(`create a ${kind} from a file, or from stdin if the file is - or omitted`)
    .examples(...CREATE_EXAMPLES[kind])
    .option('-l, --label <key=value>', 'set a label (repeatable)', collect)
    .option('--template-driver <golang|none>', 'render the content as a Go template for each task');
  if (kind === 'secret') {
    command.option('--vault <path#key>', 'take the value from Vault or OpenBao, and follow its changes');
  }
  command.handle<{ label?: string[]; templateDriver?: 'golang' | 'none'; vault?: string }>(
    async ({
      connection: { client },
      options: { label, templateDriver, vault },
      args: [name = '', file],
    }) => {
      const labels = label && parseLabels(label, kind);
      const spec = defined<Omit<BodyOf<'createConfig'>, 'data'>>({
        name,
        labels,
        templating: templateDriver === 'golang' ? 'golang' : undefined,
      });
      if (vault !== undefined && file !== undefined) {
        throw new SwarmError('invalid_argument', '--vault conflicts with a file; omit one of the two');
      }
      const { item } = await (vault === undefined
        ? client.call(kind === 'secret' ? 'createSecret' : 'createConfig', {
            body: { ...spec, data: readBytes(file ?? '-').toString('base64') },
          })
        : client.call('createSecret', { body: { ...spec, labels: { ...labels, [VAULT_LABEL]: vault } } }));
      print(item.id);
    },
  );
}

function registerInspectAndRm(group: Command, kind: 'secret' | 'config'): void {
  group
    .command('inspect <name...>')
    .description(
      kind === 'secret'
        ? 'show detailed information on secrets, without their values'
        : 'show detailed information on configs, with their data in base64',
    )
    .examples(`swarm ${kind} inspect ${EXAMPLE_NAMES[kind]}`)
    .handleInspect(({ client }, name) =>
      kind === 'secret'
        ? client.call('getSecret', { params: { secret: name } })
        : client.call('getConfig', { params: { config: name } }),
    );
  group
    .command('rm <name...>')
    .description(`remove ${kind}s that are not in use`)
    .examples(`swarm ${kind} rm ${EXAMPLE_NAMES[kind]}`)
    .handleRemove(({ client }, name) =>
      kind === 'secret'
        ? client.call('removeSecret', { params: { secret: name } })
        : client.call('removeConfig', { params: { config: name } }),
    );
}

/** Registers `swarm secret compare`. The manager compares the values, because a secret cannot be read back. */
function registerCompare(group: Command): void {
  group
    .command('compare <name> [file]')
    .description('compare a secret with a file, stdin or another secret; exit with code 1 if they differ')
    .examples(
      'printf %s "$PASSWORD" | swarm secret compare db_password',
      'swarm secret compare --with db_password.1 db_password',
    )
    .option('--with <name>', 'compare with another secret, or with a previous value such as db_password.1')
    .handle<{ readonly with?: string }>(async ({ connection, options, args }) => {
      const [name = '', file] = args;
      const { with: other } = options;
      if (other !== undefined && file !== undefined) {
        throw new SwarmError('invalid_argument', 'a file and --with cannot be used together');
      }
      const { isEqual } = await connection.client.call('compareSecret', {
        params: { secret: name },
        body: other === undefined ? { data: readBytes(file ?? '-').toString('base64') } : { secret: other },
      });
      print(isEqual ? 'values match' : 'values differ');
      process.exitCode = isEqual ? 0 : 1;
    });
}
