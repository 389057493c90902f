import { readFileSync } from 'node:fs';

import type { Command } from 'commander';

import type { BackupScheduleView, BodyOf, ResponseOf } from '@skep/contract';
import {
  SwarmError,
  defined,
  errorMessage,
  formatBytes,
  formatDurationMs,
  parseDurationMs,
} from '@skep/kernel';

import { ago, note, noteWarnings, print, printJson, printList, type ListOptions } from '../output.ts';
import { action, addListOptions } from '../run.ts';
import { askSecret } from '../secret-input.ts';
import {
  addPassphraseOption,
  passphraseOf,
  restoreImages,
  runBackupJob,
  type PassphraseFlag,
} from './backup-jobs.ts';
import { registerVolumeRestore } from './volume/restore.ts';

type Backup = ResponseOf<'listBackups'>['items'][number];
type Schedule = BodyOf<'putBackupSchedule'>;

interface ScheduleOptions {
  readonly every?: string;
  readonly at?: string;
  readonly timeZone?: string;
  readonly folder?: string;
  readonly s3?: string;
  readonly bucket?: string;
  readonly region?: string;
  readonly prefix?: string;
  readonly accessKey?: string;
  readonly secretKeyFile?: string;
  readonly pathStyle?: boolean;
  readonly s3Ca?: string;
  readonly keepLast?: string;
  readonly keepDaily?: string;
  readonly keepWeekly?: string;
  readonly keepMonthly?: string;
  readonly passphraseFile?: string;
  readonly volumes?: string | true;
  readonly images?: boolean;
}

/** What is kept when nobody says. The last few stay whatever day they are of: the newest may be of after a mishap. */
const KEEP = { last: 3, daily: 7, weekly: 4, monthly: 6 };

/** `swarm backup schedule|unschedule|run|ls|check|rm|restore-*`: scheduled backups. */
export function registerScheduledBackups(backup: Command): void {
  registerSchedule(backup);
  backup
    .command('unschedule')
    .description('make no more backups by schedule; those there are stay')
    .action(
      action(async ({ connection }) => {
        await connection.client.call('removeBackupSchedule', {});
        print('The cluster backs itself up no more.');
      }),
    );
  registerRun(backup);
  addListOptions(
    backup.command('ls').description('list backups of the schedule, and the last failure'),
    'names',
  ).action(
    action<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listBackups', {});
      const nowMs = Date.now();
      printList<Backup>(
        {
          items,
          header: ['NAME', 'MADE', 'SIZE', 'VOLUMES', 'UPLOADED', 'CHECKED', 'PLACE', 'STATE'],
          row: (item) => [
            item.name,
            ago(item.endedAtMs, nowMs),
            item.sizeBytes === undefined ? '' : formatBytes(item.sizeBytes),
            describeVolumes(item),
            describeUploaded(item),
            ago(item.checkedAtMs, nowMs),
            item.place,
            backupState(item),
          ],
          id: ({ name }) => name,
        },
        options,
      );
    }),
  );
  registerCheck(backup);
  registerRemove(backup);
  registerVolumeRestore(backup, 'restore-volume');
  registerRestoreImages(backup);
}

function registerRun(backup: Command): void {
  backup
    .command('run')
    .description('make a backup now, at the destination of the schedule')
    .option('-q, --quiet', 'no progress')
    .action(
      action<{ quiet?: boolean }>(async ({ connection: { client }, options }) => {
        const fallback = (): Promise<{ item: Backup }> => client.call('makeBackup', {});
        const item = required(await runBackupJob(client, { type: 'backup' }, { ...options, fallback }));
        const made = missingParts(item).length === 0 ? 'Made and checked' : 'Made the incomplete backup';
        print(`${made} ${item.name} in ${item.place} (${formatBytes(item.sizeBytes ?? 0)}).`);
        (item.volumes ?? []).forEach((each) => print(`  ${each.node}/${each.name}: ${describeSaved(each)}`));
        (item.images ?? []).forEach((each) => print(`  image ${each.name}: ${describeSaved(each)}`));
        if (item.history !== undefined) {
          print(`  history: ${describeHistory(item.history)}`);
        }
        warnIfIncomplete(item);
      }),
    );
}

