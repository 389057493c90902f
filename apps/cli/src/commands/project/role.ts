import {
  CUSTOM_ROLE_PERMISSIONS,
  PROJECT_READ_PERMISSIONS,
  type BodyOf,
  type ProjectRoleView,
} from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import { print, printList, type ListOptions } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';

type RoleBody = BodyOf<'putProjectRole'>;

const isImplied = (permission: string): boolean =>
  PROJECT_READ_PERMISSIONS.some((each) => each === permission);

function parsePermissions(texts: readonly string[]): RoleBody['permissions'] {
  const names = new Set(texts.flatMap((text) => text.split(',')).filter((name) => !isImplied(name)));
  return [...names].map((name) => {
    const permission = CUSTOM_ROLE_PERMISSIONS.find((each) => each === name);
    if (permission === undefined) {
      throw new SwarmError(
        'invalid_argument',
        `invalid --permission "${name}"; use ${CUSTOM_ROLE_PERMISSIONS.join(', ')}`,
      );
    }
    return permission;
  });
}

/** Registers `swarm role`. */
export function registerRole(program: Command): void {
  const role = program.command('role').description('manage the roles that projects can bind');
  role
    .command('ls')
    .description('list the built-in and custom roles, with what they permit besides listing objects')
    .examples('swarm role ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection: { client }, options }) => {
      printList<ProjectRoleView>(
        {
          items: (await client.call('listProjectRoles', {})).items,
          header: ['NAME', 'TYPE', 'DESCRIPTION', 'PERMISSIONS'],
          row: ({ name, isBuiltIn, description = '', permissions }) => [
            name,
            isBuiltIn ? 'built-in' : 'custom',
            description,
            permissions.filter((each) => !isImplied(each)).join(','),
          ],
          id: ({ name }) => name,
        },
        options,
      );
    });
  role
    .command('set <role>')
    .description('create or replace a custom role; every role can also list the objects of its project')
    .examples('swarm role set --permission task.logs,task.exec support')
    .option('--permission <names>', `${CUSTOM_ROLE_PERMISSIONS.join(', ')} (repeatable)`, collect)
    .option('--description <text>', 'description of the role')
    .handle<{ permission?: string[]; description?: string }>(async ({ connection, options, args }) => {
      const { permission = [], description } = options;
      const body = defined<RoleBody>({ permissions: parsePermissions(permission), description });
      const request = connection.client.call('putProjectRole', { params: { role: args[0] ?? '' }, body });
      print((await request).item.name);
    });
  role
    .command('rm <role...>')
    .description('remove custom roles that no binding or token uses')
    .examples('swarm role rm support')
    .handleRemove(({ client }, name) => client.call('removeProjectRole', { params: { role: name } }));
}
