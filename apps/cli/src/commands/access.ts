import type { RequestOf, ResponseOf, TokenView, UserView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import type { UserRole } from '@skep/model';

import type { Connection } from '../connection/connection.ts';
import { ownersOf } from '../connection/project.ts';
import { ago, note, print, printList, shortId, type ListOptions } from '../terminal/output.ts';
import { promptSecret } from '../terminal/prompts.ts';
import { collect, type Command } from './command.ts';
import { formatLimit, limitOf, roleOf } from './project/limit.ts';

const ROLES = 'viewer|operator|deployer|admin|none';
const LINK_HELP = 'print a single-use link for the user to set a password (valid for 3 days)';
const ROLE_HELP =
  'viewer can read, operator can also scale and restart, deployer can also deploy, admin has full access';
const USER_ROLE_HELP = `role in the cluster and the default project: ${ROLE_HELP}, none has only the roles that projects bind`;

/** Registers `swarm user`, `swarm token` and `swarm setup-link`. */
export function registerAccess(program: Command): void {
  const user = program.command('user').description('manage users');
  registerUserLists(user);
  registerUserCreate(user);
  registerUserChanges(user);
  registerTokens(program.command('token').description('manage API tokens'));
  program
    .command('setup-link')
    .description('print a single-use link that creates an administrator (requires root on a manager)')
    .examples('swarm setup-link')
    .handle(async ({ connection }) => {
      print((await connection.client.call('createSetupToken', {})).url);
    });
}

function registerUserLists(user: Command): void {
  user
    .command('ls')
    .description('list users')
    .examples('swarm user ls')
    .listOptions('names')
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listUsers', {});
      const nowMs = Date.now();
      printList<UserView>(
        {
          items,
          header: ['NAME', 'ROLE', 'STATE', 'CREATED', 'SIGNED IN', 'SECOND FACTOR', 'GROUPS'],
          row: (item) => [
            item.name,
            item.isProjectMember === true ? 'none' : item.role,
            item.disabled === true ? 'disabled' : item.ssoError === undefined ? 'enabled' : 'suspended',
            ago(item.createdAtMs, nowMs),
            item.signedInAtMs === undefined ? '' : ago(item.signedInAtMs, nowMs),
            describeSecondFactors(item),
            (item.groups ?? []).join(', '),
          ],
          id: ({ name }) => name,
        },
        options,
      );
    });
  user
    .command('inspect <user...>')
    .description('show detailed information on users')
    .examples('swarm user inspect ada')
    .handleInspect(({ client }, name) => client.call('getUser', { params: { user: name } }));
}

function describeSecondFactors({ secondFactors = [], mustEnroll, sso }: UserView): string {
  if (sso !== undefined) {
    return 'provider';
  }
  return mustEnroll === true ? 'setup required' : secondFactors.join(', ') || 'none';
}

function registerUserCreate(user: Command): void {
  user
    .command('create <user>')
    .description('create a user (prompts for the password, or reads it from stdin)')
    .examples(
      'swarm user create --role deployer ada',
      'swarm user create --link ada',
      'swarm user create --role none --group developers --link grace',
    )
    .option(`--role <${ROLES}>`, USER_ROLE_HELP, 'viewer')
    .option(
      '--group <name>',
      'add the user to a group, to which projects can bind roles (repeatable)',
      collect,
    )
    .option('--link', LINK_HELP)
    .handle<{ role: UserRole | 'none'; group?: string[]; link?: boolean }>(
      async ({ connection, options, args }) => {
        const [name = ''] = args;
        const { role, group: groups, link } = options;
        const password = link === true ? undefined : await promptSecret(`Password for ${name}`);
        const body = defined<RequestOf<'createUser'>['body']>({ name, role, groups, password });
        await connection.client.call('createUser', { body });
        print(link === true ? await createPasswordLink(connection, name) : name);
      },
    );
}

