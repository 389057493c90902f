import { mapInSteps, runSteps, type Steps } from '@skep/kernel';
import {
  certificateChooser,
  domainClaimsOf,
  isServingTask,
  routeIdOf,
  terminatesTls,
  type Certificate,
  type DomainClaim,
  type Service,
  type Subject,
  type Task,
} from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import { isAwaitingPort } from '@skep/model/port-readiness';
import { isReadyTask } from '@skep/model/readiness-check';
import { liveTasksOf } from '@skep/model/staged-update';
import { routeOwnersOf, routeTargetOf, trafficSpecOf, type StoredRouteOwner } from '@skep/orchestrator';
import { stackOf, type Reason } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { ClusterState, RouteOutcome } from '../check.ts';
import { serviceSubject } from '../subjects.ts';
import { middlewareFinder } from './middleware-reasons.ts';

type Claim = DomainClaim<StoredRouteOwner>;

export interface DomainState {
  readonly claim: Claim;
  readonly routeId: string;
  readonly port: number;
  /** The number of tasks or managers that serve it. */
  readonly targets: number;
  readonly certificate: Certificate | undefined;
  readonly outcome: RouteOutcome;
  /** Whether a serving task has opened the port. Undefined if the tasks do not report their ports. */
  readonly isListening: boolean | undefined;
  /** What keeps its route from working, apart from the certificate and the proxies. */
  readonly reasons: readonly Reason[];
}

type DomainInputs = Pick<ClusterState, 'tx' | 'usage' | 'nowMs'>;

const ITEMS_PER_STEP = 200;
/** Several checks of one evaluation need the states. */
const evaluated = new WeakMap<DomainInputs, readonly DomainState[]>();

export const domainStates = (inputs: DomainInputs): readonly DomainState[] =>
  runSteps(domainStatesInSteps(inputs));

/** Computes the states once for each `inputs` object. */
export function* domainStatesInSteps(inputs: DomainInputs): Steps<readonly DomainState[]> {
  const states = evaluated.get(inputs) ?? (yield* evaluate(inputs));
  evaluated.set(inputs, states);
  return states;
}

function* evaluate({ tx, usage, nowMs }: DomainInputs): Steps<DomainState[]> {
  const certificateOf = certificateFinder(tx.list('certificate'), nowMs);
  const owners = routeOwnersOf(tx);
  const targetCounts = new Map(
    yield* mapInSteps(owners, ITEMS_PER_STEP, (owner) => [owner, countTargets(tx, owner)] as const),
  );
  const claims = domainClaimsOf(owners);
  const middlewareReasons = middlewareFinder(claims, targetCounts);
  return yield* mapInSteps(claims, ITEMS_PER_STEP, (claim): DomainState => {
    const { host, owner, route } = claim;
    const routeId = routeIdOf(owner.id, route.name);
    const targets = targetCounts.get(owner) ?? 0;
    const port = portOf(tx, claim);
    const outcome = usage.route(routeId) ?? {};
    const isListening = listensOn(tx, claim);
    const resolved = { ...claim, route: { ...route, port } };
    const isClosed = isListening === false && outcome.wasServed !== true;
    const reason = routeReason(
      resolved,
      targets,
      isClosed ? 'domain.refused' : failureOf(tx, claim, outcome),
    );
    return {
      claim,
      routeId,
      port,
      targets,
      certificate: terminatesTls(route) ? certificateOf(host) : undefined,
      outcome,
      isListening,
      reasons: [...middlewareReasons(claim), ...(reason === undefined ? [] : [reason])],
    };
  });
}

/** Returns the subjects of domains, followed by those of their services. */
export function domainSubjects(domains: readonly DomainState[]): Subject[] {
  const services = new Set(domains.flatMap(({ claim }) => claim.owner.service ?? []));
  const subjects = domains.map(({ claim }): Subject => {
    const name = formatDomain(claim);
    return { kind: 'domain', id: name, name, stack: stackOf(claim.owner.service?.spec.labels) };
  });
  return [...subjects, ...[...services].map(serviceSubject)];
}

/** Finds the certificate that is served for a host, or else the one that is being obtained. */
function certificateFinder(
  certificates: readonly Certificate[],
  nowMs: number,
): (host: string) => Certificate | undefined {
  const served = certificateChooser(certificates, nowMs);
  const automatic = certificates.filter(({ source }) => source !== 'uploaded');
  const byName = new Map(automatic.map((certificate) => [certificate.name, certificate]));
  return (host) => served(host) ?? byName.get(host);
}

/** Returns the port that a serving task uses, which can come from its image or from an earlier revision. */
function portOf(tx: ReadTx, { owner: { service }, route }: Claim): number {
  const tasks = service === undefined ? [] : tx.tasksByService(service.id);
  const task = tasks.find(isServingTask) ?? tasks.find(isAwaitingPort);
  return service && task ? routeTargetOf(route, trafficSpecOf(service, task), task).port : route.port;
}

function listensOn(tx: ReadTx, { owner: { service }, route }: Claim): boolean | undefined {
  // A service sleeps only after its tasks have listened.
  if (service === undefined || isAsleep(service)) {
    return true;
  }
  const tasks = tx.tasksByService(service.id).filter(isServingTask);
  const listens = (task: Task): boolean =>
    task.status.ports?.listening.includes(routeTargetOf(route, trafficSpecOf(service, task), task).port) ===
    true;
  const reporting = tasks.filter(({ status }) => status.ports !== undefined);
  return reporting.some(listens) || (reporting.length < tasks.length ? undefined : false);
}

function countTargets(tx: ReadTx, { service }: StoredRouteOwner): number {
  return service === undefined
    ? tx.list('node').filter(({ manager }) => manager?.reachability === 'reachable').length
    : liveTasksOf(service, tx.tasksByService(service.id)).filter(
        (task) => isReadyTask(task) && task.networks.length > 0,
      ).length;
}

/** Returns the reason code for a route whose latest requests all failed. */
function failureOf(
  tx: ReadTx,
  { owner, route }: Claim,
  { refusedPort, failingAtMs }: RouteOutcome,
): string | undefined {
  if (refusedPort !== undefined) {
    return refusedPort === route.port ? 'domain.refused' : undefined;
  }
  if (failingAtMs === undefined || route.maintenance === true) {
    return undefined;
  }
  // Errors from before the current tasks started do not describe them.
  const serving = tx.tasksByService(owner.id).filter(isReadyTask);
  return serving.some(({ startedAtMs = 0 }) => startedAtMs <= failingAtMs) ? 'domain.failing' : undefined;
}

/** The next request starts a task. */
const isAsleep = ({ sleeping, stopped }: Service): boolean => sleeping !== undefined && stopped === undefined;

function routeReason(claim: Claim, targets: number, failure: string | undefined): Reason | undefined {
  const { owner, route, isRedirect, shadowedBy } = claim;
  const params = { domain: formatDomain(claim), service: owner.service?.spec.name };
  if (shadowedBy !== undefined) {
    const holder = shadowedBy.owner.service?.spec.name ?? shadowedBy.owner.id;
    const isIncoming = owner.service?.handover?.incoming.includes(params.domain) === true;
    return {
      code: isIncoming ? 'domain.incoming' : 'domain.conflict',
      params: { ...params, other: formatDomain(shadowedBy), holder },
    };
  }
  if (isRedirect || owner.service === undefined || isAsleep(owner.service)) {
    return undefined;
  }
  if (targets === 0) {
    return { code: 'domain.noTasks', params };
  }
  return failure === undefined
    ? undefined
    : { code: failure, params: { ...params, port: String(route.port) } };
}
