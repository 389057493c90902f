// See docs/internals/checklists/new-setting.md.
import { destinationRules, portRules, projectNames, sourceRules } from './network-types.ts';
import { HEADER_SETTINGS, ROUTE_SETTINGS } from './route-settings.ts';
import type { Setting } from './setting.ts';
import {
  boolean,
  commaList,
  command,
  cpuUsage,
  duration,
  exitCode,
  hostName,
  hostPaths,
  listOf,
  marker,
  memoryUsage,
  names,
  oneOf,
  orOff,
  percentage,
  port,
  ratio,
  replicas,
  requestCount,
  requestRate,
  standbys,
  timeZone,
  trafficSteps,
  valueType,
  vaultReference,
  volumeSize,
} from './value-types.ts';

export const CONCURRENCY_POLICIES = ['allow', 'forbid', 'replace'] as const;

const SWITCH = { type: boolean, default: 'false' } as const;
const MARKER = { type: marker, default: 'false', tolerates: 'all' } as const;
const WINDOW = { type: duration('0s', '1h') };
const READINESS = { replacesTasks: true } as const;
const BACKUP = { on: ['service', 'container'], tolerates: 'all' } as const;
const HOOK = { ...BACKUP, type: command, isSensitive: true } as const;
const HOOK_TIMEOUT = { ...BACKUP, type: duration('1ms', '7d') };

/**
 * All labels that users set. Settings are stored as labels, because Docker clients would drop a custom field. A last
 * segment in upper case is a placeholder.
 */
