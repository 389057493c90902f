import { SwarmError } from '@skep/kernel';

import { print } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { registerEntries } from './entries.ts';
import { registerForward } from './forward.ts';
import { registerVerify } from './verify.ts';

export function registerAudit(program: Command): void {
  const group = program.command('audit').description('read, verify and forward the audit log');
  registerEntries(group);
  registerVerify(group);
  group
    .command('retention')
    .description('show or set the number of days for which entries are kept')
    .examples('swarm audit retention 400', 'swarm audit retention forever')
    .argument('[days]', 'a number of days, or forever; older entries are deleted within a minute')
    .handle(async ({ connection: { client }, args: [days] }) => {
      if (days !== undefined && !/^(?:\d{1,9}|forever)$/.test(days)) {
        throw new SwarmError(
          'invalid_argument',
          `invalid retention "${days}": use a number of days, or forever`,
        );
      }
      const body = { retentionDays: days === 'forever' ? null : Number(days) };
      const { retentionDays } =
        days === undefined
          ? await client.call('getAuditSettings', {})
          : (await client.call('putAuditSettings', { body })).item;
      const period = retentionDays === 1 ? 'for 1 day' : `for ${String(retentionDays)} days`;
      print(`Audit entries are kept ${retentionDays === null ? 'forever' : period}.`);
    });
  registerForward(group);
}
