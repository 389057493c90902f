// The managers decide every result. This file only reads it, and maps it to an exit code.
import { LINEARIZABLE, type DeploymentView, type ServiceResult, type ServiceView } from '@skep/contract';
import { defined, isSwarmError, type ErrorCode } from '@skep/kernel';
import { UserAction, isUpdating } from '@skep/model';
import { hasDeploymentEnded } from '@skep/model/current-deployment';
import { pausedBy } from '@skep/reasons';

import type { Connection } from '../connection/connection.ts';

/** A service as a change returned it. */
export type ServiceTarget = Pick<
  ServiceView,
  'id' | 'spec' | 'specVersion' | 'updateStatus' | 'schedule' | 'stopped' | 'deploymentId'
>;

/** The services that share a result: those of one deployment, or one whose change has started none. */
export interface Change {
  readonly deploymentId: string | undefined;
  readonly services: readonly ServiceTarget[];
}

export interface Verdict extends Pick<ServiceResult, 'state'> {
  readonly hasEnded: boolean;
  /** Present while nothing continues without a user. */
  readonly userAction?: UserAction | undefined;
  /** Absent if the change has started none. */
  readonly deployment?: DeploymentView;
  /** The result of each service, by ID. Empty while the deployment builds its images. */
  readonly services: ReadonlyMap<string, ServiceResult>;
  readonly isRemoved?: boolean;
}

export function changesOf(services: readonly ServiceTarget[]): Change[] {
  return [...Map.groupBy(services, ({ id, deploymentId }) => deploymentId ?? id).values()].map((group) => ({
    deploymentId: group[0]?.deploymentId,
    services: group,
  }));
}

/** A manager without a leader rejects linearizable reads, so frozen data never counts as a result. */
export async function readVerdict({ client }: Pick<Connection, 'client'>, change: Change): Promise<Verdict> {
  const { deploymentId, services } = change;
  const [target] = services;
  try {
    if (deploymentId !== undefined || target === undefined) {
      const params = { deployment: deploymentId ?? '' };
      return ofDeployment(await client.call('getDeployment', { params, headers: LINEARIZABLE }), services);
    }
    const { id, specVersion, spec } = target;
    const replicas = spec.mode.type === 'replicated' ? spec.mode.replicas : undefined;
    const query = defined({ specVersion, replicas, isUpdating: isUpdating(target) });
    return ofService(
      await client.call('getServiceResult', { params: { service: id }, query, headers: LINEARIZABLE }),
    );
  } catch (error) {
    if (isSwarmError(error, 'not_found') && error.details['reason'] !== 'unknown_route') {
      return { state: 'superseded', hasEnded: true, isRemoved: true, services: new Map() };
    }
    throw error;
  }
}

function ofDeployment(deployment: DeploymentView, targets: readonly ServiceTarget[]): Verdict {
  const { progress = [], changes, revision, liveAtMs, failure, waitsFor } = deployment;
  const state = liveAtMs === undefined ? deployment.state : 'live';
  const pending = new Map(progress.map((each) => [each.id, each]));
  const listed = new Map(changes.map((change) => [change.serviceId, change.state]));
  // A deployment lists only some of its live services, and none that it leaves unchanged.
  const unlisted = state === 'superseded' || state === 'rolledBack' ? 'superseded' : 'live';
  const results = targets.map(({ id, spec }) =>
    defined<ServiceResult>({
      ...(pending.get(id) ?? { id, state: listed.get(id) ?? unlisted }),
      failure: failure?.service === spec.name ? failure : undefined,
    }),
  );
  return {
    state,
    hasEnded: hasDeploymentEnded(deployment),
    userAction: waitsFor,
    deployment,
    services: new Map(revision === undefined ? [] : results.map((result) => [result.id, result])),
  };
}

function ofService(result: ServiceResult): Verdict {
  const { id, state, waitsFor } = result;
  return defined({
    state,
    hasEnded: state !== 'inProgress' && waitsFor !== 'rollback',
    userAction: UserAction.options.find((action) => action === waitsFor),
    services: new Map([[id, result]]),
  });
}

/** Returns the error code of a wait that ends with this verdict, or undefined for a success. */
export function errorCodeOf(verdict: Verdict, { services }: Change): ErrorCode | undefined {
  const { state, userAction, deployment, isRemoved } = verdict;
  const isOverdue = [...verdict.services.values()].some(({ failure }) => failure?.isOverdue === true);
  switch (state) {
    case 'live':
      return undefined;
    case 'superseded':
      return isRemoved === true ? 'not_found' : 'version_conflict';
    case 'failed':
    case 'rolledBack':
      // A release fails at its deadline. Any other change remains in effect, so its wait has only timed out.
      return deployment === undefined && isOverdue ? 'deadline_exceeded' : 'failed_precondition';
    case 'inProgress':
      break;
  }
  // A change to a stopped stack or a paused update is saved. One that is stopped or paused later has not succeeded.
  const wasHeld = services.some((service) => (service.stopped ?? pausedBy(service)) !== undefined);
  if (userAction === 'promotion' || (wasHeld && (userAction === 'start' || userAction === 'resume'))) {
    return undefined;
  }
  return userAction === undefined || userAction === 'traffic' ? 'deadline_exceeded' : 'failed_precondition';
}
