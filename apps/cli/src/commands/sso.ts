import type { BodyOf, SsoView } from '@skep/contract';
import { SwarmError, defined, errorMessage, formatDurationMs } from '@skep/kernel';
import { UserRole } from '@skep/model';

import { parseMilliseconds } from '../flags/parse.ts';
import { ago, print, printObject } from '../terminal/output.ts';
import { promptSecret, requireConfirmation } from '../terminal/prompts.ts';
import { collect, type Command } from './command.ts';
import { readFirstLine, readText } from './read-bytes.ts';

type Changes = BodyOf<'patchSso'>;

/** The `--no-` form of a repeatable flag leaves false. */
type ListFlag = readonly string[] | false;

interface SetOptions {
  readonly issuer?: string;
  readonly clientId?: string;
  readonly clientSecret?: boolean;
  readonly clientSecretFile?: string;
  readonly displayName?: string;
  readonly caFile?: string | false;
  readonly consoleUrl?: ListFlag;
  readonly scope?: ListFlag;
  readonly promptConsent?: boolean;
  readonly usernameClaim?: string;
  readonly groupsClaim?: ListFlag;
  readonly allowedGroup?: ListFlag;
  readonly allowedDomain?: ListFlag;
  readonly roleMapping?: ListFlag;
  readonly checkInterval?: string;
  readonly gracePeriod?: string;
}

export function registerSso(program: Command): void {
  const group = program.command('sso').description('manage single sign-on (OpenID Connect)');
  registerSet(group);
  group
    .command('status')
    .description('show the single sign-on settings and the result of the last check')
    .examples('swarm sso status', 'swarm sso status --format json')
    .option('-f, --format <format>', "output format: json, or a Go template such as '{{.issuer}}'")
    .handle<{ format?: string }>(async ({ connection, options: { format } }) => {
      const { item } = await connection.client.call('getSso', {});
      if (format !== undefined) {
        printObject(item, format);
      } else if (item === null) {
        print('Single sign-on is not configured. Set it up with: swarm sso set');
      } else {
        printStatus(item);
      }
    });
  group
    .command('test')
    .description('test the connection to the identity provider')
    .examples('swarm sso test')
    .handle(async ({ connection }) => {
      printTestResult(await connection.client.call('testSso', {}));
    });
  group
    .command('rm')
    .description('turn off single sign-on and end the access of its users')
    .examples('swarm sso rm')
    .option('-y, --yes', 'do not prompt for confirmation')
    .handle<{ yes?: boolean }>(async ({ connection, options }) => {
      await requireConfirmation('End the access of all users of the identity provider?', options);
      await connection.client.call('removeSso', {});
      print('Single sign-on is off. Its users have no access; remove them with "swarm user rm".');
    });
}

function registerSet(group: Command): void {
  group
    .command('set')
    .description('set up or change single sign-on, and test it (a repeatable flag replaces its list)')
    .examples(
      'swarm sso set --issuer https://login.example.com/realms/company --client-id skep --client-secret',
      'swarm sso set --role-mapping platform=admin --role-mapping developers=viewer',
    )
    .option('--issuer <http-url>', 'issuer URL of the provider')
    .option('--client-id <name>', 'client ID')
    .option('--client-secret', 'set the client secret (prompts for it, or reads it from stdin)')
    .option('--no-client-secret', 'remove the client secret, for a public client')
    .option('--client-secret-file <file>', 'read the client secret from a file')
    .option('--display-name <name>', 'name of the provider on the sign-in button')
    .option('--ca-file <file>', 'CA certificate of the provider')
    .option('--console-url <url>', 'address of the console at which users sign in (repeatable)', collect)
    .option('--scope <name>', 'scope to request instead of the automatic ones (repeatable)', collect)
    .option('--prompt-consent', 'send prompt=consent, which some providers require for a refresh token')
    .option('--no-prompt-consent', 'do not send prompt=consent')
    .option('--username-claim <name>', 'claim that names a new user')
    .option('--groups-claim <name>', 'claim that lists the groups of a user (repeatable)', collect)
    .option('--allowed-group <group>', 'admit only members of this group (repeatable)', collect)
    .option('--allowed-domain <domain>', 'admit only verified accounts of this domain (repeatable)', collect)
    .option(
      '--role-mapping <key=value>',
      'map a group to a cluster role, as group=role (repeatable)',
      collect,
    )
    .option('--check-interval <duration>', 'time between verifications of each user, from 10s to 24h')
    .option(
      '--grace-period <duration>',
      'how long a user keeps access without a verification, from 1m to 720h',
    )
    .option('--no-ca-file', "trust the host's CA certificates")
    .option('--no-console-url', "use the console's domain and the addresses of the managers")
    .option('--no-scope', 'select the scopes automatically')
    .option('--no-groups-claim', 'ignore groups')
    .option('--no-allowed-group', 'admit only users with a mapped role or a role in a project')
    .option('--no-allowed-domain', 'do not check the domain')
    .option('--no-role-mapping', 'remove all role mappings')
    .handle<SetOptions>(async ({ connection: { client }, options }) => {
      const body = defined<Changes>({ ...toChanges(options), clientSecret: await readSecret(options) });
      const { item } = await client.call('patchSso', { body });
      print(
        `Settings saved. Register these redirect URIs at the provider:\n  ${item.redirectUris.join('\n  ')}`,
      );
      const result = await client.call('testSso', {}).catch((cause: unknown) => {
        const message = `the settings were saved, but their test failed: ${errorMessage(cause)}`;
        throw new SwarmError('failed_precondition', message, { cause });
      });
      printTestResult(result);
    });
}

