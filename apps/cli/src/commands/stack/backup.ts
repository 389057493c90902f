import { print } from '../../terminal/output.ts';
import { createBackup } from '../cluster/backup.ts';
import type { Command } from '../command.ts';

/** Registers `swarm stack backup`. */
export function registerStackBackup(parent: Command): void {
  parent
    .command('backup <stack>')
    .description('back up the data and the revision of a stack, at the destination of the backup schedule')
    .examples('swarm stack backup shop')
    .option('-q, --quiet', 'suppress progress output')
    .handle<{ quiet?: boolean }>(async ({ connection: { client }, options, args: [stack = ''] }) => {
      const { name } = await createBackup(client, { stack }, options);
      print(`To restore it: swarm stack restore ${stack} --from ${name}`);
    });
}
