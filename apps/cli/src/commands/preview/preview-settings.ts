import type { BodyOf } from '@skep/contract';
import { SwarmError, defined, parseDurationMs, unwrap } from '@skep/kernel';
import type { PreviewOptions } from '@skep/model';

import { collect, type Command } from '../command.ts';
import { readFirstLine } from '../read-bytes.ts';
import { explicitVariables } from '../stack/git.ts';

type Patch = BodyOf<'updatePreviews'>;

/** `false` comes from a `--no-` flag. */
export interface SettingFlags {
  readonly domain?: string;
  readonly tokenFile?: string;
  readonly token?: boolean;
  readonly forge?: Patch['forge'];
  readonly apiUrl?: string;
  readonly into?: string;
  readonly pullRequests?: boolean;
  readonly baseBranch?: string | false;
  readonly branch?: string[] | false;
  readonly path?: string[] | false;
  readonly env?: string[];
  readonly envFile?: string[];
  readonly envRm?: string[];
  readonly max?: string;
  readonly expireAfter?: string;
  readonly sleepAfter?: string;
  readonly public?: boolean;
  readonly resetPassword?: true;
  readonly basicAuth?: string | false;
  readonly seed?: string | false;
  readonly seedVolume?: string[] | false;
  readonly scrubDump?: string | false;
  readonly scrubLoad?: string;
  readonly scrubService?: string;
  readonly scrub?: string | false;
}

export function addSettingFlags(command: Command): Command {
  return command
    .option('--domain <domain>', 'parent domain of the previews, such as preview.example.com')
    .option('--token-file <file>', 'read the token for the API of the Git server from a file, or - for stdin')
    .option('--no-token', 'remove the token')
    .option('--forge <github|gitlab|gitea>', 'type of the Git server (default: from its host name)')
    .option('--api-url <http-url>', 'address of its API (default: the standard path on its host)')
    .option('--into <name>', 'project of the previews (default: previews)')
    .option('--pull-requests', 'deploy pull requests (default)')
    .option('--no-pull-requests', 'deploy only branches')
    .option('--base-branch <name>', 'deploy only pull requests into this branch')
    .option('--no-base-branch', 'deploy pull requests into all branches')
    .option('--branch <name>', 'set the branches that get a preview, such as feature/* (repeatable)', collect)
    .option('--no-branch', 'deploy no branches')
    .option('--path <path>', 'set the Compose files of the previews (repeatable)', collect)
    .option('--no-path', 'use the Compose files of the stack')
    .option('-e, --env <name=value>', 'set a variable and keep the others (repeatable)', collect)
    .option('--env-file <path>', 'set the variables of a file and keep the others (repeatable)', collect)
    .option('--env-rm <name>', 'remove a variable (repeatable)', collect)
    .option('--max <count>', 'maximum number of previews (default: 10)')
    .option('--expire-after <duration>', 'remove a preview this long after its last push (default: 7d)')
    .option('--sleep-after <duration>', 'idle time until a preview sleeps, or 0 for never (default: 15m)')
    .option('--basic-auth <name>', "secret of the previews' project with user:password lines")
    .option('--no-basic-auth', 'use the generated password')
    .option('--reset-password', 'generate a new password')
    .option('--public', 'serve the previews without a password')
    .option('--no-public', 'require a password (default)')
    .option('--seed <name>', 'start from the latest backup of this stack; requires --scrub or --no-scrub')
    .option('--no-seed', 'start with empty volumes')
    .option('--seed-volume <name>', 'set the volumes whose files previews get (repeatable)', collect)
    .option('--no-seed-volume', 'give previews only the databases of the scrub')
    .option('--scrub <text>', 'shell command that removes personal data from the restored volumes')
    .option('--scrub-service <name>', 'service of the Compose file in which that command runs')
    .option('--scrub-dump <text>', 'shell command that writes the scrubbed data to stdout')
    .option('--scrub-load <text>', 'shell command that loads that data from stdin into the new volumes')
    .option('--no-scrub-dump', 'use the built-in dump and load for PostgreSQL, MySQL and MariaDB')
    .option('--no-scrub', 'give previews the original data of the named volumes');
}

