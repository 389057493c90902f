import type { BodyOf, Client, ResponseOf } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import { note, print } from '../../terminal/output.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import { collect, type Command } from '../command.ts';

interface PushOptions {
  readonly node?: readonly string[];
  readonly allNodes?: boolean;
  readonly from?: string;
  readonly quiet?: boolean;
}

type Pull = ResponseOf<'pullImage'>['nodes'][number];

/** Registers `swarm image push`, which copies an image to nodes before their tasks need it. */
export function registerImagePush(image: Command): void {
  image
    .command('push <image>')
    .description('copy an image from one node to other nodes (to push to a registry, use "docker push")')
    .examples(
      'swarm image push --all-nodes shop:2',
      'swarm image push --from worker-1 --node worker-2 --node worker-3 shop:2',
    )
    .option('--node <name>', 'target node (repeatable)', collect)
    .option('--all-nodes', 'copy to all nodes')
    .option(
      '--from <node>',
      'source node; required if the name refers to different images on different nodes',
    )
    .option('-q, --quiet', 'suppress progress output')
    .handle<PushOptions>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      if ((options.node === undefined) === (options.allNodes !== true)) {
        throw new SwarmError(
          'invalid_argument',
          `specify the target nodes for ${name} with either --node or --all-nodes. To push to a registry: docker push ${name}`,
        );
      }
      const failed = await pullOnNodes(
        connection.client,
        defined({ image: name, from: options.from ?? '*', nodes: options.node && [...options.node] }),
        new ProgressLine(options.quiet !== true),
      );
      if (failed.length > 0) {
        failed.forEach(({ node, error }) => note(`${node}: failed: ${error?.message ?? ''}`));
        process.exitCode = 1;
        return;
      }
      print(name);
    });
}

/** Polls until every node has the image or has failed. Returns the failures. */
export async function pullOnNodes(
  client: Client,
  request: BodyOf<'pullImage'>,
  line: ProgressLine,
): Promise<readonly Pull[]> {
  const failed: Pull[] = [];
  let body = request;
  try {
    for (;;) {
      const { nodes } = await client.call('pullImage', { body });
      failed.push(...nodes.filter(({ error }) => error !== undefined));
      nodes
        .filter(({ isDone, error }) => isDone && error === undefined)
        .forEach(({ node }) => line.end(`${node}: done`));
      const pending = nodes.filter(({ isDone }) => !isDone);
      if (pending.length === 0) {
        return failed;
      }
      line.show(pending.map(progressOf).join(', '));
      body = { ...request, nodes: pending.map(({ nodeId }) => nodeId) };
    }
  } finally {
    line.clear();
  }
}

function progressOf({ node, status, currentBytes = 0, totalBytes = 0 }: Pull): string {
  return `${node}: ${totalBytes === 0 ? status : `${String(Math.floor((100 * currentBytes) / totalBytes))}%`}`;
}
