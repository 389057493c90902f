import type { BackupScheduleView, BodyOf, ResponseOf } from '@skep/contract';
import { SwarmError, defined, formatBytes, formatDurationMs, parseDurationMs, unwrap } from '@skep/kernel';

import {
  ago,
  note,
  noteWarnings,
  print,
  printJson,
  printList,
  type ListOptions,
} from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import {
  addPassphraseOption,
  readPassphraseFile,
  restoreImages,
  runBackupJob,
  type PassphraseFlag,
} from '../volume/backup-jobs.ts';
import { registerVolumeRestore } from '../volume/restore.ts';
import {
  addDestinationOptions,
  readSecrets,
  toDestination,
  type DestinationFlags,
} from './destination-flags.ts';

type Backup = ResponseOf<'listBackups'>['items'][number];
type Schedule = BodyOf<'putBackupSchedule'>;

interface ScheduleOptions extends DestinationFlags {
  readonly interval?: string;
  readonly at?: string;
  readonly timeZone?: string;
  readonly keepLast?: string;
  readonly keepDaily?: string;
  readonly keepWeekly?: string;
  readonly keepMonthly?: string;
  readonly passphraseFile?: string;
  readonly volumes?: string | true;
  readonly images?: boolean;
}

/** The last few backups are kept regardless of their day, because the newest may postdate an incident. */
const DEFAULT_RETENTION = { last: 3, daily: 7, weekly: 4, monthly: 6 };

/** Registers `swarm backup schedule|unschedule|run|ls|check|rm|restore-*`. */
export function registerScheduledBackups(backup: Command): void {
  registerSchedule(backup);
  backup
    .command('unschedule')
    .description('remove the backup schedule and keep the existing backups')
    .examples('swarm backup unschedule')
    .handle(async ({ connection }) => {
      await connection.client.call('removeBackupSchedule', {});
      print('Backup schedule removed.');
    });
  registerRun(backup);
  backup
    .command('ls')
    .description('list scheduled backups and the last failure')
    .examples('swarm backup ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listBackups', {});
      const nowMs = Date.now();
      printList<Backup>(
        {
          items,
          header: ['NAME', 'CREATED', 'SIZE', 'VOLUMES', 'UPLOADED', 'CHECKED', 'DESTINATION', 'STATE'],
          row: (item) => [
            item.name,
            ago(item.endedAtMs, nowMs),
            item.sizeBytes === undefined ? '' : formatBytes(item.sizeBytes),
            describeVolumes(item),
            describeUploaded(item),
            ago(item.checkedAtMs, nowMs),
            item.destination,
            backupState(item),
          ],
          id: ({ name }) => name,
          // Template fields of 0.2.0.
          fields: (item) => ({ Made: ago(item.endedAtMs, nowMs), Place: item.destination }),
        },
        options,
      );
    });
  registerCheck(backup);
  registerRemove(backup);
  registerVolumeRestore(backup, 'restore-volume', [
    'swarm backup restore-volume data',
    'swarm backup restore-volume worker-2/data --to worker-3',
  ]);
  registerRestoreImages(backup);
}

function registerRun(backup: Command): void {
  backup
    .command('run')
    .description('create a backup now, at the destination of the schedule')
    .examples('swarm backup run')
    .option('-q, --quiet', 'suppress progress output')
    .handle<{ quiet?: boolean }>(async ({ connection: { client }, options }) => {
      const fallback = (): Promise<{ item: Backup }> => client.call('makeBackup', {});
      const item = requireBackup(await runBackupJob(client, { type: 'backup' }, { ...options, fallback }));
      const outcome =
        missingParts(item).length === 0 ? 'Created and verified backup' : 'Created incomplete backup';
      print(`${outcome} ${item.name} in ${item.destination} (${formatBytes(item.sizeBytes ?? 0)}).`);
      printContents(item, '');
    });
}

function requireBackup(backup: Backup | undefined): Backup {
  if (backup === undefined) {
    throw new SwarmError('internal', 'the job completed without a backup; see "swarm backup ls"');
  }
  return backup;
}

