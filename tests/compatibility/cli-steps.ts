import type { UserRole } from '@skep/model';

import { GIT_URL, PASSWORD } from './client-lab.ts';

export interface StepOptions {
  /** Standard input. Even if it is empty, the command runs in its own process. */
  readonly input?: string;
  readonly output?: RegExp;
  /** Repeat the command until it succeeds and its output matches. */
  readonly polls?: boolean;
  /** Releases without this command do not have the feature. */
  readonly requires?: string;
}

/**
 * One command line. The caller is the lowest role that may run it, or a host whose socket it needs. In `args` and
 * `input`, `$NAME` is a variable of the test, and `@name` is a file of the client lab.
 */
export type CliStep = readonly [
  caller: UserRole | 'h1' | 'h2',
  command: string,
  args?: string,
  options?: StepOptions,
];

/** Commands that no step runs, with the reason. */
export const COMMANDS_WITHOUT_STEP: readonly (readonly [RegExp, string])[] = [
  [/^(init|login)$/, 'run by the setup of clients.itest.ts'],
  [/^restore$/, 'run by stored-data.itest.ts'],
  [/^machine /, 'manages a local virtual machine and sends no request to a manager'],
  [/^node (add|join-by-request)$/, 'installs a package on another host over SSH'],
];

const COMPOSE = '--compose-file @shop/compose.yaml';

const payloadSteps = (noun: 'secret' | 'config'): CliStep[] => [
  ['deployer', `${noun} create`, 'cli @value'],
  ['viewer', `${noun} ls`, '', { output: /\bcli\b/ }],
  ['viewer', `${noun} inspect`, 'cli', { output: /"cli"/ }],
  ['deployer', `${noun} rotate`, 'cli @next-value'],
  ...(noun === 'secret' ? [['deployer', 'secret compare', 'cli @next-value'] as const] : []),
  ['deployer', `${noun} rm`, 'cli'],
];

