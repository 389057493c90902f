import { defined } from '@skep/kernel';
import {
  LOG_DRIVER_NAMES,
  describeLogDriverProblem,
  isRemoteLogDriver,
  logDriverProblem,
  STACK_IMAGE_LABEL,
  STACK_LABEL,
  START_AFTER_LABEL,
  formatStartAfter,
  parseSidecarNetwork,
  startAfterOf,
  type ServiceMode,
  type ServiceSpec,
  type StartAfter,
  type TaskSpec,
} from '@skep/model';
import { EXPOSE_LABEL, onlyTcpPort } from '@skep/model/port-readiness';
import { routesOf } from '@skep/model/route-labels';

import { runImageOf } from '../builds/built-images.ts';
import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import { noEffect } from '../diagnostics/warnings.ts';
import type { ComposeDeploy, ComposeService } from '../shape/compose-file.ts';
import { toRecord } from '../shape/scalars.ts';
import { toContainer } from './container.ts';
import { scopedName } from './names.ts';
import { toAttachments } from './networks.ts';
import { toPorts } from './ports.ts';
import { toResources } from './resources.ts';
import type { StackContext } from './stack-context.ts';

/** Converts a Compose service to a service spec. Invalid settings are reported and omitted. */
export function toServiceSpec(key: string, service: ComposeService, context: StackContext): ServiceSpec {
  const path: DocumentPath = ['services', key];
  const ports = toPorts(service, path, context);
  const deploy = service.deploy;
  const endpointMode = deploy?.endpoint_mode;
  const task = toTaskSpec(key, service, context);
  const labels = toRecord(deploy?.labels);
  return defined({
    name: context.service ?? scopedName(context.stackName, key),
    labels: {
      ...exposeLabel(service, labels),
      ...labels,
      ...context.data.labels(task.container.mounts, labels),
      ...startOrder(key, service, startAfterOf(labels), context),
      [STACK_LABEL]: context.stackName,
      [STACK_IMAGE_LABEL]: runImageOf(key, service, context),
    },
    task,
    mode: toMode(service, path, context),
    update: toUpdate(deploy?.update_config),
    rollback: toUpdate(deploy?.rollback_config),
    endpoint:
      ports.length > 0 || endpointMode !== undefined
        ? defined({ mode: endpointMode, ports: ports.length > 0 ? ports : undefined })
        : undefined,
  });
}

/** Records the only TCP port of `expose`, if a domain can use it. */
function exposeLabel({ expose }: ComposeService, labels: Record<string, string>): Record<string, string> {
  const port = onlyTcpPort(expose ?? []);
  return port === undefined || routesOf({ labels }).length === 0 ? {} : { [EXPOSE_LABEL]: String(port) };
}

/** Maps the conditions of `depends_on` to start conditions. */
export const CONDITIONS = {
  service_started: 'started',
  service_healthy: 'healthy',
  service_completed_successfully: 'completed',
} as const;

/** Adds the dependencies within the file to those that the label lists, such as services of other stacks. */
function startOrder(
  name: string,
  { depends_on: dependsOn, network_mode: mode }: ComposeService,
  listed: readonly StartAfter[],
  context: StackContext,
): Record<string, string> {
  const short = listed.find(({ service }) => context.file.services?.has(service) === true)?.service;
  if (short !== undefined && context.service === undefined) {
    context.report({
      severity: 'warning',
      path: ['services', name, 'deploy', 'labels', START_AFTER_LABEL],
      message: `${short} is not the full name of this stack's service; use depends_on, or ${scopedName(context.stackName, short)}`,
    });
  }
  const linked = [context.relations.linkedServices.get(name) ?? [], parseSidecarNetwork(mode) ?? []].flat();
  const others: NonNullable<typeof dependsOn> = new Map([
    ...linked.map((key) => [key, {}] as const),
    ...(dependsOn ?? []),
  ]);
  const dependencies = [...others].flatMap(([key, { condition = 'service_started' }]): StartAfter[] =>
    context.file.services?.has(key) === true
      ? [{ service: scopedName(context.stackName, key), condition: CONDITIONS[condition] }]
      : [],
  );
  const byName = new Map([...listed, ...dependencies].map((each) => [each.service, each]));
  // Sorted, so that reordering `depends_on` does not count as a change.
  const all = [...byName.values()].sort((a, b) => (a.service < b.service ? -1 : 1));
  return dependencies.length === 0 ? {} : { [START_AFTER_LABEL]: formatStartAfter(all) };
}

/** A service that others require to complete runs once, as in Docker Compose. */
const restartOfAwaited = (key: string, { relations }: StackContext): TaskSpec['restart'] =>
  relations.awaited.has(key) ? { condition: 'on-failure' } : undefined;

/**
 * Compose does not restart a service without `restart`, so migrations and setup scripts are written without it. A
 * service with `deploy`, ports or a health check is meant to keep running, and keeps Swarm's default.
 * `specs` are in the order of the file.
 */