function registerUserChanges(user: Command): void {
  user
    .command('update <user>')
    .description('update the role, groups or password of a user, or disable the user')
    .examples('swarm user update --password ada', 'swarm user update --role operator ada')
    .option(`--role <${ROLES}>`, USER_ROLE_HELP)
    .option(
      '--group <name>',
      'set the groups of the user (repeatable; replaces the previous groups)',
      collect,
    )
    .option('--no-group', 'remove the user from all groups')
    .option('--password', 'set a new password (prompts for it, or reads it from stdin)')
    .option('--link', LINK_HELP)
    .option(
      '--revoke-sessions',
      "revoke the user's browser sessions, CLI logins, API tokens and client certificates",
    )
    .option(
      '--reset-second-factor',
      "remove the user's second factors and recovery codes, and revoke their sessions",
    )
    .option('--disable', 'disable the user and revoke their sessions')
    .option('--enable', 'enable a disabled user')
    .handle<UserUpdateOptions>(async ({ connection, options, args }) => {
      const [name = ''] = args;
      const { role, password, disable, enable, link, revokeSessions, resetSecondFactor } = options;
      if (disable === true && enable === true) {
        throw new SwarmError('invalid_argument', '--disable and --enable cannot be used together');
      }
      const isDisabled = disable === true ? true : enable === true ? false : undefined;
      const body = defined<RequestOf<'patchUser'>['body']>({
        role,
        groups: options.group === false ? [] : options.group,
        disabled: isDisabled,
        password: password === true ? await promptSecret(`New password for ${name}`) : undefined,
      });
      const isChanged = Object.keys(body).length > 0;
      if (!isChanged && ![link, revokeSessions, resetSecondFactor].includes(true)) {
        throw new SwarmError(
          'invalid_argument',
          'nothing to update; use --role, --group, --password, --link, --revoke-sessions, --reset-second-factor, --disable or --enable',
        );
      }
      if (isChanged) {
        await connection.client.call('patchUser', { params: { user: name }, body });
      }
      if (resetSecondFactor === true) {
        await connection.client.call('resetSecondFactor', { params: { user: name } });
      }
      if (revokeSessions === true) {
        const revoked = await connection.client.call('endUserSessions', { params: { user: name } });
        revocationNotes(name, revoked).forEach((line) => {
          note(line);
        });
      }
      print(link === true ? await createPasswordLink(connection, name) : name);
    });
  user
    .command('rm <user...>')
    .description('remove users, with their sessions and API tokens')
    .examples('swarm user rm ada')
    .handleRemove(({ client }, name) => client.call('removeUser', { params: { user: name } }));
}

function revocationNotes(
  user: string,
  { revokedTokens = [], remainingTokens = [] }: ResponseOf<'endUserSessions'>,
): string[] {
  const list = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`)];
  return [
    ...list(`Revoked these API tokens and client certificates of ${user}:`, revokedTokens),
    ...list(
      `These API tokens of ${user} are still valid. Remove one with "swarm token rm ID":`,
      remainingTokens.map((token) => `${shortId(token.id)}  ${token.name} (${roleOf(token)})`),
    ),
  ];
}

async function createPasswordLink({ client }: Connection, user: string): Promise<string> {
  const { url } = await client.call('createPasswordLink', { params: { user } });
  return url;
}

interface UserUpdateOptions {
  readonly role?: UserRole | 'none';
  readonly group?: string[] | false;
  readonly password?: boolean;
  readonly link?: boolean;
  readonly revokeSessions?: boolean;
  readonly resetSecondFactor?: boolean;
  readonly disable?: boolean;
  readonly enable?: boolean;
}

function registerTokens(token: Command): void {
  const create = token.command('create <name>');
  create
    .description('create an API token and print it once')
    .examples(
      'swarm token create --role deployer --days 90 ci',
      'swarm token create --project staging --stack shop shop-ci',
    )
    .option(
      '--role <name>',
      `role: metrics can read only /metrics, ${ROLE_HELP}; with --project, also a custom role (default: viewer, or deployer with --stack)`,
    )
    .option(
      '--project <name>',
      'limit the token to this project; the project of a context or of SKEP_PROJECT does not limit it',
    )
    .option('--stack <name>', 'limit the token to building, deploying and watching this stack')
    .option('--days <days>', 'number of days until the token expires', '90')
    .handle<{ role?: string; stack?: string; days: string }>(async ({ connection, options, args }) => {
      const { stack, role = stack === undefined ? 'viewer' : 'deployer', days } = options;
      const [owner] = await ownersOf(connection, stack === undefined ? [] : [stack]);
      const project = limitOf(create, 'token', owner);
      const body = defined<RequestOf<'createToken'>['body']>({
        name: args[0] ?? '',
        role,
        project,
        stack,
        days: Number(days),
      });
      print((await connection.client.call('createToken', { body })).token);
    });
  token
    .command('ls')
    .description('list your API tokens (an admin sees all tokens)')
    .examples('swarm token ls')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listTokens', {});
      printList<TokenView>(
        {
          items,
          header: ['ID', 'NAME', 'ROLE', 'OWNER', 'EXPIRES', 'LIMIT'],
          row: (item) => [
            shortId(item.id),
            item.name,
            roleOf(item),
            item.ownerName,
            new Date(item.expiresAtMs).toISOString().slice(0, 10),
            formatLimit(item),
          ],
          id: ({ id }) => id,
        },
        options,
      );
    });
  token
    .command('rm <token...>')
    .description('revoke API tokens')
    .examples('swarm token rm ci')
    .handleRemove(({ client }, name) => client.call('removeToken', { params: { token: name } }));
}