function toChanges(options: SetOptions): Changes {
  const { issuer, clientId, displayName, usernameClaim, caFile } = options;
  const list = (values: ListFlag | undefined): string[] | undefined =>
    values === false ? [] : values?.slice();
  return {
    issuer,
    clientId,
    displayName,
    usernameClaim,
    caPem: caFile === false ? '' : caFile && readText(caFile),
    consoleUrls: list(options.consoleUrl)?.map((url) => url.replace(/\/$/, '')),
    scopes: list(options.scope),
    promptsForConsent: options.promptConsent,
    groupsClaims: list(options.groupsClaim),
    allowedGroups: list(options.allowedGroup),
    allowedDomains: list(options.allowedDomain)?.map((domain) => domain.toLowerCase()),
    roleMappings: list(options.roleMapping)?.map(parseRoleMapping),
    checkIntervalMs: parseMilliseconds('--check-interval', options.checkInterval),
    gracePeriodMs: parseMilliseconds('--grace-period', options.gracePeriod),
  };
}

/** The name of an LDAP group contains `=` too, so the last one separates the role. */
function parseRoleMapping(text: string): { group: string; role: UserRole } {
  const at = text.lastIndexOf('=');
  const role = UserRole.safeParse(text.slice(at + 1)).data;
  if (at < 1 || role === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `--role-mapping "${text}" must be GROUP=ROLE, with one of the roles ${UserRole.options.join(', ')}`,
    );
  }
  return { group: text.slice(0, at), role };
}

async function readSecret({ clientSecret, clientSecretFile }: SetOptions): Promise<string | undefined> {
  if (clientSecret === false) {
    return '';
  }
  const secret =
    readFirstLine(clientSecretFile) ??
    (clientSecret === true ? await promptSecret('Client secret') : undefined);
  if (secret === '') {
    throw new SwarmError(
      'invalid_argument',
      'the client secret is empty; use --no-client-secret for a public client',
    );
  }
  return secret;
}

function printTestResult({ scopes }: { readonly scopes: readonly string[] }): void {
  print(`The connection test passed. A sign-in requests the scopes: ${scopes.join(' ')}`);
}

function printStatus(sso: SsoView): void {
  const list = (values: readonly string[], empty: string): string => values.join(', ') || empty;
  const healthy =
    sso.checkedAtMs === undefined ? 'pending' : `healthy, checked ${ago(sso.checkedAtMs, Date.now())}`;
  const rows = {
    Status: sso.error === undefined ? healthy : `failed: ${sso.error}`,
    Issuer: sso.issuer,
    'Client ID': sso.clientId,
    'Client secret': sso.hasClientSecret ? 'set' : 'none',
    'CA certificate': sso.caPem === undefined ? 'system' : 'custom',
    'Redirect URIs': list(sso.redirectUris, 'none'),
    Scopes: list(sso.scopes, 'automatic'),
    'Consent prompt': sso.promptsForConsent ? 'on' : 'off',
    'Username claim': sso.usernameClaim,
    'Groups claims': list(sso.groupsClaims, 'none'),
    'Allowed groups': list(sso.allowedGroups, 'none; users need a mapped role or a role in a project'),
    'Allowed domains': list(sso.allowedDomains, 'all'),
    'Role mappings': list(
      sso.roleMappings.map(({ group, role }) => `${group}=${role}`),
      'none',
    ),
    'Check interval': formatDurationMs(sso.checkIntervalMs),
    'Grace period': formatDurationMs(sso.gracePeriodMs),
  };
  Object.entries(rows).forEach(([name, value]) => print(`${name}:`.padEnd(17) + value));
}
