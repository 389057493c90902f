import type { Command } from 'commander';

import { describeUnset, parseEnvFile } from '@skep/compose';
import type { BodyOf, StackGitDeployed, StackGitView } from '@skep/contract';
import { SwarmError, defined, formatDurationMs, parseDurationMs } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { ago, note, print, printJson } from '../output.ts';
import { action, collect } from '../run.ts';
import { flaggedVariables, readText, type FileOptions } from './stack-input.ts';
import { renderPlan } from './stack-plan.ts';

/** The flags that say where a stack's files are in git. */
export interface GitOptions {
  readonly git?: string;
  readonly path?: readonly string[];
  readonly ref?: string;
  readonly gitSecret?: string;
  readonly every?: string;
  readonly webhook?: boolean;
}

interface ChangeOptions extends Omit<GitOptions, 'every' | 'gitSecret'> {
  /** False: `--no-every`. */
  readonly every?: string | false;
  readonly gitSecret?: string | false;
  readonly now?: boolean;
  readonly reset?: boolean;
  readonly stop?: boolean;
  readonly forgetHostKey?: boolean;
  readonly json?: boolean;
}

type Changes = BodyOf<'updateStackGit'>;

/** The flags of deploy and plan for files that are in a repository. */
export function withGitOptions(command: Command): Command {
  return command
    .option(
      '--git <repository>',
      'take the files from this repository: https://..., or git@host:path for SSH',
    )
    .option('--path <path>', 'compose file in the repository; several as with -c (with --git)', collect)
    .option('--ref <name>', 'branch, tag or commit (with --git; default: the branch that the server names)')
    .option('--git-secret <name>', 'cluster secret with user:token, a token or an SSH key (with --git)');
}

export function withFollowOptions(command: Command): Command {
  return command
    .option('--every <duration>', 'look for new commits so often, and deploy them: 5m (with --git)')
    .option('--webhook', 'print an address and a secret for a webhook that deploys each push (with --git)');
}

/** What a deploy or plan from git sends; undefined when the files are here. @throws SwarmError for flags that do not fit. */
export function readGitPlace(
  options: GitOptions & FileOptions & { message?: string },
): BodyOf<'planStackGit'> | undefined {
  const { git, path, ref, gitSecret, every, webhook, composeFile, message, build } = options;
  if (git === undefined) {
    if ([path, ref, gitSecret, every, webhook].some((flag) => flag !== undefined)) {
      throw new SwarmError(
        'invalid_argument',
        '--path, --ref, --git-secret, --every and --webhook need --git with the address of the repository; "swarm stack git" changes what a stack follows',
      );
    }
    return undefined;
  }
  if (composeFile !== undefined) {
    const message = 'files come from --git or from here: name those in the repository with --path, not -c';
    throw new SwarmError('invalid_argument', message);
  }
  if (build === true) {
    const message =
      '--build needs the files here, as managers build nothing: check the repository out, and deploy its files with -c';
    throw new SwarmError('invalid_argument', message);
  }
  if (message !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      'the message of a deploy from git is its commit: leave --message out',
    );
  }
  const variables = givenVariables(options);
  return defined({
    address: git,
    paths: path === undefined ? undefined : [...path],
    ref,
    secret: gitSecret,
    variables: Object.keys(variables).length === 0 ? undefined : variables,
  });
}

/** Only what the flags give: this host's environment is not there when the next commit comes. */
function givenVariables(options: FileOptions): Record<string, string> {
  const variables: Record<string, string> = {};
  for (const file of options.envFile ?? []) {
    const { values, unset } = parseEnvFile(readText(file), { valueOf: (key) => process.env[key] });
    if (unset.length > 0) {
      note(`warning: ${describeUnset(file, unset)}`);
    }
    Object.assign(variables, Object.fromEntries(values));
  }
  return { ...variables, ...flaggedVariables(options) };
}

/** How a stack is to follow the repository. */
export function readFollowing({
  every,
  webhook,
}: GitOptions): Pick<BodyOf<'deployStackGit'>, 'everyMs' | 'webhook'> {
  return defined({ everyMs: every === undefined ? undefined : readEvery(every), webhook });
}

/** Deploys from a repository, which the stack follows from then on. */
export async function deployFromGit(
  { client }: Connection,
  stack: string,
  body: BodyOf<'deployStackGit'>,
): Promise<void> {
  printDeployed(await client.call('deployStackGit', { params: { stack }, body }));
}

function printDeployed({ item, plan, webhook }: StackGitDeployed): void {
  if (plan !== undefined) {
    print(renderPlan(plan));
  }
  print(`commit ${commitOf(item)}`);
  if (webhook !== undefined) {
    print(`webhook: ${webhook.url}\nsecret:  ${webhook.secret}`);
    note('The secret is shown only now. Behind a proxy the address begins with the name of the proxy.');
  }
}

