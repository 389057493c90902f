import { describeUnset, parseEnvFile, variablesBudget } from '@skep/compose';
import type { BodyOf, StackGitDeployed, StackGitView } from '@skep/contract';
import { SwarmError, defined, formatDurationMs, ownValue, parseDurationMs } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { formatMessage, formatResult } from '../../terminal/deployment-text.ts';
import { ago, note, print, printJson, shortId } from '../../terminal/output.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import { waitForDeploy, waitForSync } from '../../wait/stack-deploy.ts';
import { collect, type Command } from '../command.ts';
import { readText } from '../read-bytes.ts';
import { REBUILD_HELP, followSync, parseBuildSetting, parseRebuild, type BuildFlags } from './git-builds.ts';
import { assertStoredVariables, storedGit } from './git-settings.ts';
import { variablesFromFlags, type FileOptions } from './input.ts';
import { renderDrift, renderPlan } from './plan.ts';

/** The flags that locate a stack's Compose files in a Git repository. */
export interface GitOptions {
  readonly git?: string;
  readonly path?: readonly string[];
  readonly ref?: string;
  readonly gitSecret?: string;
  readonly pollInterval?: string;
  readonly webhook?: boolean;
}

interface ChangeOptions
  extends Pick<GitOptions, 'webhook'>, Pick<FileOptions, 'env' | 'envFile'>, BuildFlags {
  /** False for `--no-poll-interval`. */
  readonly pollInterval?: string | false;
  readonly gitSecret?: string | false;
  readonly ref?: string | false;
  readonly path?: readonly string[] | false;
  readonly envRm?: readonly string[];
  readonly prune?: boolean;
  readonly sync?: boolean;
  readonly reset?: boolean;
  readonly stop?: boolean;
  readonly forgetHostKey?: boolean;
  readonly json?: boolean;
}

type Changes = BodyOf<'updateStackGit'>;

/** Adds the Git source flags of `stack deploy` and `stack plan`. */
export function addGitOptions(command: Command): Command {
  return command
    .option(
      '--git <repository>',
      'read the Compose files from a Git repository: https://... or git@host:path',
    )
    .option('--path <path>', 'with --git: Compose file in the repository (repeatable)', collect)
    .option('--ref <name>', 'with --git: branch, tag or commit (default: the default branch)')
    .option('--git-secret <name>', 'with --git: secret that contains user:token, a token or an SSH key');
}

export function addSyncOptions(command: Command): Command {
  return command
    .option(
      '--poll-interval <duration>',
      'with --git: check for new commits at this interval and deploy them, such as 5m',
    )
    .option('--webhook', 'with --git: create a webhook that deploys each push, and print its URL and secret');
}

/** Converts flags to a Git source, or returns undefined without `--git`. @throws SwarmError for conflicting flags. */
export function parseGitSource(
  options: GitOptions & FileOptions & { message?: string },
): BodyOf<'planStackGit'> | undefined {
  const { git, path, ref, gitSecret, pollInterval, webhook, composeFile, message } = options;
  if (git === undefined) {
    if ([path, ref, gitSecret, pollInterval, webhook].some((flag) => flag !== undefined)) {
      throw new SwarmError(
        'invalid_argument',
        '--path, --ref, --git-secret, --poll-interval and --webhook require --git; to change the Git sync of a stack, use "swarm stack git"',
      );
    }
    return undefined;
  }
  if (composeFile !== undefined) {
    const message = '-c cannot be used with --git; use --path to select files in the repository';
    throw new SwarmError('invalid_argument', message);
  }
  if (message !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      '--message cannot be used with --git, because the commit provides the deploy message',
    );
  }
  const variables = explicitVariables(options);
  return defined({
    address: git,
    paths: path === undefined ? undefined : [...path],
    ref,
    secret: gitSecret,
    variables: Object.keys(variables).length === 0 ? undefined : variables,
  });
}

/** Returns only the variables that flags set, because this host's environment is not available to later syncs. */
export function explicitVariables(options: FileOptions): Record<string, string> {
  const variables: Record<string, string> = {};
  const budget = variablesBudget();
  for (const file of options.envFile ?? []) {
    const { values, unset } = parseEnvFile(readText(file), {
      file,
      budget,
      valueOf: (key) => ownValue(process.env, key),
    });
    if (unset.length > 0) {
      note(`warning: ${describeUnset(file, unset)}`);
    }
    Object.assign(variables, Object.fromEntries(values));
  }
  return { ...variables, ...variablesFromFlags(options) };
}

