import type { Command } from 'commander';

import { SwarmError } from '@skep/kernel';

import { print } from '../output.ts';
import { action } from '../run.ts';
import { readBytes } from './read-bytes.ts';

/** Registers `swarm secret compare`. The manager compares the values, because a secret cannot be read back. */
export function registerCompare(group: Command): void {
  group
    .command('compare <name> [file]')
    .description('compare a secret with a file, stdin or another secret; exit with code 1 if they differ')
    .option('--with <name>', 'compare with another secret, or with a previous value such as db_password.1')
    .action(
      action<{ readonly with?: string }>(async ({ connection, options, args }) => {
        const [name = '', file] = args;
        const { with: other } = options;
        if (other !== undefined && file !== undefined) {
          throw new SwarmError('invalid_argument', 'a file and --with cannot be used together');
        }
        const { isEqual } = await connection.client.call('compareSecret', {
          params: { secret: name },
          body: other === undefined ? { data: readBytes(file ?? '-').toString('base64') } : { secret: other },
        });
        print(isEqual ? 'values match' : 'values differ');
        process.exitCode = isEqual ? 0 : 1;
      }),
    );
}
