import { defined } from '@skep/kernel';
import type { TaskSpec, UpdateConfig } from '@skep/model';

import {
  parseBytesFlag,
  parseCount,
  parseDurationNs,
  compact,
  keyValues,
  parseNanoCpus,
  parseNumber,
  parseCommand,
} from '../../flags/parse.ts';
import { collect, type Command } from '../command.ts';

type UpdateSetting = 'Parallelism' | 'Delay' | 'Monitor' | 'FailureAction' | 'MaxFailureRatio' | 'Order';
type UpdateConfigFlags = { readonly [Name in `${'update' | 'rollback'}${UpdateSetting}`]?: string };

/** The spec flags that `create` and `update` share, named as in Docker. */
export interface SpecFlags extends UpdateConfigFlags {
  readonly user?: string;
  readonly workdir?: string;
  readonly hostname?: string;
  readonly entrypoint?: string;
  readonly stopSignal?: string;
  readonly stopGracePeriod?: string;
  readonly readOnly?: boolean;
  readonly init?: boolean;
  readonly tty?: boolean;
  readonly limitMemory?: string;
  readonly limitCpu?: string;
  readonly limitPids?: string;
  readonly reserveMemory?: string;
  readonly reserveCpu?: string;
  readonly replicasMaxPerNode?: string;
  readonly restartCondition?: string;
  readonly restartDelay?: string;
  readonly restartMaxAttempts?: string;
  readonly restartWindow?: string;
  readonly healthCmd?: string;
  readonly healthInterval?: string;
  readonly healthTimeout?: string;
  readonly healthRetries?: string;
  readonly healthStartPeriod?: string;
  readonly healthStartInterval?: string;
  /** False for `--no-healthcheck`. */
  readonly healthcheck?: boolean;
  readonly endpointMode?: string;
  readonly capAdd?: readonly string[];
  readonly capDrop?: readonly string[];
  readonly logDriver?: string;
  readonly logOpt?: readonly string[];
}

export function addSpecFlags(command: Command): Command {
  command
    .option('-u, --user <name>', 'user name or UID, with an optional :group')
    .option('-w, --workdir <path>', 'working directory in the container')
    .option('--hostname <name>', 'container hostname; supports templates such as {{.Node.Hostname}}')
    .option('--entrypoint <command>', 'override the entrypoint of the image')
    .option('--stop-signal <signal>', 'signal that stops the container')
    .option('--stop-grace-period <duration>', 'time between the stop signal and SIGKILL (default: 10s)')
    .option('--read-only', 'mount the root filesystem read-only')
    .option('--init', 'run an init process that forwards signals and reaps zombies')
    .option('-t, --tty', 'allocate a pseudo-TTY')
    .option('--limit-memory <bytes>', 'memory limit, such as 64m')
    .option('--limit-cpu <cpus>', 'CPU limit, such as 0.5')
    .option('--limit-pids <count>', 'maximum number of processes')
    .option('--reserve-memory <bytes>', 'memory reservation, such as 64m')
    .option('--reserve-cpu <cpus>', 'CPU reservation, such as 0.5')
    .option('--replicas-max-per-node <count>', 'maximum number of tasks per node (default: unlimited)')
    .option('--restart-condition <none|on-failure|any>', 'restart policy (default: any)')
    .option('--restart-delay <duration>', 'delay between restart attempts (default: 5s)')
    .option(
      '--restart-max-attempts <count>',
      'maximum number of restart attempts (default: 3 for jobs, else unlimited)',
    )
    .option('--restart-window <duration>', 'time window in which restart attempts are counted')
    .option('--health-cmd <command>', 'health check command; exit code 0 means healthy')
    .option('--health-interval <duration>', 'time between health checks (default: from the image, or 30s)')
    .option('--health-timeout <duration>', 'timeout of one health check (default: from the image, or 30s)')
    .option(
      '--health-retries <count>',
      'consecutive failures before the container is unhealthy (default: from the image, or 3)',
    )
    .option(
      '--health-start-period <duration>',
      'startup period in which failed health checks do not count (default: from the image, or 0s)',
    )
    .option(
      '--health-start-interval <duration>',
      'time between health checks during the start period (default: from the image, or 5s)',
    )
    .option('--no-healthcheck', "disable the image's health check")
    .option(
      '--endpoint-mode <vip|dnsrr>',
      'service discovery: one virtual IP, or DNS round robin (default: vip)',
    )
    .option('--cap-add <capability>', 'add a Linux capability (repeatable)', collect)
    .option('--cap-drop <capability>', 'drop a Linux capability (repeatable)', collect)
    .option('--log-driver <name>', 'logging driver')
    .option('--log-opt <key=value>', 'set a logging driver option (repeatable)', collect);
  return addUpdateConfigFlags(command);
}

