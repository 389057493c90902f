/** The syntax of an option's text. `lines`, `pairs`, `spreads` and `ulimits` have one entry per line. */
export type OptionKind =
  | 'text'
  | 'duration'
  | 'count'
  | 'ratio'
  | 'flag'
  | 'choice'
  | 'lines'
  | 'pairs'
  | 'spreads'
  | 'ulimits';

/** A form field that maps to one value of the service spec. An empty field leaves the value unset. */
export interface SpecOption {
  readonly path: string;
  readonly kind: OptionKind;
  /** The flag of `swarm service create`, if there is one. */
  readonly flag?: string;
  readonly example?: string;
  readonly choices?: readonly string[];
  /** The value of a required spec field while its form field is empty. */
  readonly fallback?: number;
}

const option = (path: string, kind: OptionKind, example: string, flag?: string): SpecOption => ({
  path,
  kind,
  ...(example === '' ? {} : { example }),
  ...(flag === undefined ? {} : { flag }),
});

const choice = (path: string, choices: readonly string[], flag: string): SpecOption => ({
  path,
  kind: 'choice',
  choices,
  flag,
});

const container = (path: string, kind: OptionKind, example = '', flag?: string): SpecOption =>
  option(`task.container.${path}`, kind, example, flag);

const ORDERS = ['stop-first', 'start-first'];

/** The options, by the section of the form that shows them. */
export const OPTION_GROUPS = {
  job: {
    jobConcurrency: { ...option('mode.maxConcurrent', 'count', '1', 'max-concurrent'), fallback: 1 },
    jobCompletions: { ...option('mode.totalCompletions', 'count', '1', 'replicas'), fallback: 1 },
  },
  resources: {
    pidsLimit: option('task.resources.limits.pids', 'count', '512', 'limit-pids'),
    ulimits: container('ulimits', 'ulimits', 'nofile=1024:65536'),
  },
  networks: {
    endpointMode: choice('endpoint.mode', ['vip', 'dnsrr'], 'endpoint-mode'),
    hostname: container('hostname', 'text', 'web-{{.Task.Slot}}', 'hostname'),
    extraHosts: container('hosts', 'lines', '10.0.0.5 db.internal'),
    dnsServers: container('dns.nameservers', 'lines', '10.0.0.53'),
    dnsSearch: container('dns.search', 'lines', 'example.com'),
    dnsOptions: container('dns.options', 'lines', 'ndots:1'),
  },
  placement: {
    replicasPerNode: option('task.placement.maxReplicasPerNode', 'count', '1', 'replicas-max-per-node'),
    spread: option('task.placement.preferences', 'spreads', 'node.labels.zone'),
  },
  health: {
    healthInterval: container('healthcheck.intervalNs', 'duration', '30s', 'health-interval'),
    healthTimeout: container('healthcheck.timeoutNs', 'duration', '10s', 'health-timeout'),
    healthStartPeriod: container('healthcheck.startPeriodNs', 'duration', '1m', 'health-start-period'),
    healthStartInterval: container('healthcheck.startIntervalNs', 'duration', '5s', 'health-start-interval'),
    healthRetries: container('healthcheck.retries', 'count', '3', 'health-retries'),
  },
  update: {
    updateParallelism: option('update.parallelism', 'count', '1', 'update-parallelism'),
    updateDelay: option('update.delayNs', 'duration', '10s', 'update-delay'),
    updateOrder: choice('update.order', ORDERS, 'update-order'),
    updateMonitor: option('update.monitorNs', 'duration', '5s', 'update-monitor'),
    updateFailure: choice('update.failureAction', ['pause', 'continue', 'rollback'], 'update-failure-action'),
    updateRatio: option('update.maxFailurePerMille', 'ratio', '0.1', 'update-max-failure-ratio'),
  },
  rollback: {
    rollbackParallelism: option('rollback.parallelism', 'count', '1', 'rollback-parallelism'),
    rollbackDelay: option('rollback.delayNs', 'duration', '10s', 'rollback-delay'),
    rollbackOrder: choice('rollback.order', ORDERS, 'rollback-order'),
    rollbackMonitor: option('rollback.monitorNs', 'duration', '5s', 'rollback-monitor'),
    rollbackFailure: choice('rollback.failureAction', ['pause', 'continue'], 'rollback-failure-action'),
    rollbackRatio: option('rollback.maxFailurePerMille', 'ratio', '0.1', 'rollback-max-failure-ratio'),
  },
  restart: {
    restartDelay: option('task.restart.delayNs', 'duration', '5s', 'restart-delay'),
    restartAttempts: option('task.restart.maxAttempts', 'count', '5', 'restart-max-attempts'),
    restartWindow: option('task.restart.windowNs', 'duration', '2m', 'restart-window'),
    stopSignal: container('stopSignal', 'text', 'SIGINT', 'stop-signal'),
    stopGrace: container('stopGracePeriodNs', 'duration', '30s', 'stop-grace-period'),
  },
  command: {
    workdir: container('dir', 'text', '/app', 'workdir'),
    groups: container('groups', 'lines', 'video'),
    init: container('init', 'flag', '', 'init'),
    tty: container('tty', 'flag', '', 'tty'),
  },
  security: {
    readOnlyRoot: container('readOnly', 'flag', '', 'read-only'),
    noNewPrivileges: container('privileges.noNewPrivileges', 'flag'),
    capabilityAdd: container('capabilityAdd', 'lines', 'CAP_NET_ADMIN', 'cap-add'),
    capabilityDrop: container('capabilityDrop', 'lines', 'ALL', 'cap-drop'),
    sysctls: container('sysctls', 'pairs', 'net.core.somaxconn=1024'),
  },
  logging: {
    logDriver: option('task.logDriver.name', 'text', 'json-file', 'log-driver'),
    logOptions: option('task.logDriver.options', 'pairs', 'max-size=10m', 'log-opt'),
  },
  labels: {
    containerLabels: container('labels', 'pairs', 'team=shop'),
  },
} satisfies Readonly<Record<string, Readonly<Record<string, SpecOption>>>>;

export type OptionGroup = keyof typeof OPTION_GROUPS;
export type OptionKey = { [G in OptionGroup]: keyof (typeof OPTION_GROUPS)[G] }[OptionGroup];
export type OptionValues = Readonly<Record<OptionKey, string>>;
export type OptionEntry = readonly [key: OptionKey, option: SpecOption];

export function optionsIn(...groups: readonly OptionGroup[]): readonly OptionEntry[] {
  return groups.flatMap((group) => Object.entries(OPTION_GROUPS[group]) as OptionEntry[]);
}

const GROUPS = Object.keys(OPTION_GROUPS) as OptionGroup[];

export const OPTIONS = optionsIn(...GROUPS);

/** Returns the options that apply to a mode. A job has no rolling updates. */
export function optionsFor(isJob: boolean): readonly OptionEntry[] {
  const excluded: readonly OptionGroup[] = isJob ? ['update', 'rollback'] : ['job'];
  return optionsIn(...GROUPS.filter((group) => !excluded.includes(group)));
}

export function optionValues(valueOf: (option: SpecOption) => string): OptionValues {
  return Object.fromEntries(OPTIONS.map(([key, each]) => [key, valueOf(each)])) as OptionValues;
}
