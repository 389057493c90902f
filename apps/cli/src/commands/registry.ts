import type { BodyOf, RegistryLoginView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import { DEFAULT_PROJECT, registryName } from '@skep/model';

import type { Connection } from '../connection/connection.ts';
import { ago, note, print, printList, shortId, type ListOptions } from '../terminal/output.ts';
import { promptSecret } from '../terminal/prompts.ts';
import type { Command } from './command.ts';

/** A registry with an optional repository prefix. */
interface RegistryScope {
  readonly registry: string;
  readonly repositories: string | undefined;
}

/** Parses `registry.example.com/team`, or a `docker login` URL such as `https://index.docker.io/v1/`. */
export function parseRegistryScope(text: string): RegistryScope {
  const withoutScheme = text.replace(/^https?:\/\//, '').replace(/\/+$/, '');
  const [host = '', ...rest] = withoutScheme.split('/');
  const registry = registryName(host);
  const isVersion = withoutScheme !== text && /^v[12]$/.test(rest.join('/'));
  return { registry, repositories: rest.length === 0 || isVersion ? undefined : rest.join('/') };
}

const titleOf = ({ registry, repositories }: Pick<RegistryLoginView, 'registry' | 'repositories'>): string =>
  repositories === undefined ? registry : `${registry}/${repositories}`;

const sharingOf = (projects: readonly string[]): string =>
  projects.includes('*')
    ? 'all projects'
    : `projects: ${[...new Set([DEFAULT_PROJECT, ...projects])].join(', ')}`;

interface LoginOptions {
  readonly username?: string;
  readonly credentialHelper?: string;
  readonly shareWith?: string;
}

export function registerRegistry(program: Command): void {
  const group = program.command('registry').description('manage registry credentials');
  registerLogin(group);
  registerLogout(group);
  group
    .command('ls')
    .description('list registry credentials, without passwords')
    .examples('swarm registry ls')
    .listOptions()
    .handle<ListOptions>(async ({ connection, options }) => {
      const { items } = await connection.client.call('listRegistryLogins', {});
      const nowMs = Date.now();
      const services = items.some(({ serviceId }) => serviceId !== undefined)
        ? await connection.client.call('listServices', {})
        : undefined;
      const serviceOf = (id: string): string =>
        services?.items.find((service) => service.id === id)?.spec.name ?? shortId(id);
      const scopeOf = ({ serviceId, projects = [] }: RegistryLoginView): string =>
        serviceId === undefined ? sharingOf(projects) : serviceOf(serviceId);
      printList<RegistryLoginView>(
        {
          items,
          header: ['ID', 'REGISTRY', 'ACCOUNT', 'SCOPE', 'CREATED'],
          row: (item) => [
            shortId(item.id),
            titleOf(item),
            item.helper === undefined ? (item.username ?? 'token') : `docker-credential-${item.helper}`,
            scopeOf(item),
            ago(item.createdAtMs, nowMs),
          ],
          id: ({ id }) => id,
        },
        options,
      );
    });
}

function registerLogin(group: Command): void {
  group
    .command('login <registry>')
    .description(
      'store credentials for a registry or a repository prefix (prompts for the password, or reads it from stdin)',
    )
    .examples(
      'swarm registry login --username ada registry.example.com',
      'swarm registry login --credential-helper ecr-login 123456789012.dkr.ecr.eu-west-1.amazonaws.com',
    )
    .option('-u, --username <name>', 'registry username')
    .option(
      '--credential-helper <name>',
      'get short-lived credentials by running docker-credential-NAME on the managers',
    )
    .option(
      '--share-with <names>',
      'projects that may use them in addition to the default project, separated by commas, or "*"',
    )
    .handle<LoginOptions>(async ({ connection, options, args }) => {
      const scope = parseRegistryScope(args[0] ?? '');
      const { username, credentialHelper: helper } = options;
      if ((username === undefined) === (helper === undefined)) {
        throw new SwarmError('invalid_argument', 'specify exactly one of --username and --credential-helper');
      }
      const credentials =
        username === undefined
          ? undefined
          : { username, password: await promptSecret(`Password for ${username} at ${scope.registry}`) };
      if (credentials !== undefined) {
        await verifyCredentials(connection, scope.registry, credentials);
      }
      const projects = options.shareWith?.split(',').filter((name) => name !== '');
      const body = defined<BodyOf<'createRegistryLogin'>>({ ...scope, credentials, helper, projects });
      await connection.client.call('createRegistryLogin', { body });
      print(titleOf(body));
    });
}

/** Verifies the credentials through the local engine, if any, so that a wrong password fails before the next pull. */
async function verifyCredentials(
  connection: Connection,
  registry: string,
  credentials: { readonly username: string; readonly password: string },
): Promise<void> {
  if (connection.target.kind !== 'socket') {
    note('The credentials were not verified. To verify them, run the command on a node.');
    return;
  }
  await connection.engine('POST', '/auth', { ...credentials, serveraddress: registry });
}

function registerLogout(group: Command): void {
  group
    .command('logout <registry...>')
    .description('remove registry credentials by registry or ID; running tasks are not affected')
    .examples('swarm registry logout registry.example.com')
    .handle(async ({ connection: { client }, args }) => {
      const { items } = await client.call('listRegistryLogins', {});
      for (const name of args) {
        const title = titleOf(defined(parseRegistryScope(name)));
        const found =
          items.find((item) => item.serviceId === undefined && titleOf(item) === title) ??
          items.find(({ id }) => id === name || shortId(id) === name);
        if (found === undefined) {
          throw new SwarmError('not_found', `no credentials found for ${name}; see "swarm registry ls"`);
        }
        await client.call('removeRegistryLogin', { params: { login: found.id } });
        print(titleOf(found));
      }
    });
}
