import type { RoleBindingView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { BindingKind } from '@skep/model';

import { print, printList, type ListOptions } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';

type Subjects = Readonly<Partial<Record<BindingKind, readonly string[]>>>;

function addSubjectOptions(command: Command): Command {
  return command
    .option('--user <name>', 'user (repeatable)', collect)
    .option('--group <name>', 'group (repeatable)', collect)
    .option('--token <name>', 'name or ID of an API token (repeatable)', collect);
}

function subjectsOf(options: Subjects): { readonly kind: BindingKind; readonly subject: string }[] {
  const subjects = BindingKind.options.flatMap((kind) =>
    (options[kind] ?? []).map((subject) => ({ kind, subject })),
  );
  if (subjects.length === 0) {
    throw new SwarmError('invalid_argument', 'no subject is specified; use --user, --group or --token');
  }
  return subjects;
}

/** Registers `swarm project bind`, `unbind` and `bindings`. */
export function registerBindings(parent: Command): void {
  addSubjectOptions(parent.command('bind <project>'))
    .description('give users, groups or tokens a role in a project, instead of their current one')
    .examples(
      'swarm project bind --role deployer --user ada staging',
      'swarm project bind --role viewer --group developers production',
    )
    .requiredOption('--role <name>', 'viewer, operator, deployer, admin, or a custom role')
    .handle<Subjects & { role: string }>(
      async ({ connection: { client }, options, args: [project = ''] }) => {
        for (const subject of subjectsOf(options)) {
          const { item } = await client.call('putRoleBinding', {
            params: { project, ...subject },
            body: { role: options.role },
          });
          print(`${item.kind} ${item.name} has the role ${item.role} in project ${project}`);
        }
      },
    );
  addSubjectOptions(parent.command('unbind <project>'))
    .description('remove the role of users, groups or tokens in a project')
    .examples('swarm project unbind --user ada staging')
    .handle<Subjects>(async ({ connection: { client }, options, args: [project = ''] }) => {
      for (const subject of subjectsOf(options)) {
        await client.call('removeRoleBinding', { params: { project, ...subject } });
        print(subject.subject);
      }
    });
  parent
    .command('bindings <project>')
    .description('list the users, groups and tokens that have a role in a project')
    .examples('swarm project bindings staging')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection: { client }, options, args: [project = ''] }) => {
      const { items } = await client.call('listRoleBindings', { params: { project } });
      printList<RoleBindingView>(
        {
          items,
          header: ['KIND', 'NAME', 'ROLE'],
          row: ({ kind, name, role }) => [kind, name, role],
          id: ({ name }) => name,
        },
        options,
      );
    });
}
