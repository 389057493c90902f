import { SwarmError } from '@skep/kernel';

import { print } from '../../terminal/output.ts';
import { printCreatedBackup } from '../cluster/backup.ts';
import type { Command } from '../command.ts';
import { runBackupJob } from '../volume/backup-jobs.ts';

/** Registers `swarm stack backup`. */
export function registerStackBackup(parent: Command): void {
  parent
    .command('backup <stack>')
    .description('back up the data and the revision of a stack, at the destination of the backup schedule')
    .examples('swarm stack backup shop')
    .option('-q, --quiet', 'suppress progress output')
    .handle<{ quiet?: boolean }>(async ({ connection: { client }, options, args: [stack = ''] }) => {
      const { name, volumes = [] } = printCreatedBackup(
        await runBackupJob(client, { type: 'backup', stack }, options),
      );
      if (volumes.some(({ error }) => error !== undefined)) {
        throw new SwarmError(
          'failed_precondition',
          `not all volumes of stack ${stack} were saved; fix the cause, and back it up again`,
        );
      }
      print(`To restore it: swarm stack restore ${stack} --from ${name}`);
    });
}
