import { createHash } from 'node:crypto';
import { createReadStream, writeFileSync } from 'node:fs';

import { SwarmError, errorMessage } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { print } from '../../terminal/output.ts';
import { promptSecret } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';
import { readPassphraseFile, type PassphraseFlag } from '../volume/backup-jobs.ts';
import { describeHistory, registerScheduledBackups } from './backup.ts';

interface RestoreOptions extends PassphraseFlag {
  readonly advertiseAddr: string;
  readonly listenAddr?: string;
  readonly dataPathAddr?: string;
}

/** Registers `swarm unlock`, `unlock-key`, `backup` and `restore`. */
export function registerRecovery(program: Command): void {
  registerLock(program);
  registerBackup(program);
}

function registerLock(program: Command): void {
  program
    .command('unlock-key')
    .description('show or rotate the unlock key')
    .examples('swarm unlock-key', 'swarm unlock-key --rotate')
    .option('-q, --quiet', 'print only the key')
    .option('--rotate', 'generate a new key; managers that are down still require the old key')
    .handle<{ quiet?: boolean; rotate?: boolean }>(async ({ connection, options }) => {
      if (options.rotate === true) {
        await connection.client.call('rotateUnlockKey', {});
        if (options.quiet !== true) {
          print('Unlock key rotated. Keep the old key until every manager has been online once.\n');
        }
      }
      await printUnlockKey(connection, options.quiet);
    });
  program
    .command('unlock')
    .description('unlock the manager on this host (prompts for the key, or reads it from stdin)')
    .examples('swarm unlock')
    .handle(async ({ connection }) => {
      await connection.local('POST', '/local/v1/unlock', { key: await promptSecret('Unlock key: ') });
    });
}

export async function printUnlockKey(connection: Connection, isQuiet = false): Promise<void> {
  const { unlockKey } = await connection.client.call('getUnlockKey', {});
  if (unlockKey === null) {
    throw new SwarmError(
      'failed_precondition',
      'autolock is disabled, so no unlock key is set; enable it with "swarm update --autolock=true"',
    );
  }
  print(
    isQuiet
      ? unlockKey
      : `To unlock a manager after it restarts, run "swarm unlock" on its host and enter this key:\n\n    ${unlockKey}\n\n` +
          'Store the key outside the cluster. Without it, a locked manager cannot start.',
  );
}

function registerBackup(program: Command): void {
  const backup = program
    .command('backup <file>')
    .description(
      'back up the cluster state, secrets, keys and history to an encrypted file, or manage scheduled backups',
    )
    .examples('swarm backup cluster.backup --passphrase-file passphrase.txt')
    .option('--passphrase-file <file>', 'read the passphrase from a file (default: prompt, or read stdin)')
    .handle<PassphraseFlag>(async ({ connection, options, args }) => {
      const [path = ''] = args;
      const passphrase = await readPassphrase(options);
      const { data, sha256, sizeBytes, rev, history } = await connection.client.call('backupCluster', {
        body: { passphrase },
      });
      const file = Buffer.from(data, 'base64');
      if (createHash('sha256').update(file).digest('hex') !== sha256) {
        throw new SwarmError(
          'data_loss',
          'the backup was corrupted in transit (checksum mismatch); run the command again',
        );
      }
      try {
        writeFileSync(path, file, { mode: 0o600, flag: 'wx' });
      } catch (error) {
        throw new SwarmError('failed_precondition', `cannot write ${path}: ${errorMessage(error)}`);
      }
      print(`Saved the cluster state at Raft index ${String(rev)} to ${path} (${String(sizeBytes)} bytes).`);
      if (history !== undefined) {
        print(`History: ${describeHistory(history)}.`);
      }
    });
  registerScheduledBackups(backup);
  program
    .command('restore <file>')
    .description('restore a cluster from a backup, with this host as its only manager')
    .examples('swarm restore --advertise-addr 10.0.0.1 --passphrase-file passphrase.txt cluster.backup')
    .option('--passphrase-file <file>', 'read the passphrase from a file (default: prompt, or read stdin)')
    .requiredOption('--advertise-addr <ip>', 'address to advertise to other nodes')
    .option('--listen-addr <ip:port>', 'listen address for cluster traffic (default: 0.0.0.0:2377)')
    .option('--data-path-addr <ip>', 'address for overlay traffic (default: the advertised address)')
    .handle<RestoreOptions>(async ({ connection, options, args }) => {
      const [path = ''] = args;
      const { passphraseFile: _file, ...addresses } = options;
      const passphrase = await readPassphrase(options);
      const query = new URLSearchParams({ ...addresses });
      await connection.localFile(`/local/v1/restore?${query.toString()}`, createReadStream(path), {
        'x-skep-passphrase': Buffer.from(passphrase).toString('base64'),
      });
      print('Cluster restored. This host is its only manager. Next steps:');
      print('  - Existing nodes reconnect automatically if this host has the address of a previous manager.');
      print(
        '    Otherwise, run "swarm leave --force" on each node and join it again (swarm join-token worker).',
      );
      print('  - Add two managers for fault tolerance: swarm join-token manager');
      print('  - Services with data wait for their volumes, and scheduled backups are suspended until then.');
      print('    When the nodes have joined, restore the volumes and images of lost nodes: swarm recover');
      print('    (--dry-run shows the plan; --finish ends the recovery without the remaining volumes)');
    });
}

async function readPassphrase(options: PassphraseFlag): Promise<string> {
  return readPassphraseFile(options) ?? promptSecret('Passphrase: ');
}