/** Converts flags to the auto-sync settings. */
export function parseSyncOptions({
  pollInterval,
  webhook,
}: GitOptions): Pick<BodyOf<'deployStackGit'>, 'pollIntervalMs' | 'webhook'> {
  return defined({
    pollIntervalMs: pollInterval === undefined ? undefined : parsePollInterval(pollInterval),
    webhook,
  });
}

export function printDeployed({ item, plan, drift, webhook }: StackGitDeployed): void {
  if (plan !== undefined) {
    print(renderPlan(plan));
  }
  print(`commit ${commitOf(item)}`);
  renderDrift(drift ?? []).forEach((line) => print(line));
  if (webhook !== undefined) {
    print(`webhook: ${webhook.url}\nsecret:  ${webhook.secret}`);
    note(
      'The secret is shown only once. If the managers are behind a proxy, use the host of the proxy in the URL.',
    );
  }
}

export function registerGit(stack: Command): void {
  stack
    .command('git <stack>')
    .description('show or change the Git sync of a stack')
    .examples('swarm stack git shop', 'swarm stack git --sync shop', 'swarm stack git --stop shop')
    .option('--sync', 'check the repository now and deploy new commits')
    .option('--reset', 'sync now and revert drift')
    .option('--rebuild', `sync now, ${REBUILD_HELP}`)
    .option('--poll-interval <duration>', 'check for new commits at this interval, such as 5m')
    .option('--no-poll-interval', 'disable polling')
    .option('--ref <name>', 'set the branch, tag or commit')
    .option('--no-ref', 'use the default branch')
    .option('--path <path>', 'set the Compose files in the repository (repeatable)', collect)
    .option('--no-path', 'use the default Compose files')
    .option('-e, --env <name=value>', 'set a variable and keep the others (repeatable)', collect)
    .option('--env-file <path>', 'set the variables of a file and keep the others (repeatable)', collect)
    .option('--env-rm <name>', 'remove a variable (repeatable)', collect)
    .option('--prune', 'remove services that are no longer in the Compose file')
    .option('--no-prune', 'keep services that are no longer in the Compose file')
    .option('--git-secret <name>', 'set the secret that contains the Git credentials')
    .option('--no-git-secret', 'access the repository without credentials')
    .option('--webhook', 'create a webhook, or rotate the secret of the existing webhook')
    .option('--no-webhook', 'remove the webhook')
    .option('--build', 'build the images of services that have a build section')
    .option('--no-build', 'use existing images instead of building')
    .option('--build-node <name>', 'build on this node')
    .option('--no-build-node', 'build on the default build node')
    .option('--build-timeout <duration>', 'set the time limit of each build, such as 30m')
    .option('--forget-host-key', 'discard the stored SSH host key and trust the current key of the server')
    .option('--stop', 'stop syncing; the stack keeps running')
    .option('--json', 'print the Git sync status as JSON')
    .waitOptions('for the deployment')
    .handle<ChangeOptions & WaitFlags>(async ({ connection, options, args }) => {
      const { client } = connection;
      const params = { stack: args[0] ?? '' };
      const rebuild = parseRebuild(options);
      const changes = await resolveChanges(connection, params.stack, options);
      if (options.stop === true) {
        await client.call('removeStackGit', { params });
        print(`Git sync stopped for ${params.stack}. The stack is unchanged.`);
        return;
      }
      const wait = { ...params, flags: options };
      const follow = { ...params, isQuiet: options.quiet };
      if (Object.keys(changes).length > 0) {
        const response = client.call('updateStackGit', { params, body: changes });
        const updated = await followSync(connection, follow, response);
        printDeployed(updated);
        if (updated.plan !== undefined) {
          await waitForDeploy(connection, wait, updated);
        }
      }
      const { sync, reset } = options;
      if (sync === true || reset === true || rebuild === true) {
        const response = client.call('syncStackGit', { params, body: defined({ reset, rebuild }) });
        const synced = await followSync(connection, follow, response);
        printDeployed(synced);
        await waitForSync(connection, wait, synced);
      } else if (Object.keys(changes).length === 0) {
        const { git } = await client.call('getStackGit', { params });
        if (options.json === true) {
          printJson(git);
        } else {
          print(git === null ? noSyncMessage(params.stack) : describeGit(git, Date.now()));
        }
      }
    });
}

/** Returns the patch for the flags, including those that depend on the stored settings. */
async function resolveChanges(
  connection: Connection,
  stack: string,
  options: ChangeOptions,
): Promise<Changes> {
  const changes = parseGitChanges(options);
  if (parseBuildSetting(options, undefined) === undefined && options.envRm === undefined) {
    return changes;
  }
  const stored = await storedGit(connection, stack);
  if (stored !== undefined) {
    assertStoredVariables(options.envRm ?? [], stored);
  }
  return defined({ ...changes, build: parseBuildSetting(options, stored?.build) });
}

