import { SwarmError } from '@skep/kernel';
import type { BackupDestinationSpec } from '@skep/model';

import { promptSecret } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';
import { readFlagFile, readSecretFile } from '../read-bytes.ts';
import type { PassphraseFlag } from '../volume/backup-jobs.ts';

/** The flags that name a backup destination. */
export interface DestinationFlags {
  readonly directory?: string;
  readonly s3?: string;
  readonly bucket?: string;
  readonly region?: string;
  readonly prefix?: string;
  readonly accessKey?: string;
  readonly secretKeyFile?: string;
  readonly pathStyle?: boolean;
  readonly s3Ca?: string;
}

export function addDestinationOptions(command: Command, directoryHelp: string): Command {
  return command
    .option('--directory <path>', directoryHelp)
    .option('--s3 <url>', 'S3 endpoint, such as https://s3.eu-west-1.amazonaws.com')
    .option('--bucket <name>', 'S3 bucket')
    .option('--region <name>', 'S3 region (default: us-east-1)')
    .option('--prefix <text>', 'S3 key prefix, such as skep/')
    .option('--access-key <text>', 'S3 access key ID')
    .option('--secret-key-file <file>', 'read the S3 secret key from a file (default: prompt)')
    .option('--path-style', 'use path-style addressing, which most self-hosted S3 servers require')
    .option('--s3-ca <file>', 'CA certificate of the S3 server');
}

/** Converts flags to a destination, without its secret key. @throws SwarmError `invalid_argument` that names the flag. */
export function toDestination(options: DestinationFlags): BackupDestinationSpec {
  const { directory, s3, bucket, region = 'us-east-1', prefix, accessKey, pathStyle, s3Ca } = options;
  if ((directory === undefined) === (s3 === undefined)) {
    throw new SwarmError(
      'invalid_argument',
      'specify exactly one destination: --directory /mnt/backups or --s3 https://...',
    );
  }
  if (directory !== undefined) {
    return { type: 'folder', path: directory };
  }
  if (bucket === undefined || accessKey === undefined) {
    throw new SwarmError('invalid_argument', '--s3 requires --bucket and --access-key');
  }
  const caPem = s3Ca === undefined ? undefined : readFlagFile('--s3-ca', s3Ca);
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

/** Reads the secrets from their files, or prompts for them. With `hasPassphrase`, the passphrase is optional. */
export async function readSecrets(
  { s3, passphraseFile, secretKeyFile }: DestinationFlags & PassphraseFlag,
  hasPassphrase: boolean,
): Promise<{ readonly passphrase: string | undefined; readonly secretKey: string | undefined }> {
  const needsPassphrase = passphraseFile === undefined && !hasPassphrase;
  const needsKey = s3 !== undefined && secretKeyFile === undefined;
  if (needsPassphrase && needsKey && !process.stdin.isTTY) {
    throw new SwarmError(
      'invalid_argument',
      'only one secret can be read from stdin; use --passphrase-file or --secret-key-file',
    );
  }
  const secretKey = needsKey
    ? await promptSecret('Secret key: ')
    : secretKeyFile && readSecretFile('--secret-key-file', secretKeyFile);
  const passphrase = needsPassphrase
    ? await promptSecret('Backup passphrase: ')
    : passphraseFile && readSecretFile('--passphrase-file', passphraseFile);
  return { secretKey, passphrase };
}