/** The steps run in this order. A release runs those whose command it has. h2 is not in the cluster at first. */
export const CLI_STEPS: readonly CliStep[] = [
  ['admin', 'join-token', 'worker', { output: /SWMTKN/ }],
  ['h2', 'join', '--token $JOIN_TOKEN $MANAGER:2377'],
  ['viewer', 'node ls', '', { output: /h2.*ready/i, polls: true }],
  ['viewer', 'node inspect', 'h2', { output: /"worker"/ }],
  ['viewer', 'node ps', 'h1', { output: /web\.1/ }],
  ['operator', 'node update', '--availability pause h2'],
  ['operator', 'node drain', 'h2'],
  ['operator', 'node activate', 'h2'],
  ['admin', 'node promote', 'h1'],
  ['admin', 'node demote', 'h2'],
  ['h1', 'info', '', { output: /manager/ }],
  ['viewer', 'ca', '', { output: /BEGIN CERTIFICATE/ }],
  ['viewer', 'version'],
  ['h1', 'doctor', '', { output: /history database: ok/ }],
  ['viewer', 'events', '', { output: /h2/, polls: true }],
  ['viewer', 'top', '', { output: /h1/ }],

  ['deployer', 'service create', '--name cli --replicas 1 --constraint node.hostname==none --detach $IMAGE'],
  ['viewer', 'service ps', 'cli', { output: /pending/i, polls: true }],
  ['viewer', 'why', 'cli', { output: /node\.hostname/ }],
  ['deployer', 'service update', '--env-add A=b --detach cli'],
  ['viewer', 'service inspect', 'cli', { output: /"updating"/, polls: true }],
  ['operator', 'service pause', 'cli'],
  ['operator', 'service resume', '--detach cli'],
  ['operator', 'service scale', 'cli=0'],
  ['viewer', 'service versions', 'cli'],
  ['operator', 'service rollback', '--detach cli'],
  ['operator', 'service restart', '--detach cli'],
  ['deployer', 'service pull', '--detach cli'],
  ['viewer', 'service export', 'cli', { output: /services:/ }],
  ['deployer', 'service rm', 'cli'],
  ['viewer', 'service ls', '', { output: /web.*1\/1/, input: '' }],
  ['viewer', 'service logs', 'web', { output: /hello/ }],
  ['viewer', 'logs', 'web', { output: /hello/ }],
  ['viewer', 'task ls', '', { output: /web\.1/ }],
  ['viewer', 'ps', '', { output: /web\.1/ }],
  ['viewer', 'task inspect', '$TASK', { output: /"running"/ }],
  ['deployer', 'exec', '--interactive web.1 cat', { input: 'typed', output: /^typed$/ }],

  ['deployer', 'stack plan', `${COMPOSE} cli`, { output: /cli_idle/ }],
  ['deployer', 'stack deploy', `${COMPOSE} cli`],
  ['deployer', 'stack diff', `${COMPOSE} cli`],
  ['viewer', 'stack ls', '', { output: /\bcli\b/ }],
  ['viewer', 'stack services', 'cli', { output: /cli_idle/ }],
  ['viewer', 'stack ps', 'cli'],
  ['viewer', 'stack logs', 'cli'],
  ['viewer', 'stack history', 'cli'],
  ['deployer', 'stack config', 'cli', { output: /idle:/ }],
  ['deployer', 'stack export', 'cli', { output: /idle:/ }],
  ['deployer', 'stack rollback', '--revision 1 cli'],
  ['deployer', 'stack deploy', `--git ${GIT_URL} cli`, { requires: 'stack git' }],
  ['viewer', 'stack git', 'cli', { output: /shop/ }],
  ['deployer', 'stack rm', 'cli'],
  ['viewer', 'template ls', '', { output: /wordpress/ }],
  ['viewer', 'template show', 'wordpress'],

  ...payloadSteps('secret'),
  ...payloadSteps('config'),
  ['deployer', 'network create', 'cli'],
  ['viewer', 'network ls', '', { output: /\bcli\b/ }],
  ['viewer', 'network inspect', 'cli', { output: /overlay/ }],
  ['deployer', 'network rm', 'cli'],

  ['h1', 'image pull', '$IMAGE'],
  ['h1', 'build', '--tag built:1 @image'],
  ['h1', 'image push', '--node h2 built:1'],
  ['h1', 'image ls', '', { output: /built/ }],
  ['h1', 'image inspect', 'built:1', { output: /"yes"/ }],
  ['h1', 'image rm', 'built:1'],
  ['h1', 'container ls', '', { output: /alone/ }],
  ['h1', 'container inspect', 'alone', { output: /sleep/ }],
  ['h1', 'container rm', '--force alone'],
  ['h1', 'volume create', 'cli'],
  ['h1', 'volume ls', '', { output: /\bdata\b/ }],
  ['h1', 'volume inspect', 'data', { output: /local/ }],
  ['h1', 'volume rm', 'data'],

  ['admin', 'user create', '--link cli'],
  ['admin', 'user update', '--role operator cli'],
  ['admin', 'user ls', '', { output: /cli.*operator/ }],
  ['admin', 'user inspect', 'cli'],
  ['admin', 'user rm', 'cli'],
  ['h1', 'token create', 'script'],
  ['viewer', 'token ls'],
  ['h1', 'token rm', 'script'],
  ['admin', 'registry login', '--username ada registry.example.com', { input: PASSWORD }],
  ['viewer', 'registry ls', '', { output: /ada/ }],
  ['admin', 'registry logout', 'registry.example.com'],
  ['admin', 'notification set', '--webhook json --url-file @webhook-url cli'],
  ['admin', 'notification test', 'cli'],
  ['viewer', 'notification ls', '', { output: /\bcli\b/ }],
  ['admin', 'notification rm', 'cli'],

  ['admin', 'backup', '@cli.backup --passphrase-file @passphrase'],
  ['admin', 'backup schedule', '--every 24h --folder @backups --volumes cli --passphrase-file @passphrase'],
  // Rejected until the first backup of the schedule is complete.
  ['admin', 'backup run', '', { polls: true }],
  ['viewer', 'backup ls', '', { output: /\.backup/ }],
  ['admin', 'backup check'],
  ['admin', 'backup restore-volume', '--as cli-restored cli'],
  ['admin', 'backup unschedule'],
  ['admin', 'upgrade', '--skip-missing --detach @skep.tar.gz'],
  ['viewer', 'upgrade status', '', { output: /stopped/, polls: true }],
  ['admin', 'upgrade resume', '--detach'],
  ['admin', 'upgrade cancel'],

  ['h2', 'leave'],
  ['admin', 'node rm', '--force h2'],
  ['admin', 'update', '--autolock true'],
  ['admin', 'unlock-key', '', { output: /SWMKEY/ }],
  ['h1', 'unlock', '', { input: '$UNLOCK_KEY' }],
  ['h1', 'context use', 'viewer'],
  ['h1', 'context ls', '', { output: /viewer \*/ }],
  ['h1', 'context rm', 'viewer'],
  ['h1', 'completion', '', { output: /complete/ }],
];
