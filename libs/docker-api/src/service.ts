import { SwarmError } from '@skep/kernel';
import {
  STACK_LABEL,
  isRunSkipped,
  isJobMode,
  type Service,
  type ServiceMode,
  type ServiceSpec,
} from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { z } from 'zod';

import { withReadReplicas, withoutReadReplicas } from './autoscaled-replicas.ts';
import { compact, orOmit } from './body.ts';
import { withDefaultOrder } from './default-order.ts';
import {
  DockerEndpointSpec,
  endpointSpecFromDocker,
  endpointSpecToDocker,
  endpointToDocker,
  type DockerEndpoint,
} from './endpoint.ts';
import { pointer } from './go-json.ts';
import { metaToDocker, type DockerMeta } from './meta.ts';
import { withReadMarker, withoutReadMarker } from './read-restrictions.ts';
import {
  DockerNetworkAttachmentConfig,
  DockerTaskSpec,
  networkAttachmentFromDocker,
  taskSpecFromDocker,
  taskSpecToDocker,
} from './task-spec.ts';
import {
  DockerUpdateConfig,
  updateConfigFromDocker,
  updateConfigToDocker,
  updateStatusToDocker,
  type DockerUpdateStatus,
} from './update-config.ts';

export const DockerServiceMode = z.object({
  Replicated: z.object({ Replicas: pointer(z.number()) }).optional(),
  Global: z.object({}).optional(),
  ReplicatedJob: z
    .object({ MaxConcurrent: pointer(z.number()), TotalCompletions: pointer(z.number()) })
    .optional(),
  GlobalJob: z.object({}).optional(),
});
export type DockerServiceMode = z.infer<typeof DockerServiceMode>;

/** Docker's `ServiceSpec`: body of create and update. */
export const DockerServiceSpec = z.object({
  Name: z.string().optional(),
  Labels: z.record(z.string(), z.string()).optional(),
  TaskTemplate: DockerTaskSpec.optional(),
  Mode: DockerServiceMode.optional(),
  UpdateConfig: DockerUpdateConfig.optional(),
  RollbackConfig: DockerUpdateConfig.optional(),
  EndpointSpec: DockerEndpointSpec.optional(),
  /** The location of networks before API 1.25. Used if the task template has none. */
  Networks: z.array(DockerNetworkAttachmentConfig).optional(),
});
export type DockerServiceSpec = z.infer<typeof DockerServiceSpec>;

/** Response of `GET /services/{id}`. */
export interface DockerService extends DockerMeta {
  readonly ID: string;
  readonly Spec: DockerServiceSpec;
  readonly PreviousSpec?: DockerServiceSpec | undefined;
  readonly Endpoint: DockerEndpoint;
  readonly UpdateStatus?: DockerUpdateStatus | undefined;
  readonly ServiceStatus?: DockerServiceStatus | undefined;
  readonly JobStatus?: { readonly JobIteration: { readonly Index?: number } } | undefined;
}

/** Task counts. Present only in a list with `status=true`. */
export interface DockerServiceStatus {
  readonly RunningTasks: number;
  readonly DesiredTasks: number;
  readonly CompletedTasks: number;
}

function modeFromDocker(mode: DockerServiceMode): ServiceMode {
  const modes = [mode.Replicated, mode.Global, mode.ReplicatedJob, mode.GlobalJob].filter(
    (candidate) => candidate !== undefined,
  );
  if (modes.length > 1) {
    throw new SwarmError('invalid_argument', 'must specify only one service mode');
  }
  if (mode.Global !== undefined) {
    return { type: 'global' };
  }
  if (mode.GlobalJob !== undefined) {
    return { type: 'global-job' };
  }
  if (mode.ReplicatedJob !== undefined) {
    const maxConcurrent = mode.ReplicatedJob.MaxConcurrent ?? 1;
    return {
      type: 'replicated-job',
      maxConcurrent: maxConcurrent === 0 ? 1 : maxConcurrent,
      totalCompletions: mode.ReplicatedJob.TotalCompletions ?? maxConcurrent,
    };
  }
  return { type: 'replicated', replicas: mode.Replicated?.Replicas ?? 1 };
}

function modeToDocker(mode: ServiceMode): DockerServiceMode {
  switch (mode.type) {
    case 'replicated':
      return { Replicated: { Replicas: mode.replicas } };
    case 'global':
      return { Global: {} };
    case 'replicated-job':
      return {
        ReplicatedJob: { MaxConcurrent: mode.maxConcurrent, TotalCompletions: mode.totalCompletions },
      };
    case 'global-job':
      return { GlobalJob: {} };
  }
}