function registerSchedule(backup: Command): void {
  const command = backup
    .command('schedule')
    .description(
      'schedule backups to a directory or to S3-compatible storage; without options, show the schedule',
    )
    .examples(
      'swarm backup schedule',
      'swarm backup schedule --at 03:30 --directory /mnt/backups --volumes --images',
      'swarm backup schedule --interval 6h --s3 https://s3.eu-west-1.amazonaws.com --region eu-west-1 --bucket skep --access-key AKIA...',
    )
    .option('--interval <duration>', 'time between backups, such as 6h')
    .option('--at <hh:mm>', 'back up daily at this time')
    .option('--time-zone <name>', 'time zone for --at, such as Europe/Paris (default: the local time zone)');
  addDestinationOptions(
    command,
    'destination directory, which must exist on every manager, such as a network mount',
  )
    .option(
      '--keep-last <count>',
      `number of most recent backups to keep (default: ${String(DEFAULT_RETENTION.last)}, if no --keep option is set)`,
    )
    .option(
      '--keep-daily <count>',
      `number of daily backups to keep (default: ${String(DEFAULT_RETENTION.daily)}, if no --keep option is set)`,
    )
    .option(
      '--keep-weekly <count>',
      `number of weekly backups to keep (default: ${String(DEFAULT_RETENTION.weekly)}, if no --keep option is set)`,
    )
    .option(
      '--keep-monthly <count>',
      `number of monthly backups to keep (default: ${String(DEFAULT_RETENTION.monthly)}, if no --keep option is set)`,
    )
    .option(
      '--volumes [names]',
      'include the volumes of all nodes, or only the named ones, such as data,uploads',
    )
    .option('--images', 'include service images that are not in a registry')
    .option(
      '--passphrase-file <file>',
      'read the encryption passphrase from a file (default: keep the current passphrase, or prompt)',
    )
    .handle<ScheduleOptions>(async ({ connection: { client }, options }) => {
      const { schedule } = await client.call('getBackupSchedule', {});
      if (Object.keys(options).length === 0) {
        print(schedule === null ? 'No backups are scheduled.' : describeSchedule(schedule, Date.now()));
        return;
      }
      const plain = toSchedule(options);
      const secrets = await readSecrets(options, schedule !== null);
      const { destination } = plain;
      const body: Schedule = {
        ...plain,
        ...(secrets.passphrase === undefined ? {} : { passphrase: secrets.passphrase }),
        destination:
          destination.type === 's3'
            ? { ...destination, secretAccessKey: secrets.secretKey ?? '' }
            : destination,
      };
      const { item } = await client.call('putBackupSchedule', { body });
      print(describeSchedule(item, Date.now()));
      note('The destination is writable and the first backup has started. Check it with: swarm backup ls');
    });
}

function registerCheck(backup: Command): void {
  const check = backup
    .command('check [name]')
    .description('verify that a backup can be restored, and list its contents (default: the newest)')
    .examples('swarm backup check');
  addPassphraseOption(check)
    .option('--json', 'print the result as JSON')
    .option('-q, --quiet', 'suppress progress output')
    .handle<PassphraseFlag & { json?: boolean; quiet?: boolean }>(
      async ({ connection: { client }, options, args }) => {
        const body = defined<BodyOf<'checkBackup'>>({
          name: args[0],
          passphrase: readPassphraseFile(options),
        });
        const fallback = (): Promise<{ item: Backup }> => client.call('checkBackup', { body });
        const item = requireBackup(
          await runBackupJob(client, { type: 'check', ...body }, { ...options, fallback }),
        );
        if (options.json === true) {
          printJson(item);
          return;
        }
        print(`${item.name} can be restored. Contents at Raft index ${String(item.rev)}:`);
        Object.entries(item.contents ?? {}).forEach(([kind, count]) => print(`  ${kind}: ${String(count)}`));
        printContents(item, 'volume ');
      },
    );
}

function registerRemove(backup: Command): void {
  backup
    .command('rm <name...>')
    .description('remove backups')
    .examples('swarm backup rm skep-2hq5xk0v4m1n-20261129T033000Z.backup')
    .option('-f, --force', 'allow removing the newest good backup, or the newest copy of a volume')
    .handleRemove(({ client }, name, { force }) =>
      client.call('removeBackup', { params: { backup: name }, query: { force } }),
    );
}

function registerRestoreImages(backup: Command): void {
  const command = backup
    .command('restore-images [name]')
    .description('restore the images of a backup (default: the newest)')
    .examples('swarm backup restore-images', 'swarm backup restore-images --node worker-2')
    .option(
      '--node <name>',
      'node that loads the images; other nodes fetch them from it (default: the leader)',
    )
    .option('-q, --quiet', 'suppress progress output');
  addPassphraseOption(command).handle<PassphraseFlag & { node?: string; quiet?: boolean }>(
    ({ connection, options, args }) =>
      restoreImages(
        connection.client,
        { name: args[0], node: options.node, passphrase: readPassphraseFile(options) },
        options,
      ),
  );
}

function describeSaved(saved: Omit<NonNullable<Backup['volumes']>[number], 'node'>): string {
  const { error, sizeBytes = 0, uploadedBytes, frozenMs } = saved;
  if (error !== undefined) {
    return `not saved: ${error}`;
  }
  return [
    formatBytes(sizeBytes),
    ...(uploadedBytes === undefined ? [] : [`${formatBytes(uploadedBytes)} uploaded`]),
    ...(frozenMs === undefined || frozenMs === 0 ? [] : [`frozen for ${formatDurationMs(frozenMs)}`]),
  ].join(', ');
}

function describeVolumes({ volumes = [] }: Backup): string {
  const saved = volumes.filter(({ error }) => error === undefined);
  const bytes = saved.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0);
  return saved.length === 0 ? '' : `${String(saved.length)} (${formatBytes(bytes)})`;
}

function describeUploaded({ volumes = [], images = [] }: Backup): string {
  const counts = [...volumes, ...images].flatMap(({ uploadedBytes }) => uploadedBytes ?? []);
  return counts.length === 0 ? '' : formatBytes(counts.reduce((sum, count) => sum + count));
}

