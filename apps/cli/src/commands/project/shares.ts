import { LINEARIZABLE, type Client } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { SharedKind, qualifiedName, type Share } from '@skep/model';

import { print, printList, type ListOptions } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';

type ShareOptions = Readonly<Partial<Record<SharedKind | 'with', readonly string[]>>>;

function addObjectOptions(command: Command): Command {
  SharedKind.options.forEach((kind) =>
    command.option(`--${kind} <name>`, `${kind} of the project (repeatable)`, collect),
  );
  return command;
}

async function listShares(client: Client, project: string): Promise<Share[]> {
  const request = client.call('listShares', { params: { project }, headers: LINEARIZABLE });
  return (await request).items;
}

/** Changes the projects that can use each object of the options. */
async function changeShares(
  client: Client,
  project: string,
  options: ShareOptions,
  change: (share: Share) => string[],
): Promise<void> {
  const objects = SharedKind.options.flatMap((kind) =>
    [...new Set(options[kind]?.map((name) => qualifiedName(project, name)))].map((name) => ({ kind, name })),
  );
  if (objects.length === 0) {
    throw new SwarmError('invalid_argument', 'no object is specified; use --network, --secret or --config');
  }
  const shares = await listShares(client, project);
  for (const { kind, name } of objects) {
    const expected = shares.find((each) => each.kind === kind && each.name === name)?.projects ?? [];
    const body = { projects: change({ kind, name, projects: expected }), expected };
    const { item } = await client.call('putShare', { params: { project, kind, name }, body });
    print(`${kind} ${name} is shared with ${item.projects.join(', ') || 'no project'}`);
  }
}

/** Registers `swarm project share`, `unshare` and `shares`. */
export function registerShares(parent: Command): void {
  addObjectOptions(parent.command('share <project>'))
    .description('let other projects use networks, secrets or configs of a project')
    .examples('swarm project share --network proxy --with staging default')
    .requiredOption('--with <name>', 'project that can use the objects (repeatable)', collect)
    .handle<ShareOptions>(({ connection: { client }, options, args: [project = ''] }) =>
      changeShares(client, project, options, ({ projects }) => [
        ...new Set([...projects, ...(options.with ?? [])]),
      ]),
    );
  addObjectOptions(parent.command('unshare <project>'))
    .description('stop sharing networks, secrets or configs of a project')
    .examples('swarm project unshare --network proxy --with staging default')
    .option('--with <name>', 'project that can no longer use the objects (repeatable; default: all)', collect)
    .handle<ShareOptions>(({ connection: { client }, options, args: [project = ''] }) =>
      changeShares(client, project, options, ({ kind, name, projects }) => {
        const removed = options.with ?? projects;
        const unknown = removed.find((each) => !projects.includes(each));
        if (unknown !== undefined || projects.length === 0) {
          throw new SwarmError(
            'not_found',
            `${kind} ${name} is not shared with ${unknown ?? 'any project'}; see "swarm project shares ${project}"`,
          );
        }
        return projects.filter((each) => !removed.includes(each));
      }),
    );
  parent
    .command('shares <project>')
    .description('list the networks, secrets and configs that a project shares')
    .examples('swarm project shares default')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection: { client }, options, args: [project = ''] }) => {
      printList<Share>(
        {
          items: await listShares(client, project),
          header: ['KIND', 'NAME', 'PROJECTS'],
          row: ({ kind, name, projects }) => [kind, name, projects.join(', ')],
          id: ({ name }) => name,
        },
        options,
      );
    });
}
