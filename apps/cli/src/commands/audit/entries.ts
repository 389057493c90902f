import { once } from 'node:events';

import type { AuditView, Client, QueryOf } from '@skep/contract';
import { SwarmError, defined, parseDurationMs } from '@skep/kernel';
import { principalName } from '@skep/reasons';

import { note, printJson, printList, shortId, type ListOptions } from '../../terminal/output.ts';
import type { Command } from '../command.ts';

const PAGE_MAX = 1000;
const SUMMARY_CHARS_MAX = 120;

interface Filters extends Pick<QueryOf<'listAudit'>, 'user' | 'credential' | 'actor' | 'target' | 'outcome'> {
  readonly action?: string;
  readonly since?: string;
  readonly until?: string;
}

export function registerEntries(group: Command): void {
  withFilters(group.command('ls'))
    .description('list audit entries, newest first')
    .examples('swarm audit ls --user ada --since 24h', 'swarm audit ls --action user. --format json')
    .option('-n, --limit <count>', 'maximum number of entries', '50')
    .listOptions()
    .handle<Filters & ListOptions & { limit: string }>(async ({ connection, options }) => {
      const limit = Number(options.limit);
      if (!Number.isInteger(limit) || limit < 1 || limit > PAGE_MAX) {
        throw new SwarmError(
          'invalid_argument',
          '--limit must be between 1 and 1000; "swarm audit export" prints all entries',
        );
      }
      const query = { ...toQuery(options, Date.now()), limit };
      const { items } = await connection.client.call('listAudit', { query });
      const header = ['TIME', 'USER', 'CREDENTIAL', 'ACTION', 'TARGET', 'OUTCOME', 'DETAIL'];
      printList<AuditView>({ items, header, row: toRow, id: ({ id }) => id }, options);
    });
  withFilters(group.command('export'))
    .description('print all matching entries as JSON lines, newest first')
    .examples('swarm audit export --since 2027-01-01 > audit.ndjson')
    .handle<Filters>(async ({ connection, options }) => {
      const { count, hasGaps } = await exportEntries(connection.client, toQuery(options, Date.now()));
      note(`Exported entries: ${String(count)}`);
      if (hasGaps) {
        note(
          'The export lacks entries of the hash chain, such as those of other projects, so "swarm audit verify --file" cannot verify it.',
        );
      }
    });
}

function withFilters(command: Command): Command {
  return command
    .option('--user <name>', 'only entries of this user, with any credential')
    .option('--credential <text>', 'only entries of the session, token or certificate with this ID')
    .option('--actor <text>', 'only entries whose actor contains this text, such as system')
    .option('--action <text>', 'only actions with this prefix, such as service.')
    .option('--target <name>', 'only entries about this object (name or ID)')
    .option('--outcome <ok|denied|failed>', 'only entries with this outcome')
    .option('--since <time>', 'only entries since a date, a timestamp, or a duration ago such as 24h')
    .option('--until <time>', 'only entries before this time');
}

function toQuery(filters: Filters, nowMs: number): QueryOf<'listAudit'> {
  const { user, credential, actor, action, target, outcome, since, until } = filters;
  const [sinceMs, untilMs] = [toTime('--since', since, nowMs), toTime('--until', until, nowMs)];
  return defined({ user, credential, actor, action, target, outcome, sinceMs, untilMs });
}

function toTime(flag: string, text: string | undefined, nowMs: number): number | undefined {
  if (text === undefined) {
    return undefined;
  }
  const duration = parseDurationMs(text);
  const timeMs = /^\d{4}-\d\d-\d\d/.test(text)
    ? Date.parse(text)
    : duration.ok
      ? nowMs - duration.value
      : Number.NaN;
  if (Number.isNaN(timeMs)) {
    throw new SwarmError(
      'invalid_argument',
      `${flag} "${text}": use 2027-01-31, 2027-01-31T12:00:00Z, or a duration such as 24h`,
    );
  }
  return Math.max(0, Math.round(timeMs));
}

async function exportEntries(
  client: Client,
  query: QueryOf<'listAudit'>,
): Promise<{ readonly count: number; readonly hasGaps: boolean }> {
  let count = 0;
  let hasGaps = false;
  let newer: number | undefined;
  let cursor: string | undefined;
  do {
    const page = await client.call('listAudit', { query: defined({ ...query, limit: PAGE_MAX, cursor }) });
    for (const entry of page.items) {
      printJson(entry, 0);
      const { number = newer } = entry.chain ?? {};
      hasGaps ||= (newer ?? 0) - (number ?? 0) > 1;
      newer = number;
    }
    if (process.stdout.writableNeedDrain) {
      await once(process.stdout, 'drain');
    }
    count += page.items.length;
    cursor = page.next;
  } while (cursor !== undefined);
  return { count, hasGaps };
}

function toRow({
  atMs,
  actor,
  user,
  credential,
  action,
  target,
  outcome,
  detail,
  changes = [],
}: AuditView): string[] {
  const updates = changes
    .filter(({ path }) => path !== '')
    .map(({ path, before = 'unset', after = 'unset' }) => `${path} ${before} -> ${after}`);
  const summary = updates.length > 0 ? updates.join(', ') : (detail ?? '');
  return [
    new Date(atMs).toISOString().replace(/\.\d+/, ''),
    user?.name ?? principalName(actor.name),
    credential === undefined ? '' : `${credential.type} ${shortId(credential.id)}`,
    action,
    target.name ?? target.kind,
    outcome,
    summary.length > SUMMARY_CHARS_MAX ? `${summary.slice(0, SUMMARY_CHARS_MAX)}…` : summary,
  ];
}