function required(backup: Backup | undefined): Backup {
  if (backup === undefined) {
    throw new SwarmError('internal', 'the job completed without a backup; see "swarm backup ls"');
  }
  return backup;
}

function registerSchedule(backup: Command): void {
  backup
    .command('schedule')
    .description(
      'back the cluster up by itself, to a folder of the managers or to storage that speaks S3; shows the schedule when no flag is given',
    )
    .option('--every <duration>', 'time between backups, such as 6h')
    .option('--at <hh:mm>', 'once a day, at this time')
    .option('--time-zone <name>', 'of --at, such as Europe/Paris (default: that of this host)')
    .option('--folder <path>', "folder on every manager's host, or a network mount")
    .option('--s3 <url>', 'server that speaks S3, such as https://s3.eu-west-1.amazonaws.com')
    .option('--bucket <name>', 'bucket on it')
    .option('--region <name>', 'its region (default us-east-1)')
    .option('--prefix <text>', 'what all names in the bucket begin with, such as skep/')
    .option('--access-key <text>', 'id of the access key')
    .option('--secret-key-file <file>', 'where the secret key is; it is asked for without')
    .option(
      '--path-style',
      'the bucket is in the path and not in the host name; most self-hosted servers want it so',
    )
    .option('--s3-ca <file>', 'certificate of the authority that the server has its own from')
    .option('--keep-last <count>', 'keep the newest backups')
    .option('--keep-daily <count>', 'keep the newest of each of so many days')
    .option('--keep-weekly <count>', 'keep the newest of each of so many weeks')
    .option('--keep-monthly <count>', 'keep the newest of each of so many months')
    .option(
      '--volumes [names]',
      'volumes of all nodes as well, or those with these names, such as data,uploads',
    )
    .option('--images', 'include the images that services need and no registry holds')
    .option(
      '--passphrase-file <file>',
      'what backups are sealed with; without, the passphrase of the schedule there is, or it is asked for',
    )
    .action(
      action<ScheduleOptions>(async ({ connection: { client }, options }) => {
        const { schedule } = await client.call('getBackupSchedule', {});
        if (Object.keys(options).length === 0) {
          print(schedule === null ? 'No backups are scheduled.' : describeSchedule(schedule, Date.now()));
          return;
        }
        const plain = toSchedule(options);
        const secrets = await readSecrets(options, schedule !== null);
        const { place } = plain;
        const body: Schedule = {
          ...plain,
          ...(secrets.passphrase === undefined ? {} : { passphrase: secrets.passphrase }),
          place: place.type === 's3' ? { ...place, secretAccessKey: secrets.secretKey ?? '' } : place,
        };
        const { item } = await client.call('putBackupSchedule', { body });
        print(describeSchedule(item, Date.now()));
        note('The place was tried, and the first backup is being made: swarm backup ls');
      }),
    );
}

function registerCheck(backup: Command): void {
  const check = backup
    .command('check [name]')
    .description('verify that a backup can be restored, and list its contents (default: the newest)');
  addPassphraseOption(check)
    .option('--json', 'the result as JSON')
    .option('-q, --quiet', 'no progress')
    .action(
      action<PassphraseFlag & { json?: boolean; quiet?: boolean }>(
        async ({ connection: { client }, options, args }) => {
          const body = defined<BodyOf<'checkBackup'>>({ name: args[0], passphrase: passphraseOf(options) });
          const fallback = (): Promise<{ item: Backup }> => client.call('checkBackup', { body });
          const item = required(
            await runBackupJob(client, { type: 'check', ...body }, { ...options, fallback }),
          );
          if (options.json === true) {
            printJson(item);
            return;
          }
          print(`${item.name} can be restored. In it, at index ${String(item.rev)}:`);
          Object.entries(item.contents ?? {}).forEach(([kind, count]) =>
            print(`  ${kind}: ${String(count)}`),
          );
          (item.volumes ?? []).forEach((each) =>
            print(`  volume ${each.node}/${each.name}: ${describeSaved(each)}`),
          );
          (item.images ?? []).forEach((each) => print(`  image ${each.name}: ${describeSaved(each)}`));
          if (item.history !== undefined) {
            print(`  history: ${describeHistory(item.history)}`);
          }
          warnIfIncomplete(item);
        },
      ),
    );
}