function noSyncMessage(stack: string): string {
  return `Stack ${stack} has no Git sync. To set it up, run "swarm stack deploy --git URL ${stack}".`;
}

/** Converts the flags of `swarm stack git` to a patch. */
export function parseGitChanges(options: ChangeOptions): Changes {
  const { pollInterval, ref, path, gitSecret, webhook, forgetHostKey, prune, envRm = [] } = options;
  const variableChanges = {
    ...Object.fromEntries(envRm.map((name) => [name, null])),
    ...explicitVariables(options),
  };
  return defined({
    pollIntervalMs:
      pollInterval === undefined
        ? undefined
        : pollInterval === false
          ? null
          : parsePollInterval(pollInterval),
    ref: ref === false ? null : ref,
    paths: path === false ? null : path && [...path],
    variableChanges: Object.keys(variableChanges).length === 0 ? undefined : variableChanges,
    prune,
    secret: gitSecret === false ? null : gitSecret,
    webhook,
    forgetHostKey,
  });
}

function parsePollInterval(text: string): number {
  const parsed = parseDurationMs(text);
  if (!parsed.ok || parsed.value < 60_000) {
    throw new SwarmError(
      'invalid_argument',
      `--poll-interval "${text}" must be a duration of at least 1m, such as 5m`,
    );
  }
  return parsed.value;
}

/** Describes the source, progress and last error of a Git sync. */
export function describeGit(git: StackGitView, nowMs: number): string {
  const lastPoll =
    git.lastPollAtMs === undefined ? 'none since the last leader change' : ago(git.lastPollAtMs, nowMs);
  const next =
    git.nextPollAtMs === undefined
      ? ''
      : `, next in ${formatDurationMs(Math.max(1000, git.nextPollAtMs - nowMs))}`;
  const interval =
    git.pollIntervalMs === undefined ? undefined : `every ${formatDurationMs(git.pollIntervalMs)}`;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ['repository', git.address],
    ['ref', git.ref ?? 'default branch'],
    ['files', git.paths.join(', ')],
    ...commitLines(git, nowMs),
    [
      'auto-sync',
      [interval, git.webhook && 'on webhook'].filter((trigger) => trigger !== undefined).join(' and ') ||
        'off',
    ],
    ...buildLines(git),
    ['last check', `${lastPoll}${next}`],
    ['webhook', git.webhook?.path],
    ['secret', git.secret],
    ['variables', git.variables.length === 0 ? undefined : git.variables.join(', ')],
    ['host keys', git.hostKeys?.join(', ')],
    ['set up by', `${git.setBy}, ${ago(git.setAtMs, nowMs)}`],
    ['error', git.error && `${git.error.message} (for ${formatDurationMs(nowMs - git.error.sinceMs)})`],
    [
      'note',
      git.isReplaced
        ? 'the stack was deployed from another source; the next commit or --sync replaces that deploy'
        : undefined,
    ],
  ];
  return lines
    .flatMap(([title, text]) => (text === undefined ? [] : [`${`${title}:`.padEnd(12)}${text}`]))
    .join('\n');
}

/** A stored commit may not run, so only a manager without deployments reports it as deployed. */
function commitLines(git: StackGitView, nowMs: number): (readonly [string, string])[] {
  const { deployment, deployedAtMs } = git;
  if (deployment === undefined) {
    return [['commit', `${commitOf(git)}, deployed ${ago(deployedAtMs, nowMs)}`]];
  }
  const other = deployment.commit?.id === git.commit.id ? '' : ` of commit ${formatMessage(deployment)}`;
  // The line of the sync error has the reason why a commit was not stored.
  const result = formatResult(deployment.revision === undefined ? { state: deployment.state } : deployment);
  return [
    ['commit', `${commitOf(git)}, synced ${ago(deployedAtMs, nowMs)}`],
    ['deployment', `${shortId(deployment.id)}${other}, ${result}`],
  ];
}

function buildLines({ build, runningSync }: StackGitView): (readonly [string, string | undefined])[] {
  const timeout = build?.timeoutMs === undefined ? '' : `, timeout ${formatDurationMs(build.timeoutMs)}`;
  const buildId = runningSync?.builds.at(-1);
  const log = buildId === undefined ? '' : ` (swarm builds logs --follow ${shortId(buildId)})`;
  return [
    ['builds', build && `on ${build.node ?? 'the default build node'}${timeout}`],
    ['building', runningSync && `${commitOf(runningSync)}${log}`],
  ];
}

function commitOf({ commit }: Pick<StackGitView, 'commit'>): string {
  return `${commit.id.slice(0, 7)} ${commit.subject}`;
}