export function oneShotCandidates(specs: readonly ServiceSpec[], { file }: StackContext): string[] {
  return [...(file.services?.values() ?? [])].flatMap(({ deploy }, index) => {
    const spec = specs[index];
    if (spec === undefined || deploy !== undefined || spec.task.restart !== undefined) {
      return [];
    }
    const [check = 'NONE'] = spec.task.container.healthcheck?.test ?? [];
    return spec.endpoint === undefined && check === 'NONE' ? [spec.name] : [];
  });
}

function toTaskSpec(key: string, service: ComposeService, context: StackContext): TaskSpec {
  const placement = service.deploy?.placement;
  const [os, architecture] = service.platform?.split('/') ?? [];
  const hasPlacement = placement !== undefined || os !== undefined;
  return defined({
    container: toContainer(key, service, context),
    resources: toResources(service),
    restart: toRestart(service) ?? restartOfAwaited(key, context),
    placement: hasPlacement
      ? defined({
          constraints: placement?.constraints,
          preferences: placement?.preferences?.flatMap(({ spread }) =>
            spread === undefined ? [] : [{ spread }],
          ),
          maxReplicasPerNode: placement?.max_replicas_per_node,
          platforms: os === undefined ? undefined : [defined({ os, architecture })],
        })
      : undefined,
    networks: toAttachments(key, service, context),
    logDriver: toLogDriver(key, service, context),
  });
}

/** A stored file can have any value for these and must still load, so the manager rejects these only in a new spec. */
const UNCHECKED_LOG_OPTION = /^(?:compress|tag|mode|max-buffer-size|(?:labels|env)(?:-regex)?)$/;

function toLogDriver(key: string, { logging }: ComposeService, context: StackContext): TaskSpec['logDriver'] {
  if (logging === undefined) {
    return undefined;
  }
  const { driver = 'json-file', options } = logging;
  // Not an error, because stored files and those written for Docker have such drivers.
  if (!LOG_DRIVER_NAMES.includes(driver)) {
    const message = `log driver "${driver}" is not supported, so the cluster's default applies; use one of ${LOG_DRIVER_NAMES.join(', ')}`;
    context.report({ severity: 'warning', path: ['services', key, 'logging', 'driver'], message });
    return undefined;
  }
  const logDriver = defined<NonNullable<TaskSpec['logDriver']>>({
    name: driver,
    options: options === undefined ? undefined : toRecord(options),
  });
  const problem = logDriverProblem(logDriver);
  if (problem !== undefined) {
    const { option } = problem;
    const field = option !== undefined && options?.has(option) === true ? ['options', option] : ['driver'];
    const message = describeLogDriverProblem(problem);
    const mayHaveRun = !isRemoteLogDriver(driver) && UNCHECKED_LOG_OPTION.test(option ?? '');
    context.report({
      severity: mayHaveRun ? 'warning' : 'error',
      path: ['services', key, 'logging', ...field],
      message,
    });
  }
  return logDriver;
}

function toMode(service: ComposeService, path: DocumentPath, { report }: StackContext): ServiceMode {
  const { mode = 'replicated', replicas = service.scale } = service.deploy ?? {};
  if (mode === 'global' || mode === 'global-job') {
    if (replicas !== undefined) {
      report({
        ...noEffect([...path, 'deploy', 'replicas'], `replicas has no effect with mode ${mode}`),
        atKey: true,
      });
    }
    return { type: mode };
  }
  const count = replicas ?? 1;
  return mode === 'replicated'
    ? { type: mode, replicas: count }
    : { type: mode, maxConcurrent: Math.max(1, count), totalCompletions: count };
}

function toUpdate(config: ComposeDeploy['update_config']): ServiceSpec['update'] {
  return config === undefined
    ? undefined
    : defined({
        parallelism: config.parallelism,
        delayNs: config.delay,
        failureAction: config.failure_action,
        monitorNs: config.monitor,
        maxFailurePerMille:
          config.max_failure_ratio === undefined ? undefined : Math.round(config.max_failure_ratio * 1000),
        order: config.order,
      });
}

function toRestart(service: ComposeService): TaskSpec['restart'] {
  const policy = service.deploy?.restart_policy;
  if (policy !== undefined) {
    return defined({
      condition: policy.condition,
      delayNs: policy.delay,
      maxAttempts: policy.max_attempts,
      windowNs: policy.window,
    });
  }
  const [kind, attempts] = (service.restart ?? '').split(':');
  switch (kind) {
    case 'no':
    case 'false':
      return { condition: 'none' };
    case 'always':
    case 'unless-stopped':
      return { condition: 'any' };
    case 'on-failure':
      return defined({
        condition: 'on-failure' as const,
        maxAttempts: attempts === undefined ? undefined : Number(attempts),
      });
    default:
      return undefined;
  }
}
