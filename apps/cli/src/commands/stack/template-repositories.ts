import type { BodyOf, TemplateRepositoryView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { ago, note, noteWarnings, print, printList, type ListOptions } from '../../terminal/output.ts';
import { sanitizeLine } from '../../terminal/sanitize.ts';
import type { Command } from '../command.ts';

interface AddOptions {
  readonly ref?: string;
  readonly path?: string;
  readonly gitSecret?: string;
}

const NO_REPOSITORIES = 'No template repositories. Add one with: swarm template repo add NAME URL';

export async function listRepositories({ client }: Connection): Promise<readonly TemplateRepositoryView[]> {
  return (await client.call('listTemplateRepositories', {})).items;
}

/** Describes a failed fetch, and what it means for the templates. */
export function fetchFailures({ name, error, fetchedAtMs }: TemplateRepositoryView): string[] {
  const cached = fetchedAtMs === undefined ? '' : ` (last fetched ${ago(fetchedAtMs, Date.now())})`;
  return error === undefined ? [] : [`cannot fetch template repository ${name}${cached}: ${error}`];
}

function skippedFiles({ name, problems }: TemplateRepositoryView): string[] {
  return problems.map(({ file, message }) => sanitizeLine(`${name}: skipped ${file}: ${message}`));
}

function printFetched(repository: TemplateRepositoryView): void {
  const { name, templates, commit } = repository;
  const count = `${String(templates.length)} ${templates.length === 1 ? 'template' : 'templates'}`;
  print(`${name}: ${count} at commit ${commit?.id.slice(0, 7) ?? ''}`);
  noteWarnings(skippedFiles(repository));
}

export function registerRepositories(template: Command): void {
  const group = template.command('repo').description('manage Git repositories of templates');
  group
    .command('add <name> <url>')
    .description('add a Git repository whose Compose files become templates: https://... or git@host:path')
    .examples(
      'swarm template repo add team https://git.example/team/templates.git',
      'swarm template repo add --path stacks --git-secret ops-key ops git@git.example:team/ops.git',
    )
    .option('--path <path>', 'directory of the templates (default: the root of the repository)')
    .option('--ref <name>', 'branch, tag or commit (default: the default branch)')
    .option('--git-secret <name>', 'secret that contains user:token, a token or an SSH key')
    .handle<AddOptions>(
      async ({ connection, options: { ref, path, gitSecret }, args: [name = '', url = ''] }) => {
        const body = defined<BodyOf<'createTemplateRepository'>>({ name, url, ref, path, secret: gitSecret });
        printFetched((await connection.client.call('createTemplateRepository', { body })).item);
      },
    );
  registerList(group);
  group
    .command('refresh [name...]')
    .description('fetch template repositories now (default: all)')
    .examples('swarm template repo refresh team')
    .handle(({ connection, args }) => refresh(connection, args));
  group
    .command('rm <name...>')
    .alias('remove')
    .description('remove template repositories; deployed stacks are not affected')
    .examples('swarm template repo rm team')
    .handleRemove(({ client }, repository) =>
      client.call('removeTemplateRepository', { params: { repository } }),
    );
}

function registerList(group: Command): void {
  group
    .command('ls')
    .alias('list')
    .description('list template repositories, and the files that are not valid templates')
    .examples('swarm template repo ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      const items = await listRepositories(connection);
      if (items.length === 0 && options.format === 'table' && options.quiet !== true) {
        note(NO_REPOSITORIES);
        return;
      }
      printList<TemplateRepositoryView>(
        {
          items,
          header: ['NAME', 'URL', 'REF', 'PATH', 'COMMIT', 'TEMPLATES', 'FETCHED'],
          row: ({ name, url, ref = '', path = '', commit, templates, fetchedAtMs }) => [
            name,
            url,
            ref,
            path,
            commit?.id.slice(0, 7) ?? '',
            commit === undefined ? 'unknown' : String(templates.length),
            ago(fetchedAtMs, Date.now()),
          ],
          id: ({ name }) => name,
        },
        options,
      );
      noteWarnings(items.flatMap((item) => [...fetchFailures(item), ...skippedFiles(item)]));
    });
}

/** Refreshes every repository, also after one has failed. */
async function refresh(connection: Connection, given: readonly string[]): Promise<void> {
  const names = given.length > 0 ? given : (await listRepositories(connection)).map(({ name }) => name);
  if (names.length === 0) {
    note(NO_REPOSITORIES);
  }
  const failures: string[] = [];
  for (const repository of names) {
    const { item } = await connection.client.call('refreshTemplateRepository', { params: { repository } });
    failures.push(...fetchFailures(item));
    if (item.error === undefined) {
      printFetched(item);
    }
  }
  if (failures.length > 0) {
    throw new SwarmError('failed_precondition', failures.join('\n'));
  }
}
