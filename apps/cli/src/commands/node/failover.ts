import { SwarmError } from '@skep/kernel';
import { nodeName } from '@skep/reasons';

import { note, print } from '../../terminal/output.ts';
import { requireConfirmation } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';

interface FailoverOptions {
  readonly all?: boolean;
  readonly poweredOff?: boolean;
  readonly yes?: boolean;
}

export function registerNodeFailover(node: Command): void {
  node
    .command('failover [node...]')
    .description('replace the tasks of unreachable nodes now')
    .examples(
      'swarm node failover worker-2',
      'swarm node failover --all',
      'swarm node failover --powered-off worker-2',
    )
    .option('--all', 'select all nodes that are disconnected or whose failover is on hold')
    .option(
      '--powered-off',
      'confirm that the named nodes are powered off, and also replace their at-most-once tasks',
    )
    .option('-y, --yes', 'with --powered-off: do not prompt')
    .handle<FailoverOptions>(async ({ connection, options, args }) => {
      const { all = false, poweredOff = false } = options;
      if (poweredOff) {
        await confirmPowerOff(args, options);
      }
      const { items } = await connection.client.call('failOverNodes', {
        body: { nodes: [...args], all, poweredOff },
      });
      items.forEach((item) =>
        print(`${nodeName(item)} ${poweredOff ? 'marked as powered off' : 'failed over'}`),
      );
      if (items.length === 0) {
        note(all ? 'No node is disconnected or on hold.' : `Already failed over: ${args.join(', ')}`);
      }
      if (!poweredOff && items.length + args.length > 0) {
        note(
          'Any at-most-once tasks wait until their node returns, or until you confirm with --powered-off.',
        );
      }
    });
}

async function confirmPowerOff(names: readonly string[], options: FailoverOptions): Promise<void> {
  if (names.length === 0 || options.all === true) {
    throw new SwarmError(
      'invalid_argument',
      '--powered-off requires node names, and cannot be used with --all',
    );
  }
  note(
    'warning: at-most-once tasks will start on other nodes. If a host is still running, they run twice and can corrupt their data.',
  );
  await requireConfirmation(`${names.length === 1 ? 'Is' : 'Are'} ${names.join(', ')} powered off?`, options);
}
