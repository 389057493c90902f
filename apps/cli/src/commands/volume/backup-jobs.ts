import type { BackupJobView, BodyOf, Client, ResponseOf } from '@skep/contract';
import { ERROR_MAPPINGS, SwarmError, isSwarmError, type ErrorCode } from '@skep/kernel';

import { noteWarnings, print } from '../../terminal/output.ts';
import { ByteProgress } from '../../wait/byte-progress.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import { pollUntilDone } from '../../wait/poll.ts';
import type { Command } from '../command.ts';
import { readSecretFile } from '../read-bytes.ts';

type Backup = ResponseOf<'listBackups'>['items'][number];
type JobRequest = BodyOf<'startBackupJob'>;
type Quiet = Pick<WaitFlags, 'quiet'>;

interface JobOptions extends Quiet {
  /** Receives the backup of a job that has failed. */
  readonly onFailure?: (backup: Backup) => void;
}

const TITLES: Readonly<Record<JobRequest['type'], string>> = {
  backup: 'backup',
  check: 'backup check',
  drill: 'drill',
  'restore-images': 'image restore',
};

export interface PassphraseFlag {
  readonly passphraseFile?: string;
}

export function addPassphraseOption(command: Command): Command {
  return command.option(
    '--passphrase-file <file>',
    'read the backup passphrase from a file (default: the passphrase of the schedule)',
  );
}

export function readPassphraseFile({ passphraseFile }: PassphraseFlag): string | undefined {
  return passphraseFile === undefined ? undefined : readSecretFile('--passphrase-file', passphraseFile);
}

/**
 * Starts a job and waits for it without a time limit.
 * @throws SwarmError with the error of the job; `unavailable` when a change of leader ended it.
 */
export async function runBackupJob(
  client: Client,
  body: JobRequest,
  { quiet, onFailure }: JobOptions,
): Promise<Backup | undefined> {
  const { item: started } = await client.call('startBackupJob', { body });
  const { state, error, backup, warnings = [] } = await waitForJob(client, started, quiet === true);
  noteWarnings(warnings);
  if (state === 'failed') {
    if (backup !== undefined) {
      onFailure?.(backup);
    }
    const code = Object.hasOwn(ERROR_MAPPINGS, error?.code ?? '') ? (error?.code as ErrorCode) : 'internal';
    throw new SwarmError(code, error?.message ?? `the ${TITLES[body.type]} failed`);
  }
  return backup;
}

async function waitForJob(
  client: Client,
  { id, type }: BackupJobView,
  isQuiet: boolean,
): Promise<BackupJobView> {
  const progress = new ByteProgress(!isQuiet);
  const title = TITLES[type];
  try {
    return await pollUntilDone({
      detachHint: `The ${title} continues on the leader; see "swarm backup ls" and "swarm events".`,
      onOutage: (error) => progress.showOutage(error),
      check: async (signal) => {
        const { item } = await client.call('getBackupJob', { params: { job: id }, signal });
        if (item.state === 'completed' || item.state === 'failed') {
          return item;
        }
        progress.show({ title: `${title}: ${item.current ?? item.state}`, bytes: item.bytes });
        return undefined;
      },
    });
  } catch (error) {
    throw isSwarmError(error, 'not_found')
      ? new SwarmError('unavailable', `a leader change interrupted the ${title}; run the command again`)
      : error;
  } finally {
    progress.line.clear();
  }
}

/** Loads the images of a backup on a node, and lists them. */
export async function restoreImages(
  client: Client,
  choice: Omit<Extract<JobRequest, { type: 'restore-images' }>, 'type'>,
  { quiet = false }: Quiet,
): Promise<void> {
  const backup = await runBackupJob(client, { type: 'restore-images', ...choice }, { quiet });
  const images = backup?.images ?? [];
  const name = backup?.name ?? 'the backup';
  print(images.length === 0 ? `No images found in ${name}.` : `Restored the images of ${name}:`);
  for (const image of images) {
    print(`  ${image.name}${image.error === undefined ? '' : `: not in the backup: ${image.error}`}`);
  }
}