/** Lists the volumes, images and history that a backup failed to save. */
function missingParts({ volumes = [], images = [], history }: Backup): string[] {
  return [
    ...volumes.flatMap(({ node, name, error }) =>
      error === undefined ? [] : [name === '' ? `the volumes of ${node}` : `volume ${node}/${name}`],
    ),
    ...images.flatMap(({ name, error }) => (error === undefined ? [] : [`image ${name}`])),
    ...(history?.error === undefined ? [] : ['the history']),
  ];
}

/** Prints the volumes, images and history of a backup, and warns about those that are missing. */
function printContents(backup: Backup, volumePrefix: string): void {
  backup.volumes?.forEach((each) =>
    print(`  ${volumePrefix}${each.node}/${each.name}: ${describeSaved(each)}`),
  );
  backup.skippedVolumes?.forEach(({ name, mountedFrom }) =>
    print(`  ${volumePrefix}${name}: skipped, mounted from ${mountedFrom}`),
  );
  backup.images?.forEach((each) => print(`  image ${each.name}: ${describeSaved(each)}`));
  if (backup.history !== undefined) {
    print(`  history: ${describeHistory(backup.history)}`);
  }
  const missing = missingParts(backup);
  noteWarnings(missing.length === 0 ? [] : [`the backup is incomplete: missing ${missing.join(', ')}`]);
}

function backupState(backup: Backup): string {
  const missing = missingParts(backup);
  const more = missing.length > 2 ? ` and ${String(missing.length - 2)} more` : '';
  const state =
    missing.length === 0 ? 'good' : `incomplete: missing ${missing.slice(0, 2).join(', ')}${more}`;
  return backup.error ?? (backup.isKeptForVolumes === true ? 'kept for volumes' : state);
}

/** Describes the history in a backup, or why it is missing. */
export function describeHistory({
  records,
  sinceMs,
  isTruncated,
  error,
}: NonNullable<Backup['history']>): string {
  if (error !== undefined) {
    return `not saved: ${error}`;
  }
  const since = sinceMs === undefined ? '' : `, since ${new Date(sinceMs).toISOString()}`;
  return `${String(records)} records${since}${isTruncated === true ? '; older records were omitted' : ''}`;
}

type PlainSchedule = Pick<Schedule, 'frequency' | 'retention' | 'volumes' | 'images' | 'destination'>;

/** Converts flags to a schedule, without secrets. @throws SwarmError `invalid_argument` that names the flag. */
export function toSchedule(options: ScheduleOptions): PlainSchedule {
  const { volumes } = options;
  return defined<PlainSchedule>({
    destination: toDestination(options),
    frequency: toFrequency(options),
    retention: toRetention(options),
    volumes: volumes === true ? 'all' : volumes?.split(',').filter((name) => name !== ''),
    images: options.images === true ? true : undefined,
  });
}

function toFrequency({ interval, at, timeZone }: ScheduleOptions): Schedule['frequency'] {
  if ((interval === undefined) === (at === undefined)) {
    throw new SwarmError(
      'invalid_argument',
      'specify exactly one of --interval and --at, such as --interval 6h or --at 03:30',
    );
  }
  if (at !== undefined) {
    const zone = timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
    return { type: 'daily', at, timeZone: zone };
  }
  return { type: 'interval', intervalMs: Math.round(unwrap(parseDurationMs(interval ?? ''))) };
}

function toRetention({
  keepLast,
  keepDaily,
  keepWeekly,
  keepMonthly,
}: ScheduleOptions): Schedule['retention'] {
  const rules = Object.entries({
    last: keepLast,
    daily: keepDaily,
    weekly: keepWeekly,
    monthly: keepMonthly,
  }).flatMap(([rule, count]) => (count === undefined ? [] : [[rule, Number(count)] as const]));
  return rules.length === 0 ? DEFAULT_RETENTION : (Object.fromEntries(rules) as Schedule['retention']);
}

export function describeSchedule(
  { destination, frequency, retention, volumes, images, nextAtMs }: BackupScheduleView,
  nowMs: number,
): string {
  const where =
    destination.type === 'folder'
      ? `${destination.path} on the leader`
      : `s3://${destination.bucket}/${destination.prefix ?? ''} at ${destination.endpoint}`;
  const when =
    frequency.type === 'daily'
      ? `daily at ${frequency.at} (${frequency.timeZone})`
      : `every ${formatDurationMs(frequency.intervalMs)}`;
  const rules = Object.entries(retention).map(([rule, count]) => `${String(count)} ${rule}`);
  return [
    `Destination: ${where}`,
    `Schedule:    ${when}`,
    ...(volumes === undefined ? [] : [`Volumes:     ${volumes === 'all' ? 'all' : volumes.join(', ')}`]),
    ...(images === true ? ['Images:      those that are not in a registry'] : []),
    `Retention:   ${rules.join(', ')}`,
    `Next backup: ${new Date(nextAtMs).toISOString()} (in ${formatDurationMs(Math.max(0, nextAtMs - nowMs))})`,
  ].join('\n');
}
