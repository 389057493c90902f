import type { BackupScheduleView, BodyOf, Client, ResponseOf } from '@skep/contract';
import { SwarmError, defined, formatDurationMs, parseDurationMs, unwrap } from '@skep/kernel';
import { formatBackupDestination } from '@skep/model';
import { DEFAULT_BACKUP_RETENTION } from '@skep/model/defaults';

import { ago, note, noteWarnings, print } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import {
  addDestinationOptions,
  readSecrets,
  toDestination,
  type DestinationFlags,
} from './destination-flags.ts';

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
  readonly volumes?: string | boolean;
  readonly allowLocal?: boolean;
  readonly images?: boolean;
  readonly drillInterval?: string;
  readonly stack?: string;
  readonly secondary?: boolean;
}

const TIMING_FLAGS = ['interval', 'at', 'timeZone', 'keepLast', 'keepDaily', 'keepWeekly', 'keepMonthly'];
const CLUSTER_FLAGS = ['passphraseFile', 'volumes', 'images', 'drillInterval', 'allowLocal'];

export function registerSchedule(backup: Command): void {
  const command = backup
    .command('schedule')
    .description(
      'schedule backups to a directory or to S3-compatible storage; without options, show the schedule',
    )
    .examples(
      'swarm backup schedule',
      'swarm backup schedule --at 03:30 --directory /mnt/backups',
      'swarm backup schedule --interval 6h --s3 https://s3.eu-west-1.amazonaws.com --region eu-west-1 --bucket skep --access-key AKIA...',
      'swarm backup schedule --stack shop --interval 1h --keep-last 24',
      'swarm backup schedule --secondary --directory /mnt/offsite',
    )
    .option('--interval <duration>', 'time between backups, such as 6h')
    .option('--at <hh:mm>', 'back up daily at this time')
    .option('--time-zone <name>', 'time zone for --at, such as Europe/Paris (default: the local time zone)');
  addDestinationOptions(
    command,
    'destination directory, which all managers must share, such as a network mount',
  )
    .option('--allow-local', "accept a directory on a manager's own disk, which you copy elsewhere yourself")
    .option(
      '--keep-last <count>',
      `number of most recent backups to keep (default: ${String(DEFAULT_BACKUP_RETENTION.last)}, if no --keep option is set)`,
    )
    .option(
      '--keep-daily <count>',
      `number of daily backups to keep (default: ${String(DEFAULT_BACKUP_RETENTION.daily)}, if no --keep option is set)`,
    )
    .option(
      '--keep-weekly <count>',
      `number of weekly backups to keep (default: ${String(DEFAULT_BACKUP_RETENTION.weekly)}, if no --keep option is set)`,
    )
    .option(
      '--keep-monthly <count>',
      `number of monthly backups to keep (default: ${String(DEFAULT_BACKUP_RETENTION.monthly)}, if no --keep option is set)`,
    )
    .option(
      '--volumes [names]',
      'include only these volumes and data directories, such as data,/srv/uploads (default: all)',
    )
    .option('--no-volumes', 'include no volumes or data directories')
    .option('--images', 'include service images that are not in a registry (default)')
    .option('--no-images', 'include no images')
    .option(
      '--passphrase-file <file>',
      'read the encryption passphrase from a file (default: keep the current passphrase, or prompt)',
    )
    .option(
      '--drill-interval <duration>',
      'time between test restores, such as 7d; 0 disables them (default: unchanged)',
    )
    .option('--stack <name>', 'set the timing and retention of one stack')
    .option('--secondary', 'set a secondary destination, which receives a copy of each backup')
    .handle<ScheduleOptions>(async ({ connection: { client }, options }) => {
      const { schedule } = await client.call('getBackupSchedule', {});
      if (Object.keys(options).length === 0) {
        print(schedule === null ? 'No backups are scheduled.' : describeSchedule(schedule, Date.now()));
        return;
      }
      const { item, warnings = [] } = await putSchedule(client, options, schedule !== null);
      print(describeSchedule(item, Date.now()));
      noteWarnings(warnings);
      note(
        `${options.stack === undefined ? 'The destination is writable and the' : 'The'} first backup has started. Check it with: swarm backup ls`,
      );
    });
}

async function putSchedule(
  client: Client,
  options: ScheduleOptions,
  hasPassphrase: boolean,
): Promise<ResponseOf<'putBackupSchedule'>> {
  const { stack } = options;
  if (stack !== undefined) {
    rejectFlags(
      options,
      '--stack, which sets only the timing and retention',
      (key) => !['stack', ...TIMING_FLAGS].includes(key),
    );
    return client.call('putStackBackupSchedule', {
      params: { stack },
      body: { frequency: toFrequency(options), retention: toRetention(options) },
    });
  }
  if (options.secondary === true) {
    rejectFlags(options, '--secondary, which sets only a destination', (key) =>
      [...TIMING_FLAGS, ...CLUSTER_FLAGS].includes(key),
    );
    const destination = withSecretKey(toDestination(options), (await readSecrets(options, true)).secretKey);
    return client.call('putSecondaryBackupDestination', { body: { destination } });
  }
  const plain = toSchedule(options);
  const { passphrase, secretKey } = await readSecrets(options, hasPassphrase);
  return client.call('putBackupSchedule', {
    body: defined<Schedule>({
      ...plain,
      passphrase,
      destination: withSecretKey(plain.destination, secretKey),
    }),
  });
}