function registerRemove(backup: Command): void {
  backup
    .command('rm <name...>')
    .description('delete backups')
    .option('-f, --force', 'also delete the newest good backup, or the newest copy of a volume')
    .action(
      action<{ force?: boolean }>(async ({ connection, options, args }) => {
        for (const name of args) {
          await connection.client.call('removeBackup', {
            params: { backup: name },
            query: { force: options.force },
          });
          print(name);
        }
      }),
    );
}

function registerRestoreImages(backup: Command): void {
  const command = backup
    .command('restore-images [name]')
    .description('load the images of a backup (default: the newest)')
    .option('--node <name>', 'node that loads them; other nodes get them from there (default: the leader)')
    .option('-q, --quiet', 'no progress');
  addPassphraseOption(command).action(
    action<PassphraseFlag & { node?: string; quiet?: boolean }>(({ connection, options, args }) =>
      restoreImages(
        connection.client,
        { name: args[0], node: options.node, passphrase: passphraseOf(options) },
        options,
      ),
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

/** What a backup should contain but does not. */
function missingParts({ volumes = [], images = [], history }: Backup): string[] {
  return [
    ...volumes.flatMap(({ node, name, error }) =>
      error === undefined ? [] : [name === '' ? `the volumes of ${node}` : `volume ${node}/${name}`],
    ),
    ...images.flatMap(({ name, error }) => (error === undefined ? [] : [`image ${name}`])),
    ...(history?.error === undefined ? [] : ['the history']),
  ];
}

function warnIfIncomplete(backup: Backup): void {
  const missing = missingParts(backup);
  noteWarnings(missing.length === 0 ? [] : [`the backup is incomplete: it lacks ${missing.join(', ')}`]);
}

function backupState(backup: Backup): string {
  const missing = missingParts(backup);
  const more = missing.length > 2 ? ` and ${String(missing.length - 2)} more` : '';
  const state = missing.length === 0 ? 'good' : `incomplete: lacks ${missing.slice(0, 2).join(', ')}${more}`;
  return backup.error ?? (backup.isKeptForVolumes === true ? 'kept for volumes' : state);
}

/** What a backup has of the history, or why it has none. */
export function describeHistory({ records, sinceMs, isCut, error }: NonNullable<Backup['history']>): string {
  if (error !== undefined) {
    return `not saved: ${error}`;
  }
  const since = sinceMs === undefined ? '' : `, since ${new Date(sinceMs).toISOString()}`;
  return `${String(records)} records${since}${isCut === true ? '; older ones were left out' : ''}`;
}

type PlainSchedule = Pick<Schedule, 'timing' | 'keep' | 'volumes' | 'images'> & {
  readonly place: Schedule['place'];
};

/** What the flags say, without secrets. @throws SwarmError `invalid_argument` that names the flag. */
export function toSchedule(options: ScheduleOptions): PlainSchedule {
  const { volumes } = options;
  return defined<PlainSchedule>({
    place: toPlace(options),
    timing: toTiming(options),
    keep: toKeep(options),
    volumes: volumes === true ? 'all' : volumes?.split(',').filter((name) => name !== ''),
    images: options.images === true ? true : undefined,
  });
}

function toTiming({ every, at, timeZone }: ScheduleOptions): Schedule['timing'] {
  if ((every === undefined) === (at === undefined)) {
    throw new SwarmError('invalid_argument', 'say when: either --every 6h or --at 03:30');
  }
  if (at !== undefined) {
    const zone = timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
    return { type: 'daily', at, timeZone: zone };
  }
  const duration = parseDurationMs(every ?? '');
  if (!duration.ok) {
    throw duration.error;
  }
  return { type: 'interval', everyMs: Math.round(duration.value) };
}

function toPlace(options: ScheduleOptions): Schedule['place'] {
  const { folder, s3, bucket, region = 'us-east-1', prefix, accessKey, pathStyle, s3Ca } = options;
  if ((folder === undefined) === (s3 === undefined)) {
    throw new SwarmError(
      'invalid_argument',
      'say where to: either --folder /mnt/backups or --s3 https://...',
    );
  }
  if (folder !== undefined) {
    return { type: 'folder', path: folder };
  }
  if (bucket === undefined || accessKey === undefined) {
    throw new SwarmError('invalid_argument', '--s3 needs --bucket and --access-key as well');
  }
  const caPem = s3Ca === undefined ? undefined : read('--s3-ca', s3Ca);
  return {
    type: 's3',
    endpoint: (s3 ?? '').replace(/\/+$/, ''),
    region,
    bucket,
    accessKeyId: accessKey,
    secretAccessKey: '',
    ...(prefix === undefined ? {} : { prefix }),
    ...(pathStyle === true ? { isPathStyle: true } : {}),
    ...(caPem === undefined ? {} : { caPem }),
  };
}

function toKeep({ keepLast, keepDaily, keepWeekly, keepMonthly }: ScheduleOptions): Schedule['keep'] {
  const given = Object.entries({
    last: keepLast,
    daily: keepDaily,
    weekly: keepWeekly,
    monthly: keepMonthly,
  }).flatMap(([rule, count]) => (count === undefined ? [] : [[rule, Number(count)] as const]));
  return given.length === 0 ? KEEP : (Object.fromEntries(given) as Schedule['keep']);
}

async function readSecrets(
  { s3, passphraseFile, secretKeyFile }: ScheduleOptions,
  hasPassphrase: boolean,
): Promise<{ readonly passphrase: string | undefined; readonly secretKey: string | undefined }> {
  const asksPassphrase = passphraseFile === undefined && !hasPassphrase;
  const asksKey = s3 !== undefined && secretKeyFile === undefined;
  if (asksPassphrase && asksKey && !process.stdin.isTTY) {
    throw new SwarmError(
      'invalid_argument',
      'only one secret can come from standard input: give --passphrase-file or --secret-key-file',
    );
  }
  const secretKey = asksKey
    ? await askSecret('Secret key: ')
    : secretKeyFile && readLine('--secret-key-file', secretKeyFile);
  const passphrase = asksPassphrase
    ? await askSecret('Passphrase for the backups: ')
    : passphraseFile && readLine('--passphrase-file', passphraseFile);
  return { secretKey, passphrase };
}

/** A schedule in sentences. */
export function describeSchedule(
  { place, timing, keep, volumes, images, nextAtMs }: BackupScheduleView,
  nowMs: number,
): string {
  const where =
    place.type === 'folder'
      ? `the folder ${place.path} of the manager that leads`
      : `s3://${place.bucket}/${place.prefix ?? ''} at ${place.endpoint}`;
  const when =
    timing.type === 'daily'
      ? `daily at ${timing.at} (${timing.timeZone})`
      : `every ${formatDurationMs(timing.everyMs)}`;
  const rules = Object.entries(keep).map(([rule, count]) => `${String(count)} ${rule}`);
  return [
    `Backups go to ${where}, ${when}.`,
    ...(volumes === undefined
      ? []
      : [`With volumes: ${volumes === 'all' ? 'those of all nodes' : volumes.join(', ')}.`]),
    ...(images === true ? ['With images: those that no registry holds.'] : []),
    `Kept: ${rules.join(', ')}.`,
    `Next: ${new Date(nextAtMs).toISOString()}, in ${formatDurationMs(Math.max(0, nextAtMs - nowMs))}.`,
  ].join('\n');
}

function readLine(flag: string, path: string): string {
  return read(flag, path).replace(/\r?\n$/, '');
}

function read(flag: string, path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new SwarmError('invalid_argument', `${flag}: ${errorMessage(error)}`);
  }
}
