import { SwarmError, defined, parseDurationMs, unwrap } from '@skep/kernel';
import { SubjectKind, formatSilenceMatcher, type Silence, type SilenceMatcher } from '@skep/model';

import { note, print, printList, shortId, type ListOptions } from '../terminal/output.ts';
import type { Command } from './command.ts';

interface CreateOptions extends SilenceMatcher {
  readonly all?: true;
  readonly duration?: string;
  readonly reason?: string;
}

export function registerSilence(program: Command): void {
  const group = program.command('silence').description('manage silences, which suppress alerts for a time');
  registerCreate(group);
  group
    .command('ls')
    .description('list active silences')
    .examples('swarm silence ls')
    .listOptions('IDs')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listSilences', {});
      printList<Silence>(
        {
          items,
          header: ['ID', 'MATCH', 'EXPIRES', 'CREATED BY', 'REASON'],
          row: (item) => [
            shortId(item.id),
            formatSilenceMatcher(item.match),
            expiryOf(item),
            item.createdBy,
            item.reason,
          ],
          id: ({ id }) => id,
        },
        options,
      );
    });
  group
    .command('rm <silence...>')
    .description('end silences before they expire')
    .examples('swarm silence rm 5sq8hzp3k0v1')
    .handleRemove(({ client }, silence) => client.call('removeSilence', { params: { silence } }));
}

function registerCreate(group: Command): void {
  group
    .command('create')
    .description('suppress the alerts of findings that match all given filters')
    .examples(
      'swarm silence create --stack shop --duration 2h --reason "Database migration"',
      'swarm silence create --subject worker-3 --code node.down --duration 24h --reason "Disk replacement"',
    )
    .option('--subject <name>', 'match the node, service, domain or other object with this name or ID')
    .option('--kind <kind>', `match objects of this kind (${SubjectKind.options.join(', ')})`)
    .option('--stack <name>', 'match this stack and its objects')
    .option('--code <name>', 'match findings with this code, such as service.down')
    .option('--all', 'match everything, including a loss of quorum')
    .option('--duration <duration>', 'time until the silence expires, from 1m to 720h (default: 1h)')
    .option('--reason <text>', 'reason for the silence (required)')
    .handle<CreateOptions>(async ({ connection: { client }, options }) => {
      const { kind, subject, stack, code, all, duration = '1h', reason } = options;
      if ((all === true) === ((kind ?? subject ?? stack ?? code) !== undefined)) {
        throw new SwarmError(
          'invalid_argument',
          'specify either --all, or at least one of --subject, --kind, --stack and --code',
        );
      }
      if (reason === undefined) {
        throw new SwarmError('invalid_argument', '--reason is required, such as --reason "Planned reboot"');
      }
      const match = defined({ kind, subject, stack, code, all });
      const durationMs = Math.round(unwrap(parseDurationMs(duration)));
      const { item } = await client.call('createSilence', { body: { match, durationMs, reason } });
      print(item.id);
      note(`Silenced until ${expiryOf(item)}.`);
      // The count reveals a typo. The silence exists even if this request fails.
      const findings = await client.call('listFindings', {}).catch(() => undefined);
      if (findings !== undefined) {
        const count = findings.items.filter(({ silence }) => silence?.id === item.id).length;
        note(`Current findings with this silence: ${String(count)}`);
      }
    });
}

function expiryOf({ expiresAtMs }: Silence): string {
  return new Date(expiresAtMs).toISOString().replace(/\.\d+/, '');
}
