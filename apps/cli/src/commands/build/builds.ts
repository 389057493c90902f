import type { BuildView } from '@skep/contract';
import { defined, formatDurationMs } from '@skep/kernel';

import { ago, note, print, printList, shortId, type ListOptions } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import { assertComplete, outputWriter, readBuildEvents } from './build-events.ts';

interface BuildListOptions extends ListOptions {
  readonly node?: string[];
  readonly stack?: string;
}

/** Registers `swarm builds`, which manages the builds and image uploads that managers run on nodes. */
export function registerBuilds(program: Command): void {
  const builds = program.command('builds').description('manage the builds that run through a manager');
  builds
    .command('ls')
    .description('list running and recent builds and image uploads')
    .examples('swarm builds ls', 'swarm builds ls --stack shop')
    .option('--node <name>', 'list the builds on this node (repeatable)', collect)
    .option('--stack <name>', 'list the builds of this stack')
    .listOptions()
    .handle<BuildListOptions>(async ({ connection, options }) => {
      const query = defined({ node: options.node, stack: options.stack });
      const { items, missing } = await connection.client.call('listBuilds', { query });
      const header = ['ID', 'STATE', 'IMAGE', 'STACK', 'COMMIT', 'NODE', 'USER', 'STARTED', 'DURATION'];
      printList(
        { items, header, row: (build) => buildRow(build, Date.now()), id: ({ id }) => shortId(id) },
        options,
      );
      for (const { node, reason } of missing) {
        note(`warning: node ${node} is not listed: ${reason}`);
      }
    });
  builds
    .command('logs <build>')
    .description('show the log of a build')
    .examples('swarm builds logs 4kq7', 'swarm builds logs --follow 4kq7')
    .option('-f, --follow', 'follow the log until the build ends, and fail if the build fails')
    .handle<{ follow?: boolean }>(async ({ connection, options: { follow }, args }) => {
      const events = await connection.stream('readBuildLog', {
        params: { build: args[0] },
        query: { follow },
      });
      const build = await readBuildEvents(events, { onOutput: outputWriter(process.stdout) });
      if (follow === true) {
        assertComplete(build);
      } else if (build.state !== 'complete') {
        note(`${build.state}${build.error === undefined ? '' : `: ${build.error.message}`}`);
      }
    });
  builds
    .command('cancel <build...>')
    .description('cancel running builds')
    .examples('swarm builds cancel 4kq7')
    .handle(async ({ connection, args }) => {
      for (const build of args) {
        await connection.client.call('cancelBuild', { params: { build } });
        print(build);
      }
    });
}

function buildRow(build: BuildView, nowMs: number): string[] {
  const { id, state, tags, stack = '', commit = '', node, requestedBy, startedAtMs } = build;
  const endMs = state === 'running' ? nowMs : build.finishedAtMs;
  const duration =
    endMs === undefined ? '' : formatDurationMs(Math.max(1, Math.round((endMs - startedAtMs) / 1000)) * 1000);
  return [
    shortId(id),
    state,
    tags.join(', '),
    stack,
    commit.slice(0, 7),
    node,
    requestedBy,
    ago(startedAtMs, nowMs),
    duration,
  ];
}
