import type { BodyOf, SopsKeysView, VaultView } from '@skep/contract';
import { SwarmError, defined, formatDurationMs, parseDurationMs, unwrap } from '@skep/kernel';
import { DEFAULT_VAULT_INTERVAL_MS } from '@skep/model/vault';

import { ago, note, print, printList, type ListOptions } from '../../terminal/output.ts';
import { promptSecret } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';
import { readFirstLine, readText } from '../read-bytes.ts';

export function registerSops(program: Command): void {
  const group = program.command('sops').description('manage the age keys for files that SOPS encrypts');
  group
    .command('key')
    .description('print the public key of the project')
    .examples('sops encrypt --age "$(swarm sops key)" --in-place secrets.env')
    .handle(async ({ connection }) => {
      print((await connection.client.call('listSopsKeys', {})).items[0]?.recipient ?? '');
    });
  group
    .command('ls')
    .description('list the keys of the project')
    .examples('swarm sops ls')
    .listOptions('keys')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listSopsKeys', {});
      printList<SopsKeysView['items'][number]>(
        {
          items,
          header: ['KEY', 'CREATED', 'STATUS'],
          row: (key) => [
            key.recipient,
            ago(key.createdAtMs, Date.now()),
            key === items[0] ? 'current' : 'previous',
          ],
          id: ({ recipient }) => recipient,
        },
        options,
      );
    });
  group
    .command('rotate')
    .description('add a new key, and print it')
    .examples('swarm sops rotate')
    .handle(async ({ connection }) => {
      print((await connection.client.call('rotateSopsKey', {})).items[0]?.recipient ?? '');
      note('Put it in .sops.yaml and run "sops updatekeys" for each file. Then run: swarm sops retire');
    });
  group
    .command('retire')
    .description('remove all keys except the newest')
    .examples('swarm sops retire')
    .handle(async ({ connection }) => {
      const { project } = await connection.client.call('retireSopsKeys', {});
      print(`Project ${project} now decrypts files only with its newest key.`);
    });
}

export function registerVault(program: Command): void {
  const group = program.command('vault').description('manage the Vault or OpenBao server of a project');
  registerVaultSet(group);
  group
    .command('status')
    .description('show the server, and the last check of each secret')
    .examples('swarm vault status')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      printVault(await connection.client.call('getVault', {}), options);
    });
  group
    .command('sync')
    .description('check for new values now')
    .examples('swarm vault sync')
    .handle(async ({ connection }) => {
      const { item } = await connection.client.call('syncVault', {});
      printVault(item, {});
      const failed = item.secrets.filter(({ error }) => error !== undefined).map(({ name }) => name);
      if (failed.length > 0) {
        throw new SwarmError('failed_precondition', `failed to sync ${failed.join(', ')}`);
      }
    });
  group
    .command('rm')
    .description('disconnect the project from the server')
    .examples('swarm vault rm')
    .handle(async ({ connection }) => {
      await connection.client.call('removeVault', {});
      print('Vault server removed. Its secrets keep their current values.');
    });
}

interface SetOptions {
  readonly credentialFile?: string;
  readonly keepCredential?: boolean;
  readonly roleId?: string;
  readonly authMount?: string;
  readonly namespace?: string;
  readonly caFile?: string;
  readonly interval?: string;
}

function registerVaultSet(group: Command): void {
  group
    .command('set <address>')
    .description(
      'connect the project to a server (prompts for the token or secret ID, or reads it from stdin)',
    )
    .examples(
      'swarm vault set --credential-file token.txt https://vault.example.com:8200',
      'swarm vault set --role-id "$ROLE_ID" https://vault.example.com:8200',
    )
    .option('--credential-file <file>', 'read the token or secret ID from a file')
    .option('--keep-credential', 'keep the stored token or secret ID')
    .option('--role-id <id>', 'log in with this AppRole instead of a token')
    .option('--auth-mount <path>', 'mount path of the AppRole method (default: approle)')
    .option('--namespace <name>', 'namespace on the server')
    .option('--ca-file <file>', 'CA certificate of the server')
    .option('--interval <duration>', 'time between checks for new values, from 5s to 24h (default: 1m)')
    .handle<SetOptions>(async ({ connection, options, args: [address = ''] }) => {
      const {
        credentialFile,
        keepCredential = false,
        roleId,
        authMount,
        namespace,
        caFile,
        interval,
      } = options;
      if (keepCredential && credentialFile !== undefined) {
        throw new SwarmError('invalid_argument', '--keep-credential conflicts with --credential-file');
      }
      if (authMount !== undefined && roleId === undefined) {
        throw new SwarmError('invalid_argument', '--auth-mount requires --role-id');
      }
      const prompt = roleId === undefined ? 'Vault token' : 'Secret ID';
      const body = defined<BodyOf<'setVault'>>({
        address,
        namespace,
        caPem: caFile === undefined ? undefined : readText(caFile),
        appRole: roleId === undefined ? undefined : defined({ roleId, mount: authMount }),
        intervalMs: interval === undefined ? undefined : Math.round(unwrap(parseDurationMs(interval))),
        credential: keepCredential
          ? undefined
          : (readFirstLine(credentialFile) ?? (await promptSecret(prompt))),
      });
      print(describeServer((await connection.client.call('setVault', { body })).item));
    });
}

function describeServer({ project, settings }: VaultView): string {
  return settings === null
    ? `Project ${project} has no Vault server. Set one with: swarm vault set ADDRESS`
    : `Project ${project} checks ${settings.address} every ${formatDurationMs(settings.intervalMs ?? DEFAULT_VAULT_INTERVAL_MS)}.`;
}

function printVault(view: VaultView, options: ListOptions): void {
  const statusOf = ({ error, checkedAtMs, pendingServices }: VaultView['secrets'][number]): string =>
    error ??
    (pendingServices.length > 0
      ? `updating ${pendingServices.join(', ')}`
      : checkedAtMs === undefined
        ? 'pending'
        : 'ok');
  printList<VaultView['secrets'][number]>(
    {
      items: view.secrets,
      header: ['SECRET', 'REFERENCE', 'CHANGED', 'CHECKED', 'STATUS'],
      row: (secret) => [
        secret.name,
        secret.reference,
        ago(secret.changedAtMs, Date.now()),
        ago(secret.checkedAtMs, Date.now()),
        statusOf(secret),
      ],
      id: ({ name }) => name,
    },
    options,
  );
  note(describeServer(view));
}