const orNull = <T>(value: T | false | undefined): T | null | undefined => (value === false ? null : value);
const durationOf = (text: string | undefined): number | undefined =>
  text === undefined ? undefined : Math.round(unwrap(parseDurationMs(text)));

type Seed = NonNullable<PreviewOptions['seed']>;

/** A new stack keeps the stored scrub command, but not `--no-scrub`, so that no change exposes personal data by omission. */
function seedOf(flags: SettingFlags, stored: Seed | undefined): Patch['seed'] {
  const { seed, seedVolume, scrub, scrubService, scrubDump, scrubLoad } = flags;
  const details = [seedVolume, scrub, scrubService, scrubDump, scrubLoad];
  if (seed === undefined && details.every((each) => each === undefined)) {
    return undefined;
  }
  const stack = seed ?? stored?.stack;
  if (stack === false || stack === undefined) {
    if (details.some((each) => each !== undefined && each !== false)) {
      throw new SwarmError('invalid_argument', '--seed-volume and the --scrub options require --seed');
    }
    return null;
  }
  return changedSeed(stack, flags, stored);
}

function changedSeed(stack: string, flags: SettingFlags, stored: Seed | undefined): Seed {
  const { seedVolume, scrub } = flags;
  const isStillUnscrubbed = scrub === undefined && stack === stored?.stack && stored.isUnscrubbed === true;
  return defined<Seed>({
    stack,
    volumes: seedVolume === false ? undefined : (seedVolume ?? stored?.volumes),
    scrub: scrub === false ? undefined : scrubOf({ ...flags, scrub }, stored?.scrub),
    isUnscrubbed: scrub === false || isStillUnscrubbed || undefined,
  });
}

function scrubOf(
  flags: Omit<SettingFlags, 'scrub'> & { readonly scrub: string | undefined },
  stored: Partial<NonNullable<Seed['scrub']>> = {},
): Seed['scrub'] {
  const { scrub: command = stored.command, scrubService: service = stored.service } = flags;
  const { scrubDump: dump = stored.dump, scrubLoad: load = stored.load } = flags;
  if ([command, service, dump, load].every((each) => each === undefined)) {
    return undefined;
  }
  if (command === undefined || service === undefined) {
    throw new SwarmError('invalid_argument', '--scrub and --scrub-service require each other');
  }
  return dump === false ? { service, command } : defined({ service, command, dump, load });
}

/** Converts flags to a patch of the stored settings. @throws SwarmError that names the flag. */
export function toPatch(
  flags: SettingFlags,
  stored: (Pick<PreviewOptions, 'seed'> & { readonly variableNames: readonly string[] }) | null,
): Patch {
  const { domain, forge, apiUrl, pullRequests, envRm = [] } = flags;
  const unknown = envRm.find((name) => stored?.variableNames.includes(name) !== true);
  if (unknown !== undefined) {
    throw new SwarmError(
      'not_found',
      `--env-rm: the previews have no variable ${unknown}; see "swarm preview settings"`,
    );
  }
  if (flags.token === false && flags.tokenFile !== undefined) {
    throw new SwarmError('invalid_argument', '--no-token conflicts with --token-file');
  }
  const variableChanges = {
    ...Object.fromEntries(envRm.map((name) => [name, null])),
    ...explicitVariables(flags),
  };
  return defined<Patch>({
    domain,
    token: flags.token === false ? null : readFirstLine(flags.tokenFile),
    forge,
    apiUrl,
    project: flags.into,
    pullRequests,
    baseBranch: orNull(flags.baseBranch),
    branches: flags.branch === false ? [] : flags.branch,
    paths: orNull(flags.path),
    variableChanges: Object.keys(variableChanges).length > 0 ? variableChanges : undefined,
    maxCount: flags.max === undefined ? undefined : Number(flags.max),
    expireAfterMs: durationOf(flags.expireAfter),
    sleepAfterMs: durationOf(flags.sleepAfter),
    isPublic: flags.public,
    resetPassword: flags.resetPassword,
    basicAuth: orNull(flags.basicAuth),
    seed: seedOf(flags, stored?.seed),
  });
}