/** `swarm stack git`: what a stack follows, and changes to that. */
export function registerGit(stack: Command): void {
  stack
    .command('git <stack>')
    .description('show the git repository that a stack follows, or change how it does')
    .option('--now', 'look now, and deploy what is new')
    .option('--reset', 'look now, and undo what others changed since the last deploy')
    .option('--every <duration>', 'look so often: 5m')
    .option('--no-every', 'look on no schedule')
    .option('--ref <name>', 'follow another branch or tag')
    .option('--path <path>', 'take other compose files of the repository', collect)
    .option('--git-secret <name>', 'take other credentials')
    .option('--no-git-secret', 'take none: the repository is public')
    .option('--webhook', 'make a webhook, or a new secret for the one there is')
    .option('--no-webhook', 'end the webhook')
    .option('--forget-host-key', 'trust the key that the SSH server has now')
    .option('--stop', 'follow it no more; the stack stays')
    .option('--json', 'as JSON')
    .action(
      action<ChangeOptions>(async ({ connection: { client }, options, args }) => {
        const params = { stack: args[0] ?? '' };
        const changes = readChanges(options);
        if (options.stop === true) {
          await client.call('removeStackGit', { params });
          print(`${params.stack} stays as it is, and follows git no more.`);
          return;
        }
        if (Object.keys(changes).length > 0) {
          printDeployed(await client.call('updateStackGit', { params, body: changes }));
        }
        const { now, reset } = options;
        if (now === true || reset === true) {
          printDeployed(await client.call('lookAtStackGit', { params, body: defined({ reset }) }));
        } else if (Object.keys(changes).length === 0) {
          const { git } = await client.call('getStackGit', { params });
          if (options.json === true) {
            printJson(git);
          } else {
            print(git === null ? followsNone(params.stack) : describeGit(git, Date.now()));
          }
        }
      }),
    );
}

function followsNone(stack: string): string {
  return `${stack} follows no git repository; "swarm stack deploy --git ADDRESS ${stack}" makes it do so.`;
}

/** What the flags of `swarm stack git` ask to change. */
export function readChanges(options: ChangeOptions): Changes {
  const { every, ref, path, gitSecret, webhook, forgetHostKey } = options;
  return defined({
    everyMs: every === undefined ? undefined : every === false ? null : readEvery(every),
    ref,
    paths: path === undefined ? undefined : [...path],
    secret: gitSecret === false ? null : gitSecret,
    webhook,
    forgetHostKey,
  });
}

function readEvery(text: string): number {
  const parsed = parseDurationMs(text);
  if (!parsed.ok || parsed.value < 60_000) {
    throw new SwarmError(
      'invalid_argument',
      `--every: "${text}" must be a duration of a minute or more, such as 5m`,
    );
  }
  return parsed.value;
}

/** For people: where from, how far, and what is wrong. */
export function describeGit(git: StackGitView, nowMs: number): string {
  const looked = git.lookedAtMs === undefined ? 'not since the leader changed' : ago(git.lookedAtMs, nowMs);
  const next =
    git.nextLookAtMs === undefined
      ? ''
      : `, next in ${formatDurationMs(Math.max(1000, git.nextLookAtMs - nowMs))}`;
  const every = git.everyMs === undefined ? undefined : `every ${formatDurationMs(git.everyMs)}`;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ['repository', git.address],
    ['reference', git.ref ?? 'the default branch'],
    ['files', git.paths.join(', ')],
    ['commit', `${commitOf(git)}, deployed ${ago(git.deployedAtMs, nowMs)}`],
    [
      'looks',
      [every, git.webhook && 'by webhook'].filter((way) => way !== undefined).join(' and ') || 'when asked',
    ],
    ['last look', `${looked}${next}`],
    ['webhook', git.webhook?.path],
    ['secret', git.secret],
    ['variables', git.variables.length === 0 ? undefined : git.variables.join(', ')],
    ['host keys', git.hostKeys?.join(', ')],
    ['set up by', `${git.setBy}, ${ago(git.setAtMs, nowMs)}`],
    ['error', git.error && `${git.error.message} (since ${formatDurationMs(nowMs - git.error.sinceMs)})`],
    [
      'note',
      git.isReplaced
        ? 'another text was deployed since; the next commit, or --now, takes its place'
        : undefined,
    ],
  ];
  return lines
    .flatMap(([title, text]) => (text === undefined ? [] : [`${`${title}:`.padEnd(12)}${text}`]))
    .join('\n');
}

function commitOf({ commit }: Pick<StackGitView, 'commit'>): string {
  return `${commit.id.slice(0, 7)} ${commit.subject}`;
}