function addUpdateConfigFlags(command: Command): Command {
  for (const [phase, what] of [
    ['update', 'an update'],
    ['rollback', 'a rollback'],
  ] as const) {
    command
      .option(
        `--${phase}-parallelism <count>`,
        `number of tasks that ${what} replaces at a time; 0 replaces all (default: 1)`,
      )
      .option(`--${phase}-delay <duration>`, `delay between the batches of ${what} (default: 0s)`)
      .option(
        `--${phase}-monitor <duration>`,
        `time to monitor each task for failure during ${what} (default: 5s)`,
      )
      .option(
        `--${phase}-failure-action <${phase === 'update' ? 'pause|continue|rollback' : 'pause|continue'}>`,
        `action when ${what} fails (default: pause)`,
      )
      .option(
        `--${phase}-max-failure-ratio <ratio>`,
        `fraction of tasks that can fail during ${what}, from 0 to 1 (default: 0)`,
      )
      .option(
        `--${phase}-order <start-first|stop-first>`,
        `order of operations during ${what} (default: start-first with a domain and no exclusive resource, otherwise stop-first)`,
      );
  }
  return command;
}

/** Returns `current` with the defined fields of `changes`, or undefined if the result is empty. */
function override<T extends object>(current: T | undefined, changes: NoInfer<T>): T | undefined {
  return compact({ ...current, ...compact(changes) } as T);
}

/** Applies flags to a task spec. Fields without a flag keep their values. */
export function applyTaskFlags(task: TaskSpec, flags: SpecFlags): TaskSpec {
  const limits = override(task.resources?.limits, {
    memoryBytes: parseBytesFlag('--limit-memory', flags.limitMemory),
    nanoCpus: parseNanoCpus('--limit-cpu', flags.limitCpu),
    pids: parseCount('--limit-pids', flags.limitPids),
  });
  const reservations = override(task.resources?.reservations, {
    memoryBytes: parseBytesFlag('--reserve-memory', flags.reserveMemory),
    nanoCpus: parseNanoCpus('--reserve-cpu', flags.reserveCpu),
  });
  return {
    ...task,
    container: { ...task.container, ...containerPart(task, flags) },
    ...compact({
      resources: compact({ limits, reservations }),
      restart: compact({ ...task.restart, ...restartPart(flags) }),
      placement: override(task.placement, {
        maxReplicasPerNode: parseCount('--replicas-max-per-node', flags.replicasMaxPerNode),
      }),
      logDriver: logDriverPart(task, flags),
    }),
  };
}

/** `--log-driver` replaces the driver and all its options. `--log-opt` alone changes options of the current driver. */
function logDriverPart({ logDriver }: TaskSpec, flags: SpecFlags): TaskSpec['logDriver'] {
  const options = keyValues(flags.logOpt);
  if (flags.logDriver !== undefined) {
    return { name: flags.logDriver, options };
  }
  return Object.keys(options).length === 0
    ? undefined
    : { name: logDriver?.name ?? 'json-file', options: { ...logDriver?.options, ...options } };
}

function containerPart(task: TaskSpec, flags: SpecFlags): Partial<TaskSpec['container']> {
  return defined({
    user: flags.user,
    dir: flags.workdir,
    hostname: flags.hostname,
    command: flags.entrypoint === undefined ? undefined : parseCommand(flags.entrypoint),
    stopSignal: flags.stopSignal,
    stopGracePeriodNs: parseDurationNs('--stop-grace-period', flags.stopGracePeriod),
    readOnly: flags.readOnly,
    init: flags.init,
    tty: flags.tty,
    healthcheck: healthPart(task, flags),
  });
}

function healthPart(task: TaskSpec, flags: SpecFlags): TaskSpec['container']['healthcheck'] {
  if (flags.healthcheck === false) {
    return { test: ['NONE'] };
  }
  return override(task.container.healthcheck, {
    test: flags.healthCmd === undefined ? undefined : ['CMD-SHELL', flags.healthCmd],
    intervalNs: parseDurationNs('--health-interval', flags.healthInterval),
    timeoutNs: parseDurationNs('--health-timeout', flags.healthTimeout),
    retries: parseCount('--health-retries', flags.healthRetries),
    startPeriodNs: parseDurationNs('--health-start-period', flags.healthStartPeriod),
    startIntervalNs: parseDurationNs('--health-start-interval', flags.healthStartInterval),
  });
}

function restartPart(flags: SpecFlags): TaskSpec['restart'] {
  return compact({
    condition: flags.restartCondition as 'any' | undefined,
    delayNs: parseDurationNs('--restart-delay', flags.restartDelay),
    maxAttempts: parseCount('--restart-max-attempts', flags.restartMaxAttempts),
    windowNs: parseDurationNs('--restart-window', flags.restartWindow),
  });
}

export function updateConfigOf(
  phase: 'update' | 'rollback',
  flags: SpecFlags,
  before: UpdateConfig | undefined,
): UpdateConfig | undefined {
  const flag = (name: UpdateSetting): string | undefined => flags[`${phase}${name}`];
  const ratio = parseNumber(`--${phase}-max-failure-ratio`, flag('MaxFailureRatio'));
  return override(before, {
    parallelism: parseCount(`--${phase}-parallelism`, flag('Parallelism')),
    delayNs: parseDurationNs(`--${phase}-delay`, flag('Delay')),
    monitorNs: parseDurationNs(`--${phase}-monitor`, flag('Monitor')),
    failureAction: flag('FailureAction') as 'pause' | undefined,
    maxFailurePerMille: ratio === undefined ? undefined : Math.round(ratio * 1000),
    order: flag('Order') as 'stop-first' | undefined,
  });
}