export const SETTINGS = {
  ...ROUTE_SETTINGS,
  ...HEADER_SETTINGS,

  'skep.autoscale.min': { type: replicas, default: '1', help: 'minimum number of replicas' },
  'skep.autoscale.max': { type: replicas, help: 'maximum number of replicas' },
  'skep.autoscale.cpu': { type: cpuUsage, help: 'target CPU usage per task, such as 0.5 or 70%' },
  'skep.autoscale.memory': { type: memoryUsage, help: 'target memory usage per task, such as 256m or 70%' },
  'skep.autoscale.requests': { type: requestRate, help: 'target requests per second and task, at the proxy' },
  'skep.autoscale.up-window': { ...WINDOW, default: '30s', help: 'time of high usage before scaling up' },
  'skep.autoscale.down-window': { ...WINDOW, default: '5m', help: 'time of low usage before scaling down' },

  'skep.sleep': {
    type: orOff(duration('10s', '7d')),
    help: 'stop the tasks after this time without requests, and start them for the next one',
    valueKey: 'after',
  },
  'skep.sleep.timeout': {
    // The proxy closes a client's connection after 5 minutes without data.
    type: duration('1s', '4m'),
    default: '1m',
    help: 'how long the proxy holds a request while the service wakes',
  },

  'skep.skip-previews': { ...MARKER, help: 'leave the service out of the previews of its stack' },

  'skep.schedule': {
    // Only managers have the cron library, so they validate the expression.
    type: valueType('text', 'a cron expression, or "manual"', (text) => text.trim()),
    help: 'run the job on a cron schedule such as "30 3 * * *", or only on request with "manual"',
    valueKey: 'cron',
  },
  'skep.schedule.timezone': { type: timeZone, default: 'UTC', help: 'time zone of the schedule' },
  'skep.schedule.concurrency': {
    type: oneOf(CONCURRENCY_POLICIES),
    default: 'forbid',
    help: 'policy for a run that is due while another is in progress',
  },
  'skep.schedule.deadline': {
    // A shorter deadline would miss ticks because of the leader's normal latency.
    type: duration('5s', '30d'),
    default: '1h',
    help: 'how late a run may start before it is missed',
  },
  // A default could interrupt a long backup.
  'skep.schedule.timeout': { type: duration('1s', '30d'), help: 'time limit of a run, with its retries' },

  'skep.backup.before': { ...HOOK, effect: 'beforeBackup', help: 'command to run before each volume backup' },
  'skep.backup.after': { ...HOOK, effect: 'afterBackup', help: 'command to run after each volume backup' },
  'skep.backup.check': { ...HOOK, help: 'command that verifies the restored data in a restore drill' },
  'skep.backup.timeout': { ...HOOK_TIMEOUT, default: '1h', help: 'timeout of each backup command' },
  'skep.backup.freeze-timeout': { ...HOOK_TIMEOUT, default: '60s', help: 'longest freeze during a backup' },

  'skep.disposable': {
    ...MARKER,
    on: ['service', 'volume'],
    help: 'treat the data as a cache, which binds no task and is not backed up',
  },
  'skep.concurrent-writes': { ...MARKER, help: 'allow two tasks to write to one volume at the same time' },
  'skep.data-directories': {
    type: hostPaths,
    help: 'mounted host paths that bind tasks and are backed up, like volumes',
    permission: 'host.paths',
    tolerates: 'all',
    composeKey: 'volumes',
  },
  'skep.standbys': {
    type: standbys,
    default: '0',
    help: 'number of other nodes that keep a replicated copy of the volumes',
    effect: 'standbys',
  },
  'skep.failover.max-lag': {
    // A healthy standby lags by a few seconds, and a new leader needs some more to notice that a node is lost.
    type: duration('15s', '7d'),
    default: '1m',
    help: 'highest lag of a standby that automatic failover accepts',
    effect: 'maxLag',
  },
  'skep.volume-size': {
    type: volumeSize,
    help: 'size limit for all volumes of a task together, such as 20g',
    effect: 'volumeSize',
  },
  'skep.plugin.storage': {
    type: oneOf(['shared', 'node', 'directory']),
    help: 'where the volume plugin stores the data',
    on: ['volume'],
  },

  'skep.image.watch': {
    type: orOff(duration('1m', '7d')),
    help: 'poll the image tag at this interval and deploy new digests',
    effect: 'imageWatch',
  },
  'skep.image.range': {
    // Only managers have the semver library, so they validate the range.
    type: valueType('text', 'a version range such as ^1.4', (text) =>
      /^.{1,200}$/.test(text.trim()) ? text.trim() : undefined,
    ),
    help: 'follow the highest version in a range such as ^1.4, instead of one tag',
  },
  'skep.image.action': {
    type: oneOf(['deploy', 'notify']),
    default: 'deploy',
    help: 'what the image watch does with a new image',
  },
  'skep.update.deadline': { type: duration('1s', '7d'), help: 'time without progress until an update fails' },
  'skep.update.strategy': {
    type: oneOf(['rolling', 'canary', 'blue-green']),
    default: 'rolling',
    help: 'how a new revision gets the traffic',
  },
  'skep.update.steps': {
    type: trafficSteps,
    default: '10,50',
    help: 'percentages of the requests that a canary gets before the switch',
  },
  'skep.update.step-duration': {
    type: duration('5s', '7d'),
    default: '5m',
    help: 'minimum duration of each step of a canary',
  },
  'skep.update.min-requests': {
    type: requestCount,
    default: '100',
    help: 'responses that a canary must send in each step',
  },
  'skep.update.max-error-rate': {
    type: percentage,
    default: '1%',
    help: 'share of server errors that a canary may have above the last good revision',
  },
  'skep.update.max-latency': {
    type: orOff(ratio),
    default: '2',
    help: 'highest p95 latency of a canary, as a multiple of that of the last good revision',
  },
  'skep.update.promotion': {
    type: oneOf(['automatic', 'manual']),
    help: 'whether the switch waits for "swarm service promote"; by default, only that of blue-green does',
  },
  'skep.update.test-domain': {
    type: hostName,
    help: 'domain of the service that leads to the new revision before the switch',
  },
  'skep.update.keep': {
    type: duration('0s', '7d'),
    help: 'how long the old tasks stay after the switch; by default, 10m for blue-green',
  },
  'skep.after': {
    type: commaList(
      'services, each with an optional :started, :healthy or :completed',
      /^[^\s:]+(:(started|healthy|completed))?$/,
    ),
    help: 'services that new tasks wait for',
    tolerates: 'all',
    composeKey: 'depends_on',
  },
  'skep.at-most-once': {
    ...SWITCH,
    help: 'replace a task only when it is known to have stopped, even if its node is down',
  },
  'skep.failover': {
    type: oneOf(['manual', 'automatic']),
    default: 'manual',
    help: 'with automatic, a node that is cut off stops the tasks, so they are replaced without confirmation',
    valueKey: 'mode',
    replacesTasks: true,
    effect: 'failover',
  },
  'skep.rebalance': {
    type: boolean,
    help: 'false excludes the service from rebalancing; true allows moves even of a single stop-first replica, or with host ports',
  },

  'skep.peer-discovery': {
    ...SWITCH,
    help: 'resolve tasks.NAME and slot names before the tasks are healthy',
  },
  'skep.port-readiness': {
    type: boolean,
    default: 'true',
    help: 'wait until new tasks listen on their ports',
  },
  'skep.readiness.command': {
    ...READINESS,
    type: command,
    isSensitive: true,
    help: 'command that must succeed for a task to get traffic; a failure does not restart the task',
  },
  'skep.readiness.interval': {
    ...READINESS,
    type: duration('500ms', '1h'),
    default: '5s',
    help: 'time between readiness checks',
  },
  'skep.readiness.timeout': {
    ...READINESS,
    type: duration('100ms', '1h'),
    default: '5s',
    help: 'timeout of a readiness check',
  },
  'skep.readiness.retries': {
    ...READINESS,
    type: replicas,
    default: '3',
    help: 'consecutive failures after which a task is not ready',
  },
  'skep.readiness.standby-exit-code': {
    ...READINESS,
    type: exitCode,
    help: 'exit code of the readiness check for a healthy task that must get no traffic',
  },
  'skep.mesh.PORT': {
    type: oneOf(['even', 'local']),
    default: 'local',
    help: 'load balancing of a published port: over all tasks, or with a preference for local ones',
    tolerates: 'placement',
  },
  'skep.expose': {
    type: port,
    help: 'default port of the domains',
    tolerates: 'placement',
    composeKey: 'expose',
  },
  'skep.public-ports': {
    type: listOf('ports of the container', port.parse),
    help: 'container ports that may be published, although they bypass the access restrictions of a domain',
  },
  'skep.takeover': {
    type: names,
    help: 'stacks or services from which this service may take domains',
    tolerates: 'placement',
  },

  'skep.network.allow-from': {
    isRestriction: true,
    type: sourceRules,
    help: 'only services that may connect to this one, each with optional ports',
  },
  'skep.network.allow-to': {
    isRestriction: true,
    type: destinationRules,
    help: 'only addresses outside the cluster that the tasks may connect to, each with optional ports',
  },
  'skep.network.allow-projects': {
    type: projectNames,
    help: 'other projects that may use the published ports and domains',
  },
  'skep.network.allow-metadata': {
    ...SWITCH,
    help: "let the tasks reach the cloud's metadata service, which has the credentials of the node",
    permission: 'host.network',
  },
  'skep.network.node-ports': {
    type: portRules,
    help: 'ports of the nodes that the tasks may connect to, although they are isolated',
    permission: 'host.network',
  },

  'skep.builder': { ...SWITCH, on: ['node'], help: 'build images only on the nodes with this label' },
  'skep.git-hosts': {
    type: commaList('host names'),
    on: ['secret'],
    help: 'Git servers that may receive the secret',
  },
  'skep.vault': {
    type: vaultReference,
    on: ['secret'],
    help: 'path and key in Vault or OpenBao from which the secret takes its value',
  },
} as const satisfies Record<string, Setting>;

export type SettingLabel = keyof typeof SETTINGS;

export const ALL_SETTINGS: ReadonlyMap<string, Setting> = new Map(Object.entries(SETTINGS));

/** The labels that Skep sets on objects that users can edit. */
export const INTERNAL_LABELS: ReadonlySet<string> = new Set([
  'skep.autoscale.current',
  'skep.data-sources',
  'skep.deployed',
  'skep.diverged-from',
  'skep.file',
  'skep.former',
  'skep.migrate.helper',
  'skep.migrate.import',
  'skep.migrate.lock',
  'skep.migrate.origin',
  'skep.migrate.stopped',
  'skep.one-off',
  'skep.restricted',
]);
