import { Readable } from 'node:stream';

import { SwarmError, defined } from '@skep/kernel';
import { formatBackupDestination, type BackupDestinationSpec } from '@skep/model';

import { note, noteWarnings, print } from '../../terminal/output.ts';
import { promptSecret } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';
import { readBytes } from '../read-bytes.ts';
import { readPassphraseFile } from '../volume/backup-jobs.ts';
import { addSourceOptions, chooseCluster, openDestination, type SourceFlags } from './open-destination.ts';

interface RestoreOptions extends SourceFlags {
  readonly advertiseAddr: string;
  readonly listenAddr?: string;
  readonly dataPathAddr?: string;
}

interface StateFile {
  readonly file: Uint8Array;
  readonly passphrase: string;
  readonly destination?: BackupDestinationSpec;
}

/** Registers `swarm restore`. */
export function registerRestore(program: Command): void {
  const command = program
    .command('restore [backup]')
    .description('restore a cluster from a file or a backup destination, with this host as its only manager')
    .examples(
      'swarm restore --advertise-addr 10.0.0.1 --s3 https://s3.example.com --bucket skep --access-key AKIA...',
      'swarm restore --advertise-addr 10.0.0.1 --directory /mnt/backups skep-2hq5xk0v4m1n-20261129T033000Z.backup',
      'swarm restore --advertise-addr 10.0.0.1 --passphrase-file passphrase.txt cluster.backup',
    )
    .option('--passphrase-file <file>', 'read the passphrase from a file (default: prompt, or read stdin)')
    .requiredOption('--advertise-addr <ip>', 'address to advertise to other nodes')
    .option('--listen-addr <ip:port>', 'listen address for cluster traffic (default: 0.0.0.0:2377)')
    .option('--data-path-addr <ip>', 'address for overlay traffic (default: the advertised address)');
  addSourceOptions(command).handle<RestoreOptions>(async ({ connection, options, args }) => {
    const { advertiseAddr, listenAddr, dataPathAddr, ...flags } = options;
    const hasDestination = Object.keys(flags).some((flag) => flag !== 'passphraseFile');
    const { file, passphrase, destination } = await (hasDestination ? download : readLocal)(args[0], flags);
    const query = new URLSearchParams(
      defined<Partial<Record<'advertiseAddr' | 'listenAddr' | 'dataPathAddr', string>>>({
        advertiseAddr,
        listenAddr,
        dataPathAddr,
      }),
    );
    const base64 = (text: string): string => Buffer.from(text).toString('base64');
    await connection.localFile(
      `/local/v1/restore?${query.toString()}`,
      Readable.from([file], { objectMode: false }),
      {
        'x-skep-passphrase': base64(passphrase),
        ...(destination && { 'x-skep-destination': base64(JSON.stringify(destination)) }),
      },
    );
    printNextSteps();
    if (destination !== undefined) {
      print(
        `  - "swarm recover" and future backups use ${formatBackupDestination(destination)}. Review this with: swarm backup schedule`,
      );
    }
  });
}

async function readLocal(path: string | undefined, flags: SourceFlags): Promise<StateFile> {
  if (path === undefined) {
    throw new SwarmError(
      'invalid_argument',
      'specify a backup file, or a destination with --directory or --s3',
    );
  }
  return {
    file: readBytes(path),
    passphrase: readPassphraseFile(flags) ?? (await promptSecret('Passphrase: ')),
  };
}

async function download(backup: string | undefined, flags: SourceFlags): Promise<StateFile> {
  const { reader, destination, passphrase } = await openDestination(flags, { needsPassphrase: true });
  const cluster = await chooseCluster(reader, { id: flags.cluster, backup });
  const { name, file, warnings } = await cluster.readState(backup);
  noteWarnings(warnings);
  note(`Restoring ${name} from ${reader.title}.`);
  return { file, passphrase, destination };
}

function printNextSteps(): void {
  print('Cluster restored. This host is its only manager. Next steps:');
  print('  - Existing nodes reconnect automatically if this host has the address of a previous manager.');
  print('    Otherwise, run "swarm leave --force" on each node and join it again (swarm join-token worker).');
  print('  - Add two managers for fault tolerance: swarm join-token manager');
  print('  - Services with data wait for their volumes, and scheduled backups are suspended until then.');
  print('    When the nodes have joined, restore the volumes and images of lost nodes: swarm recover');
  print('    (--dry-run shows the plan; --finish ends the recovery without the remaining volumes)');
}
