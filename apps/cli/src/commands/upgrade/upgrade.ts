import type { BodyOf, Client, UpgradeView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import { parseMilliseconds } from '../../flags/parse.ts';
import { ago, note, print, printList, type ListOptions } from '../../terminal/output.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import type { Command } from '../command.ts';
import { renderPlan, stepOf, describeFailure } from './describe.ts';
import { followUpgrade } from './follow.ts';
import { sendPackage } from './send-package.ts';

interface UpgradeFlags {
  readonly parallel?: string;
  readonly monitor?: string;
  readonly timeout?: string;
  readonly skipMissing?: boolean;
  readonly dryRun?: boolean;
  readonly detach?: boolean;
}

export function registerUpgrade(program: Command): void {
  const group = program
    .command('upgrade <file...>')
    .description(
      'upgrade or downgrade all nodes from packages (.deb or tarball), with the leader last; containers keep running',
    )
    .examples(
      'swarm upgrade --dry-run skep_0.5.0_amd64.deb',
      'swarm upgrade --parallel 5 skep_0.5.0_amd64.deb',
    )
    .option('--parallel <number>', 'number of workers to upgrade at a time (default: 1)')
    .option('--monitor <duration>', 'time a node must stay healthy before the next one starts (default: 10s)')
    .option('--timeout <duration>', 'timeout for each step on a node (default: 5m)')
    .option('--skip-missing', 'skip nodes that are down or cannot be upgraded')
    .option('--dry-run', 'show the upgrade order and any blockers without upgrading')
    .option('-d, --detach', 'do not wait for the upgrade to complete')
    .handle<UpgradeFlags>(({ connection, options, args }) => upgrade(connection.client, args, options));
  group
    .command('status')
    .description('show the progress of the last upgrade on each node')
    .examples('swarm upgrade status')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options }) => {
      const { item } = await connection.client.call('getUpgrade');
      if (item === undefined) {
        throw new SwarmError('not_found', 'no upgrade found; start one with "swarm upgrade FILE"');
      }
      printStatus(item, options);
    });
  group
    .command('resume')
    .description('resume a stopped upgrade and retry the failed step')
    .examples('swarm upgrade resume')
    .option('-d, --detach', 'do not wait for the upgrade to complete')
    .handle<UpgradeFlags>(async ({ connection: { client }, options }) => {
      await client.call('resumeUpgrade');
      await followUnlessDetached(client, options);
    });
  group
    .command('cancel')
    .description('cancel an upgrade; nodes keep their current versions')
    .examples('swarm upgrade cancel')
    .handle(async ({ connection }) => {
      const { item } = await connection.client.call('cancelUpgrade');
      const done = item.nodes.filter(({ step }) => step === 'done').length;
      print(`Cancelled: ${String(done)} of ${String(item.nodes.length)} nodes were upgraded`);
    });
}

async function upgrade(client: Client, files: readonly string[], options: UpgradeFlags): Promise<void> {
  const line = new ProgressLine(true);
  const packages: string[] = [];
  for (const file of files) {
    const { digest, version, architecture } = await sendPackage(client, file, line);
    line.end(`${file}: ${version} for ${architecture}`);
    packages.push(digest);
  }
  if (options.dryRun === true) {
    print(renderPlan(await client.call('planUpgrade', { body: { packages } })));
    return;
  }
  const body = defined<BodyOf<'beginUpgrade'>>({
    packages,
    parallel: options.parallel === undefined ? undefined : Number(options.parallel),
    monitorMs: parseMilliseconds('--monitor', options.monitor),
    timeoutMs: parseMilliseconds('--timeout', options.timeout),
    skipMissing: options.skipMissing,
  });
  const { item } = await client.call('beginUpgrade', { body });
  item.skipped.forEach(({ name, reason }) => {
    note(`Skipping ${name}: ${reason}`);
  });
  await followUnlessDetached(client, options);
}

async function followUnlessDetached(client: Client, { detach }: UpgradeFlags): Promise<void> {
  if (detach === true) {
    note('The upgrade continues in the background. Check it with: swarm upgrade status');
    return;
  }
  await followUpgrade(client, { line: new ProgressLine(true) });
}

function printStatus(item: UpgradeView, options: ListOptions): void {
  if (options.format === undefined || options.format === 'table') {
    note(`${item.state}, started ${ago(item.startedAtMs, Date.now())}`);
  }
  printList<UpgradeView['nodes'][number]>(
    {
      items: item.nodes,
      header: ['NODE', 'STATUS', 'VERSION', 'TARGET VERSION'],
      row: (node) => [node.name, stepOf(node), node.version, node.targetVersion],
      id: ({ nodeId }) => nodeId,
    },
    options,
  );
  if (item.state === 'paused' && options.quiet !== true) {
    note(describeFailure(item));
  }
}
