import type { BodyOf, ProjectView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import { DEFAULT_PROJECT } from '@skep/model';

import type { GlobalOptions } from '../../connection/connection.ts';
import { DEFAULT_CONTEXT, readContexts, writeContexts } from '../../connection/contexts.ts';
import { assertProject, currentProject } from '../../connection/project.ts';
import { note, print, printList, type ListOptions } from '../../terminal/output.ts';
import { rootOf } from '../../usage/tree.ts';
import type { Command } from '../command.ts';
import { registerBindings } from './bindings.ts';
import { registerQuota } from './quota.ts';
import { registerRole } from './role.ts';
import { registerShares } from './shares.ts';

/** Registers `swarm project` and `swarm role`. */
export function registerProject(program: Command): void {
  const project = program.command('project').description('manage projects');
  registerLists(project);
  registerChanges(project);
  registerUse(project);
  registerBindings(project);
  registerShares(project);
  registerQuota(project);
  registerRole(program);
}

function registerLists(project: Command): void {
  project
    .command('ls')
    .description('list the projects in which you have a role')
    .examples('swarm project ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listProjects', {});
      const current = await currentProject(connection, rootOf(project).opts<GlobalOptions>());
      printList<ProjectView>(
        {
          items,
          header: ['NAME', 'ROLE', 'STACKS', 'SERVICES', 'DESCRIPTION'],
          row: ({ name, role, stacks, services, description = '' }) => [
            name === current ? `${name} *` : name,
            role,
            String(stacks),
            String(services),
            description,
          ],
          id: ({ name }) => name,
          fields: ({ name }) => ({ Name: name, Current: name === current }),
        },
        options,
      );
    });
  project
    .command('inspect <project...>')
    .description('show detailed information on projects')
    .examples('swarm project inspect staging')
    .handleInspect(({ client }, name) => client.call('getProject', { params: { project: name } }));
}

function registerChanges(project: Command): void {
  project
    .command('create <project>')
    .description('create a project')
    .examples("swarm project create --description 'Tests before each release' staging")
    .option('--description <text>', 'description of the project')
    .handle<{ description?: string }>(async ({ connection: { client }, options, args: [name = ''] }) => {
      const body = defined<BodyOf<'createProject'>>({ name, description: options.description });
      print((await client.call('createProject', { body })).item.name);
    });
  project
    .command('update <project>')
    .description('change the description of a project')
    .examples("swarm project update --description 'Release candidates' staging")
    .requiredOption('--description <text>', 'description of the project')
    .handle<{ description: string }>(async ({ connection: { client }, options, args: [name = ''] }) => {
      const body = { description: options.description };
      await client.call('patchProject', { params: { project: name }, body });
      print(name);
    });
  project
    .command('rm <project...>')
    .description('remove empty projects, and revoke the tokens that are limited to them')
    .examples('swarm project rm staging')
    .handleRemove(({ client }, name) => client.call('removeProject', { params: { project: name } }));
}

function registerUse(project: Command): void {
  project
    .command('use <project>')
    .description('set the project of the current context')
    .examples('swarm project use staging', 'swarm project use default')
    .handle(async ({ connection, args: [name = ''] }) => {
      const { host = process.env['SKEP_HOST'], context } = rootOf(project).opts<GlobalOptions>();
      if (host !== undefined) {
        throw new SwarmError(
          'failed_precondition',
          `no context applies with --host or SKEP_HOST; set SKEP_PROJECT=${name} instead`,
        );
      }
      await assertProject(connection, name);
      storeProject(context ?? process.env['SKEP_CONTEXT'], name === DEFAULT_PROJECT ? undefined : name);
      const overriding = process.env['SKEP_PROJECT'] || name;
      if (overriding !== name) {
        note(`warning: SKEP_PROJECT=${overriding} overrides the context`);
      }
      print(name);
    });
}

function storeProject(contextName: string | undefined, project: string | undefined): void {
  const file = readContexts();
  const name = contextName ?? file.current;
  const context = name === DEFAULT_CONTEXT ? undefined : file.contexts[name];
  writeContexts(
    context === undefined
      ? { ...file, localProject: project }
      : { ...file, contexts: { ...file.contexts, [name]: { ...context, project } } },
  );
}