function withSecretKey(destination: Schedule['destination'], secretAccessKey = ''): Schedule['destination'] {
  return destination.type === 's3' ? { ...destination, secretAccessKey } : destination;
}

function rejectFlags(options: ScheduleOptions, other: string, isRejected: (key: string) => boolean): void {
  const flag = Object.keys(options).find(isRejected)?.replace(/[A-Z]/g, '-$&').toLowerCase();
  if (flag !== undefined) {
    throw new SwarmError('invalid_argument', `--${flag} cannot be used with ${other}`);
  }
}

export function registerUnschedule(backup: Command): void {
  backup
    .command('unschedule')
    .description('remove the backup schedule and keep the existing backups')
    .examples('swarm backup unschedule', 'swarm backup unschedule --stack shop')
    .option('--stack <name>', 'remove only the schedule of this stack')
    .option('--secondary', 'remove only the secondary destination')
    .handle<ScheduleOptions>(async ({ connection: { client }, options }) => {
      const { stack, secondary } = options;
      if (stack !== undefined) {
        rejectFlags(options, '--stack', (key) => key === 'secondary');
        await client.call('removeStackBackupSchedule', { params: { stack } });
        print(`Backup schedule of stack ${stack} removed.`);
      } else if (secondary === true) {
        await client.call('removeSecondaryBackupDestination', {});
        print('Secondary destination removed.');
      } else {
        await client.call('removeBackupSchedule', {});
        print('Backup schedule removed.');
      }
    });
}

type PlainSchedule = Omit<Schedule, 'passphrase'>;

/** Converts flags to a schedule, without secrets. @throws SwarmError `invalid_argument` that names the flag. */
export function toSchedule(options: ScheduleOptions): PlainSchedule {
  const { volumes, drillInterval } = options;
  const drillMs =
    drillInterval === undefined ? undefined : Math.round(unwrap(parseDurationMs(drillInterval)));
  const destination = toDestination(options);
  if (destination.type === 's3') {
    rejectFlags(options, '--s3', (key) => key === 'allowLocal');
  }
  return defined<PlainSchedule>({
    destination:
      destination.type === 'folder'
        ? defined({ ...destination, allowLocal: options.allowLocal })
        : destination,
    frequency: toFrequency(options),
    retention: toRetention(options),
    volumes:
      typeof volumes === 'boolean'
        ? volumes
          ? 'all'
          : 'none'
        : volumes?.split(',').filter((name) => name !== ''),
    drillIntervalMs: drillMs === 0 ? null : drillMs,
    images: options.images,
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
  return rules.length === 0 ? DEFAULT_BACKUP_RETENTION : (Object.fromEntries(rules) as Schedule['retention']);
}

const describeDestination = (destination: BackupScheduleView['destination']): string =>
  destination.type === 'folder'
    ? `${destination.path} on the leader`
    : `${formatBackupDestination(destination)} at ${destination.endpoint}`;

export function describeSchedule(schedule: BackupScheduleView, nowMs: number): string {
  const { destination, secondaryDestination, volumes, images, drillIntervalMs, stacks = [] } = schedule;
  return [
    `Destination: ${describeDestination(destination)}`,
    ...(secondaryDestination === undefined
      ? []
      : [`Secondary:   ${describeDestination(secondaryDestination)}`]),
    ...describeTiming(schedule, nowMs, [
      `Volumes:     ${[volumes ?? 'none'].flat().join(', ')}`,
      `Images:      ${images === true ? 'those that are not in a registry' : 'none'}`,
      ...(drillIntervalMs === undefined ? [] : [`Drills:      every ${formatDurationMs(drillIntervalMs)}`]),
    ]),
    ...stacks.flatMap((each) => ['', `Stack:       ${each.stack}`, ...describeTiming(each, nowMs)]),
  ].join('\n');
}

function describeTiming(
  {
    frequency,
    retention,
    nextAtMs,
    lastDrill,
  }: Omit<NonNullable<BackupScheduleView['stacks']>[number], 'stack'>,
  nowMs: number,
  contents: readonly string[] = [],
): string[] {
  const when =
    frequency.type === 'daily'
      ? `daily at ${frequency.at} (${frequency.timeZone})`
      : `every ${formatDurationMs(frequency.intervalMs)}`;
  const rules = Object.entries(retention).map(([rule, count]) => `${String(count)} ${rule}`);
  const next =
    nextAtMs === undefined
      ? 'none, because the stack does not exist'
      : `${new Date(nextAtMs).toISOString()} (in ${formatDurationMs(Math.max(0, nextAtMs - nowMs))})`;
  return [
    `Schedule:    ${when}`,
    ...contents,
    `Retention:   ${rules.join(', ')}`,
    `Next backup: ${next}`,
    ...(lastDrill === undefined ? [] : [`Last drill:  ${lastDrill.outcome}, ${ago(lastDrill.atMs, nowMs)}`]),
  ];
}