/**
 * Converts a service spec to the stored model. As in Docker, the replica count is made explicit (default 1), because
 * older clients fail without it.
 * @throws SwarmError if the spec is malformed or uses an unsupported feature.
 */
export function serviceSpecFromDocker(spec: DockerServiceSpec): ServiceSpec {
  const task = taskSpecFromDocker(spec.TaskTemplate ?? {});
  const networks = task.networks ?? orOmit(spec.Networks?.map(networkAttachmentFromDocker));
  const hasDomain = routesOf({ labels: spec.Labels }).length > 0;
  return compact<ServiceSpec>({
    name: spec.Name ?? '',
    labels: withoutReadMarker(withoutReadReplicas(spec.Labels)),
    task: networks === undefined ? task : { ...task, networks },
    mode: modeFromDocker(spec.Mode ?? {}),
    update: spec.UpdateConfig && updateConfigFromDocker(spec.UpdateConfig, hasDomain),
    rollback: spec.RollbackConfig && updateConfigFromDocker(spec.RollbackConfig, hasDomain),
    endpoint: spec.EndpointSpec && endpointSpecFromDocker(spec.EndpointSpec),
    hasNetworksBeside: task.networks === undefined && networks !== undefined ? true : undefined,
  });
}

export function serviceSpecToDocker(spec: ServiceSpec): DockerServiceSpec {
  const { Networks, ...template } = taskSpecToDocker(spec.task, 'service');
  const isTopLevel = spec.hasNetworksBeside === true;
  return compact<DockerServiceSpec>({
    Name: spec.name,
    Labels: spec.labels ?? {},
    TaskTemplate: isTopLevel ? template : { ...template, Networks },
    Networks: isTopLevel ? Networks : undefined,
    Mode: modeToDocker(spec.mode),
    UpdateConfig: spec.update && updateConfigToDocker(spec.update),
    RollbackConfig: spec.rollback && updateConfigToDocker(spec.rollback),
    EndpointSpec: spec.endpoint && endpointSpecToDocker(spec.endpoint),
  });
}

/**
 * Adds the objects that `docker stack deploy` and `docker service create` always send, and that Skep's own clients omit.
 * Tools rely on them: Traefik ignores a service without `EndpointSpec`. Sending them back changes nothing.
 */
function withClientDefaults(spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  return {
    ...spec,
    task: { ...task, resources: task.resources ?? {}, placement: task.placement ?? {} },
    endpoint: spec.endpoint ?? { mode: 'vip' },
  };
}

/** `status` is given for lists with `status=true` only. */
export function serviceToDocker(service: Service, status?: DockerServiceStatus): DockerService {
  const isJob = isJobMode(service.spec.mode);
  return compact<DockerService>({
    ID: service.id,
    ...metaToDocker(service),
    Spec: serviceSpecToDocker(
      withClientDefaults(withReadMarker(withReadReplicas(withDefaultOrder(service)))),
    ),
    PreviousSpec: service.previousSpec && serviceSpecToDocker(withClientDefaults(service.previousSpec)),
    Endpoint: endpointToDocker(service.endpoint, service.spec.endpoint),
    UpdateStatus: updateStatusOf(service),
    ServiceStatus: status,
    JobStatus: isJob ? { JobIteration: versionToDocker(service.jobIteration ?? 0) } : undefined,
  });
}

/** Docker has no stopped services. Its CLI stops waiting at a paused update, and prints the message. */
function updateStatusOf(service: Service): DockerUpdateStatus | undefined {
  const { spec, stopped, updateStatus, updatedAtMs } = service;
  if (isRunSkipped(service) && service.previousSpec !== undefined) {
    // In any other state, Docker's CLI would wait for a task.
    return updateStatusToDocker({
      state: 'completed',
      startedAtMs: updatedAtMs,
      completedAtMs: updatedAtMs,
      message: 'rolled back without a run',
    });
  }
  if (stopped === undefined) {
    return updateStatus && updateStatusToDocker(updateStatus);
  }
  const stack = spec.labels?.[STACK_LABEL] ?? '';
  const message = `stack ${stack} is stopped; changes apply after "swarm stack start ${stack}"`;
  return updateStatusToDocker({ state: 'paused', startedAtMs: stopped.sinceMs, message });
}

function versionToDocker(index: number): { readonly Index?: number } {
  return index === 0 ? {} : { Index: index };
}
