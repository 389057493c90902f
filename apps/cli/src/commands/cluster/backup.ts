import type { BodyOf, Client, ResponseOf } from '@skep/contract';
import { SwarmError, defined, formatBytes, formatDurationMs } from '@skep/kernel';
import { failedBackupParts } from '@skep/model/backup-parts';

import { ago, noteWarnings, print, printJson, printList, type ListOptions } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import {
  addPassphraseOption,
  readPassphraseFile,
  restoreImages,
  runBackupJob,
  type PassphraseFlag,
} from '../volume/backup-jobs.ts';
import { registerVolumeRestore } from '../volume/restore.ts';
import { registerSchedule, registerUnschedule } from './backup-schedule.ts';

type Backup = ResponseOf<'listBackups'>['items'][number];
/** Registers `swarm backup schedule|unschedule|run|ls|check|drill|rm|restore-*`. */
export function registerScheduledBackups(backup: Command): void {
  registerSchedule(backup);
  registerUnschedule(backup);
  registerRun(backup);
  backup
    .command('ls')
    .description('list backups and the last failure')
    .examples('swarm backup ls', 'swarm backup ls --stack shop')
    .option('--stack <name>', 'list only the backups with data of this stack')
    .listOptions('names')
    .handle<ListOptions & { stack?: string }>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listBackups', { query: { stack: options.stack } });
      const nowMs = Date.now();
      printList<Backup>(
        {
          items:
            options.quiet === true ? [...new Map(items.map((item) => [item.name, item])).values()] : items,
          header: [
            'NAME',
            'CREATED',
            'SIZE',
            'VOLUMES',
            'UPLOADED',
            'CHECKED',
            'DESTINATION',
            'NOTES',
            'STATE',
          ],
          row: (item) => [
            item.name,
            ago(item.endedAtMs, nowMs),
            item.sizeBytes === undefined ? '' : formatBytes(item.sizeBytes),
            describeVolumes(item),
            describeUploaded(item),
            ago(item.checkedAtMs, nowMs),
            item.destination,
            describeNotes(item, nowMs),
            backupState(item),
          ],
          id: ({ name }) => name,
        },
        options,
      );
    });
  registerCheck(backup);
  registerDrill(backup);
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
    .examples('swarm backup run', 'swarm backup run --volume data --volume /srv/uploads')
    .option(
      '--volume <name>',
      'save only this volume or data directory, and the others of its tasks (repeatable)',
      collect,
    )
    .option('-q, --quiet', 'suppress progress output')
    .handle<{ quiet?: boolean; volume?: string[] }>(async ({ connection: { client }, options }) => {
      const { volume: volumes = [] } = options;
      await createBackup(client, volumes.length === 0 ? {} : { volumes }, options);
    });
}

/** Runs a backup job, prints its backup, and returns it. @throws SwarmError, also if the backup is incomplete. */
export async function createBackup(
  client: Client,
  scope: { readonly stack?: string; readonly volumes?: string[] },
  options: Parameters<typeof runBackupJob>[2],
): Promise<Backup> {
  const item = requireBackup(
    await runBackupJob(client, { type: 'backup', ...scope }, { ...options, onFailure: printCreatedBackup }),
  );
  printCreatedBackup(item);
  return item;
}

function printCreatedBackup(item: Backup): void {
  const outcome =
    missingParts(item).length === 0 ? 'Created and verified backup' : 'Created incomplete backup';
  print(`${outcome} ${item.name} in ${item.destination} (${formatBytes(item.sizeBytes ?? 0)}).`);
  printContents(item, '');
}

function requireBackup(backup: Backup | undefined): Backup {
  if (backup === undefined) {
    throw new SwarmError('internal', 'the job completed without a backup; see "swarm backup ls"');
  }
  return backup;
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
        const item = requireBackup(await runBackupJob(client, { type: 'check', ...body }, options));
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

function registerDrill(backup: Command): void {
  const drill = backup
    .command('drill [name]')
    .description('restore a backup into scratch volumes and run its check commands (default: the newest)')
    .examples('swarm backup drill');
  addPassphraseOption(drill)
    .option('--json', 'print the result as JSON')
    .option('-q, --quiet', 'suppress progress output')
    .handle<PassphraseFlag & { json?: boolean; quiet?: boolean }>(
      async ({ connection: { client }, options, args }) => {
        const item = requireBackup(
          await runBackupJob(
            client,
            { type: 'drill', name: args[0], passphrase: readPassphraseFile(options) },
            options,
          ),
        );
        if (options.json === true) {
          printJson(item);
          return;
        }
        print(`${item.name} passed the drill:`);
        for (const { node, name, isChecked } of item.drill?.volumes ?? []) {
          print(
            `  ${node}/${name}: ${isChecked === true ? 'restored and checked' : 'restored, no check command'}`,
          );
        }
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

const missingParts = (backup: Backup): string[] => failedBackupParts(backup).map(({ part }) => part);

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

function describeNotes(
  { stack, onlyVolumes, isManual, drill, hasOtherPassphrase, keptForShrunk }: Backup,
  nowMs: number,
): string {
  return [
    isManual === true && 'manual',
    stack !== undefined && `stack ${stack}`,
    onlyVolumes !== undefined && 'selected volumes',
    drill !== undefined && `drill ${drill.outcome} ${ago(drill.atMs, nowMs)}`,
    hasOtherPassphrase === true && 'needs an earlier passphrase',
    keptForShrunk !== undefined && `kept because ${keptForShrunk.join(' and ')} shrank`,
  ]
    .filter((text) => text !== false)
    .join(', ');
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
