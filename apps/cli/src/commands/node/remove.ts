import { SwarmError, errorMessage } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { hostConnector } from '../../hosts/connect-host.ts';
import { summarizeFailures, type HostFailure } from '../../hosts/host-failures.ts';
import { removeHost, type RemoveTarget } from '../../hosts/remove-host.ts';
import { isSshAddress, parseSshAddress, renderSshAddress } from '../../hosts/ssh-address.ts';
import { note, print } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { confirmNodeData } from '../volume/node-data.ts';

interface RemoveOptions {
  readonly force?: boolean;
  readonly poweredOff?: boolean;
  readonly uninstall?: boolean;
  readonly purge?: boolean;
  readonly identity?: string;
  readonly yes?: boolean;
}

export function registerNodeRm(node: Command): void {
  node
    .command('rm <node...>')
    .description('remove nodes that are down')
    .examples(
      'swarm node rm worker-2',
      'swarm node rm --uninstall worker-2',
      'swarm node rm --uninstall --purge worker-2 ssh://root@10.0.0.2',
    )
    .option('-f, --force', 'remove the nodes in any state')
    .option(
      '--powered-off',
      'confirm that the hosts are powered off; required while at-most-once tasks wait for them',
    )
    .option(
      '--uninstall',
      'drain the node, remove it and uninstall Skep over SSH; an ssh://user@host argument after a node sets its address',
    )
    .option('--purge', 'with --uninstall: also delete all Skep data on the host, including volumes')
    .option('-i, --identity <file>', 'with --uninstall: SSH private key')
    .option('-y, --yes', 'do not prompt when services have data on the node')
    .handle<RemoveOptions>(async ({ connection, options, args }) => {
      if (options.uninstall === true) {
        await uninstall(connection, parseTargets(args), options);
        return;
      }
      const flag =
        options.purge === true ? '--purge' : options.identity === undefined ? undefined : '--identity';
      const arg = flag ?? args.find(isSshAddress);
      if (arg !== undefined) {
        throw new SwarmError(
          'invalid_argument',
          `${arg} requires --uninstall, which removes Skep from the host`,
        );
      }
      for (const name of args) {
        await confirmNodeData(connection, [name], { question: `Remove ${name} anyway?`, yes: options.yes });
        await connection.client.call('removeNode', {
          params: { node: name },
          query: { force: options.force === true, ...(options.poweredOff === true && { poweredOff: true }) },
        });
        print(name);
      }
    });
}

/** Pairs each SSH address with the preceding node. For an address on its own, the host reports its node ID later. */
export function parseTargets(args: readonly string[]): RemoveTarget[] {
  const targets: RemoveTarget[] = [];
  for (const arg of args) {
    const previous = targets.at(-1);
    if (!isSshAddress(arg)) {
      targets.push({ node: arg });
    } else if (previous !== undefined && previous.address === undefined) {
      targets[targets.length - 1] = { ...previous, address: parseSshAddress(arg) };
    } else {
      targets.push({ address: parseSshAddress(arg) });
    }
  }
  return targets;
}

/**
 * Removes hosts sequentially: each removed manager changes the quorum, and tasks could move to a host that is being
 * removed.
 */
async function uninstall(
  connection: Connection,
  targets: readonly RemoveTarget[],
  { force = false, purge = false, poweredOff = false, identity, yes }: RemoveOptions,
): Promise<void> {
  const connect = hostConnector(identity);
  const failures: HostFailure[] = [];
  for (const target of targets) {
    const name = target.node ?? (target.address === undefined ? '' : renderSshAddress(target.address));
    const report = (line: string): void => note(`${name}: ${line}`);
    const confirm = async (nodeId: string): Promise<void> => {
      await confirmNodeData(connection, [nodeId], {
        question: `Remove ${name} anyway?`,
        yes,
        isPurge: purge,
      });
    };
    try {
      await removeHost(target, {
        connection,
        connect,
        isPurge: purge,
        isForced: force,
        isPoweredOff: poweredOff,
        report,
        confirm,
      });
      print(name);
    } catch (error) {
      failures.push({ name, error });
      if (targets.length > 1) {
        report(errorMessage(error));
      }
    }
  }
  const error = summarizeFailures(failures, targets.length, 'removed');
  if (error !== undefined) {
    throw error;
  }
}
