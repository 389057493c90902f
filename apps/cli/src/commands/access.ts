import type { Command } from 'commander';

import type { RequestOf, TokenView, UserView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import type { Role, UserRole } from '@skep/model';

import type { Connection } from '../connection/connection.ts';
import { ago, note, print, printList, printObjects, shortId, type ListOptions } from '../output.ts';
import { action, addFormatOption, addListOptions } from '../run.ts';
import { askSecret } from '../secret-input.ts';

const ROLES = 'viewer|operator|deployer|admin';
const LINK_HELP = 'print a link by which they choose a password themselves; it works once, for 3 days';
const ROLE_HELP = 'viewer reads, operator also scales and restarts, deployer also deploys, admin does all';

/** `swarm user ...` and `swarm token ...`: who may use the API and the console. */
export function registerAccess(program: Command): void {
  const user = program.command('user').description('users: who may sign in');
  registerUserLists(user);
  registerUserChanges(user);
  registerTokens(program.command('token').description('tokens: keys for programs that use the API'));
}

function registerUserLists(user: Command): void {
  addListOptions(user.command('ls').description('list users'), 'names').action(
    action<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listUsers', {});
      const nowMs = Date.now();
      printList<UserView>(
        {
          items,
          header: ['NAME', 'ROLE', 'STATE', 'CREATED', 'SIGNED IN'],
          row: (item) => [
            item.name,
            item.role,
            item.disabled === true ? 'disabled' : 'enabled',
            ago(item.createdAtMs, nowMs),
            item.signedInAtMs === undefined ? '' : ago(item.signedInAtMs, nowMs),
          ],
          id: ({ name }) => name,
        },
        options,
      );
    }),
  );
  addFormatOption(user.command('inspect <user...>').description('show users whole')).action(
    action<ListOptions>(async ({ connection, options, args }) => {
      const found = args.map((name) => connection.client.call('getUser', { params: { user: name } }));
      printObjects(await Promise.all(found), options);
    }),
  );
}

function registerUserChanges(user: Command): void {
  user
    .command('create <user>')
    .description('create a user; the password is asked for, or read from standard input')
    .option(`--role <${ROLES}>`, ROLE_HELP, 'viewer')
    .option('--link', LINK_HELP)
    .action(
      action<{ role: UserRole; link?: boolean }>(async ({ connection, options, args }) => {
        const [name = ''] = args;
        const { role, link } = options;
        const body =
          link === true ? { name, role } : { name, role, password: await askSecret(`Password of ${name}`) };
        await connection.client.call('createUser', { body });
        print(link === true ? await passwordLink(connection, name) : name);
      }),
    );
  user
    .command('update <user>')
    .description('change role or password of a user, or shut them out for a while')
    .option(`--role <${ROLES}>`, ROLE_HELP)
    .option('--password', 'set a new password: it is asked for, or read from standard input')
    .option('--link', LINK_HELP)
    .option(
      '--end-sessions',
      'end their browser sessions and CLI logins, and list their remaining API tokens',
    )
    .option('--disable', 'end their sessions and let them in no more')
    .option('--enable', 'let them in again')
    .action(
      action<UserChange>(async ({ connection, options, args }) => {
        const [name = ''] = args;
        const { role, password, disable, enable, link, endSessions } = options;
        if (disable === true && enable === true) {
          throw new SwarmError('invalid_argument', '--disable and --enable exclude each other');
        }
        const isDisabled = disable === true ? true : enable === true ? false : undefined;
        const body = defined<RequestOf<'patchUser'>['body']>({
          role,
          disabled: isDisabled,
          password: password === true ? await askSecret(`New password of ${name}`) : undefined,
        });
        const isChanged = Object.keys(body).length > 0;
        if (!isChanged && link !== true && endSessions !== true) {
          throw new SwarmError(
            'invalid_argument',
            'say what to change: --role, --password, --link, --end-sessions, --disable or --enable',
          );
        }
        if (isChanged) {
          await connection.client.call('patchUser', { params: { user: name }, body });
        }
        if (endSessions === true) {
          const ended = await connection.client.call('endUserSessions', { params: { user: name } });
          remainingTokenNotes(name, ended.remainingTokens).forEach((line) => {
            note(line);
          });
        }
        print(link === true ? await passwordLink(connection, name) : name);
      }),
    );
  user
    .command('rm <user...>')
    .description('remove users with their sessions and tokens')
    .action(
      action(async ({ connection, args }) => {
        for (const name of args) {
          await connection.client.call('removeUser', { params: { user: name } });
          print(name);
        }
      }),
    );
}

function remainingTokenNotes(user: string, tokens: readonly TokenView[] | undefined): string[] {
  if (tokens === undefined) {
    return [
      'The leader runs an older version, which does not end CLI logins. Remove them with "swarm token rm".',
    ];
  }
  const lines = tokens.map(({ id, name, role }) => `  ${shortId(id)}  ${name} (${role})`);
  return lines.length === 0
    ? []
    : [`These API tokens of ${user} still work; "swarm token rm ID" removes one:`, ...lines];
}

async function passwordLink({ client }: Connection, user: string): Promise<string> {
  const { url } = await client.call('createPasswordLink', { params: { user } });
  return url;
}

interface UserChange {
  readonly role?: UserRole;
  readonly password?: boolean;
  readonly link?: boolean;
  readonly endSessions?: boolean;
  readonly disable?: boolean;
  readonly enable?: boolean;
}

function registerTokens(token: Command): void {
  token
    .command('create <name>')
    .description('create a token; it is shown this once')
    .option(`--role <metrics|${ROLES}>`, `metrics reads only /metrics, ${ROLE_HELP}`, 'viewer')
    .option('--days <days>', 'how long it lasts', '90')
    .action(
      action<{ role: Role; days: string }>(async ({ connection, options, args }) => {
        const body = { name: args[0] ?? '', role: options.role, days: Number(options.days) };
        print((await connection.client.call('createToken', { body })).token);
      }),
    );
  addListOptions(
    token.command('ls').description('list tokens: your own, or all for an administrator'),
  ).action(
    action<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listTokens', {});
      printList<TokenView>(
        {
          items,
          header: ['ID', 'NAME', 'ROLE', 'OWNER', 'EXPIRES'],
          row: (item) => [
            shortId(item.id),
            item.name,
            item.role,
            item.ownerName,
            new Date(item.expiresAtMs).toISOString().slice(0, 10),
          ],
          id: ({ id }) => id,
        },
        options,
      );
    }),
  );
  token
    .command('rm <token...>')
    .description('remove tokens: they no longer work on any manager')
    .action(
      action(async ({ connection, args }) => {
        for (const name of args) {
          await connection.client.call('removeToken', { params: { token: name } });
          print(name);
        }
      }),
    );
}
