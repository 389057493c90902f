import { nodeName } from '@skep/reasons';

import { note, print } from '../../terminal/output.ts';
import { requireConfirmation } from '../../terminal/prompts.ts';
import type { Command } from '../command.ts';

interface AcceptOptions {
  readonly addr?: string;
  readonly yes?: boolean;
}

export function registerNodeAccept(node: Command): void {
  node
    .command('accept <node>')
    .description('let a host that was rejected as a clone replace a node that is down')
    .examples('swarm node accept worker-2', 'swarm node accept --addr 10.0.0.9 worker-2')
    .option('--addr <address>', 'address of the rejected host; required if there are several')
    .option('-y, --yes', 'do not prompt')
    .handle<AcceptOptions>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      note('warning: the clone runs the tasks on its own copy of the volumes, which lacks all later writes.');
      await requireConfirmation(`Replace ${name} with its clone?`, options);
      const { item } = await connection.client.call('acceptNodeClone', {
        params: { node: name },
        body: options.addr === undefined ? {} : { addr: options.addr },
      });
      print(`${nodeName(item)} accepts ${item.clones?.addr ?? ''}`);
    });
}
