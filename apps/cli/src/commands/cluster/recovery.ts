import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';

import { SwarmError, errorMessage } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { print } from '../../terminal/output.ts';
import { promptSecret } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';
import { registerBrowse } from '../offline/browse.ts';
import { registerExtract } from '../offline/extract.ts';
import { registerRestore } from '../offline/restore.ts';
import { readPassphraseFile, type PassphraseFlag } from '../volume/backup-jobs.ts';
import { describeHistory, registerScheduledBackups } from './backup.ts';

/** Registers `swarm unlock`, `unlock-key`, `backup` and `restore`. */
export function registerRecovery(program: Command): void {
  registerLock(program);
  registerBackup(program);
  registerRestore(program);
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
  registerBrowse(backup);
  registerExtract(backup);
}

async function readPassphrase(options: PassphraseFlag): Promise<string> {
  return readPassphraseFile(options) ?? promptSecret('Passphrase: ');
}
