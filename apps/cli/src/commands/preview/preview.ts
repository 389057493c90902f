import { SwarmError } from '@skep/kernel';

import { note, print, printObject, type ListOptions } from '../../terminal/output.ts';
import { requireConfirmation } from '../../terminal/prompts.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';
import { addSettingFlags, toPatch, type SettingFlags } from './preview-settings.ts';
import { formatSettings, printPreviews } from './preview-text.ts';
import { waitForPreview } from './wait-for-preview.ts';

export function registerPreview(program: Command): void {
  const group = program
    .command('preview')
    .description('deploy the pull requests and branches of a Git stack');
  registerSettings(group);
  group
    .command('ls <stack>')
    .description('list the previews of a stack')
    .examples('swarm preview ls shop')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options, args: [stack = ''] }) => {
      printPreviews(stack, await connection.client.call('listPreviews', { params: { stack } }), options);
    });
  group
    .command('sync <stack>')
    .description('check for pull requests and branches now')
    .examples('swarm preview sync shop')
    .handle(async ({ connection, args: [stack = ''] }) => {
      const { item } = await connection.client.call('syncPreviews', { params: { stack } });
      if (item.error !== undefined) {
        throw new SwarmError('failed_precondition', item.error);
      }
      printPreviews(stack, item, {});
    });
  registerChanges(group);
}

function registerSettings(group: Command): void {
  addSettingFlags(group.command('enable <stack>'))
    .description('turn on the previews of a stack, or change their settings')
    .examples(
      'swarm preview enable --domain preview.example.com --token-file token.txt shop',
      "swarm preview enable --branch 'feature/*' --max 20 --basic-auth preview-users shop",
    )
    .handle<SettingFlags>(async ({ connection: { client }, options, args: [stack = ''] }) => {
      const params = { stack };
      const body = toPatch(options, (await client.call('listPreviews', { params })).settings);
      const { settings, error } = (await client.call('updatePreviews', { params, body })).item;
      print(settings === null ? stack : formatSettings(settings));
      if (settings !== null && settings.isPublic !== true && settings.basicAuth === undefined) {
        note(`Show their password with: swarm preview password ${stack}`);
      }
      note(error === undefined ? `List them with: swarm preview ls ${stack}` : `warning: ${error}`);
    });
  group
    .command('settings <stack>')
    .description('show the settings of the previews of a stack')
    .examples('swarm preview settings shop')
    .option('--format <format>', 'output format: json, or a Go template')
    .handle<ListOptions>(async ({ connection, options: { format }, args: [stack = ''] }) => {
      const { settings } = await connection.client.call('listPreviews', { params: { stack } });
      if (format === undefined) {
        print(settings === null ? `Previews of ${stack} are off.` : formatSettings(settings));
      } else {
        printObject(settings, format);
      }
    });
  group
    .command('password <stack>')
    .description('show the user and the generated password of the previews of a stack')
    .examples('swarm preview password shop')
    .handle(async ({ connection: { client }, args: [stack = ''] }) => {
      const { user, password } = await client.call('getPreviewPassword', { params: { stack } });
      print(`${user}:${password}`);
    });
  group
    .command('disable <stack>')
    .description('turn off the previews of a stack, and remove them with their volumes')
    .examples('swarm preview disable shop')
    .option('-y, --yes', 'do not ask for confirmation')
    .handle<{ yes?: boolean }>(async ({ connection: { client }, options, args: [stack = ''] }) => {
      const { items } = await client.call('listPreviews', { params: { stack } });
      const names = items.filter(({ expiresAtMs }) => expiresAtMs !== undefined).map(({ name }) => name);
      if (names.length > 0) {
        await requireConfirmation(`Remove ${names.join(', ')}, including all volumes?`, options);
      }
      await client.call('disablePreviews', { params: { stack } });
      print(`Previews of ${stack} are off.`);
    });
}

function registerChanges(group: Command): void {
  group
    .command('approve <stack> <preview>')
    .description('allow one commit of a pull request from a fork or a bot to be built and deployed')
    .examples('swarm preview approve --commit 4f2a9c1 shop 12')
    .requiredOption('--commit <id>', 'the commit that you have reviewed')
    .waitOptions('for the deployment')
    .handle<WaitFlags & { commit: string }>(
      async ({ connection, options, args: [stack = '', preview = ''] }) => {
        const request = { params: { stack, preview }, body: { commit: options.commit } };
        await waitForPreview(
          connection,
          stack,
          (await connection.client.call('approvePreview', request)).item,
          options,
        );
      },
    );
  for (const { verb, operation, description, wait } of CHANGES) {
    group
      .command(`${verb} <stack> <preview>`)
      .description(description)
      .examples(`swarm preview ${verb} shop 12`, `swarm preview ${verb} shop feature/search`)
      .waitOptions(wait)
      .handle<WaitFlags>(async ({ connection, options, args: [stack = '', preview = ''] }) => {
        const { item } = await connection.client.call(operation, { params: { stack, preview } });
        await waitForPreview(connection, stack, item, options);
      });
  }
}

const CHANGES = [
  {
    verb: 'redeploy',
    operation: 'redeployPreview',
    description: 'deploy a preview again, also after its expiry or removal',
    wait: 'for the deployment',
  },
  {
    verb: 'rm',
    operation: 'removePreview',
    description: 'remove a preview with its volumes and images, until the next push',
    wait: 'for the removal',
  },
] as const;
