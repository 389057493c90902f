import { resolve } from 'node:path';

import { isCancel, select } from '@clack/prompts';

import type { DestinationReader, StoredCluster } from '@skep/controlplane/offline';
import { SwarmError } from '@skep/kernel';
import { BackupDestinationSpec } from '@skep/model';

import { isInteractive } from '../../terminal/prompts.ts';
import {
  addDestinationOptions,
  readSecrets,
  toDestination,
  type DestinationFlags,
} from '../cluster/destination-flags.ts';
import type { Command } from '../command.ts';
import type { PassphraseFlag } from '../volume/backup-jobs.ts';

export interface SourceFlags extends DestinationFlags, PassphraseFlag {
  readonly cluster?: string;
}

const FLAG_OF_FIELD: Readonly<Record<string, string>> = {
  path: 'directory',
  endpoint: 's3',
  accessKeyId: 'access-key',
  secretAccessKey: 'secret-key-file',
  caPem: 's3-ca',
};

export function addSourceOptions(command: Command): Command {
  return addDestinationOptions(command, 'directory that contains the backups').option(
    '--cluster <text>',
    'cluster ID, if several clusters share the destination',
  );
}

/** Reads the secrets and lists the destination. @throws SwarmError `invalid_argument` that names the flag. */
export async function openDestination(
  flags: SourceFlags,
  { needsPassphrase }: { readonly needsPassphrase: boolean },
): Promise<{
  readonly reader: DestinationReader;
  readonly destination: BackupDestinationSpec;
  readonly passphrase: string;
}> {
  const plain = toDestination(flags);
  const { secretKey, passphrase = '' } = await readSecrets(flags, !needsPassphrase);
  const { data: destination, error } = BackupDestinationSpec.safeParse(
    plain.type === 's3' ? { ...plain, secretAccessKey: secretKey } : { ...plain, path: resolve(plain.path) },
  );
  if (error !== undefined) {
    const messages = error.issues.map(
      ({ path, code, message }) =>
        `--${FLAG_OF_FIELD[path.join()] ?? path.join()}: ${code === 'too_small' ? 'the value is empty' : message}`,
    );
    throw new SwarmError('invalid_argument', messages.join('; '));
  }
  // Loaded on demand, because startup time counts for every command.
  const offline = await import('@skep/controlplane/offline');
  return { reader: await offline.DestinationReader.open(destination, passphrase), destination, passphrase };
}

/** Returns the only cluster that matches, or prompts for one. @throws SwarmError `not_found`, `invalid_argument`. */
export async function chooseCluster(
  reader: DestinationReader,
  filter: Parameters<DestinationReader['clusters']>[0],
): Promise<StoredCluster> {
  const clusters = reader.clusters(filter);
  if (clusters.length === 1) {
    return clusters[0];
  }
  const options = clusters.map((value) => ({
    value,
    label: `${value.id} (newest backup: ${value.names[0] ?? ''})`,
  }));
  const message = `${reader.title} has backups of several clusters`;
  if (!isInteractive()) {
    const lines = options.map(({ label }) => `\n  --cluster ${label}`);
    throw new SwarmError('invalid_argument', `${message}; choose one:${lines.join('')}`);
  }
  const choice = await select({ message: `${message}. Choose one:`, options, output: process.stderr });
  if (isCancel(choice)) {
    throw new SwarmError('cancelled', 'cancelled at the prompt');
  }
  return choice;
}
