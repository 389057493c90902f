import type { DomainView } from '@skep/contract';
import type { RouteTraffic, UsageView } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import {
  certificateChooser,
  domainClaimsOf,
  formatDomain,
  isAwaitingPort,
  isServingTask,
  isWildcardHost,
  proxySettingsOf,
  routeIdOf,
  terminatesTls,
  urlOf,
  type Certificate,
  type DomainClaim,
  type ProxySettings,
  type ServedRoute,
} from '@skep/model';
import {
  certificateStatusOf,
  routeOwnersOf,
  routeTargetOf,
  trafficSpecOf,
  type StoredRouteOwner,
} from '@skep/orchestrator';
import { certificateProblem, type Reason, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { middlewareFinder } from './middleware-findings.ts';
import { messageOf, proxyStateOf } from './proxy-view.ts';

type Problem = DomainView['problems'][number];
type Claim = DomainClaim<StoredRouteOwner>;

/** The nodes that a message names. The others are counted. */
const NODES_NAMED_MAX = 3;

export interface DomainContext {
  readonly nowMs: number;
  readonly reader: Reader;
  readonly usage: Pick<UsageView, 'route'>;
}

/** Lists all domains with what is known to keep each from working. */
export function toDomainViews(tx: ReadTx, { nowMs, reader, usage }: DomainContext): DomainView[] {
  const settings = proxySettingsOf(tx.cluster());
  const toProblem = (finding: Reason): Problem => ({
    ...toProblemFinding(finding),
    message: messageOf(finding, reader),
  });
  const proxyProblems = proxyFindings(tx, settings).map(toProblem);
  const certificateOf = certificateFinder(tx.list('certificate'));
  const owners = routeOwnersOf(tx);
  const targetCounts = new Map(owners.map((owner) => [owner, countTargets(tx, owner)]));
  const claims = domainClaimsOf(owners);
  const middlewareFindings = middlewareFinder(tx, claims, targetCounts);
  return claims.map((claim) => {
    const { host, path, owner, route, isRedirect } = claim;
    const {
      domains,
      redirectFrom: _redirects,
      usersId: _usersId,
      errorPage: _errorPage,
      maintenancePage: _maintenancePage,
      ...options
    }: ServedRoute = route;
    const routeId = routeIdOf(owner.id, route.name);
    const certificate = terminatesTls(route) ? certificateOf(host) : undefined;
    const targets = targetCounts.get(owner) ?? 0;
    const port = portOf(tx, claim);
    const findings = [
      ...middlewareFindings(claim),
      routeFinding(
        { ...claim, route: { ...route, port } },
        targets,
        failureOf(tx, claim, usage.route(routeId)),
      ),
      terminatesTls(route) ? certificateFinding(host, certificate, nowMs) : undefined,
    ];
    return defined<DomainView>({
      domain: formatDomain(claim),
      host,
      path,
      url: isWildcardHost(host) ? undefined : urlOf(claim, route, settings),
      service: owner.service && { id: owner.id, name: owner.service.spec.name },
      routeId,
      route: { ...options, port },
      redirectTo: isRedirect && domains[0] ? urlOf(domains[0], route, settings) : undefined,
      targets,
      certificateId: certificate?.id,
      problems: [...findings.filter((finding) => finding !== undefined).map(toProblem), ...proxyProblems],
    });
  });
}

function toProblemFinding({ code, params }: Reason): Omit<Problem, 'message'> {
  const known = Object.entries(params).flatMap(([key, value]) =>
    value === undefined ? [] : [[key, value] as const],
  );
  return { code, params: Object.fromEntries(known) };
}

/** Finds the certificate that is served for a host, or else the one that is being obtained. */
function certificateFinder(certificates: readonly Certificate[]): (host: string) => Certificate | undefined {
  const served = certificateChooser(certificates);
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

function countTargets(tx: ReadTx, { service }: StoredRouteOwner): number {
  return service === undefined
    ? tx.list('node').filter(({ manager }) => manager?.reachability === 'reachable').length
    : tx.tasksByService(service.id).filter((task) => isServingTask(task) && task.networks.length > 0).length;
}

/** Returns the reason code for a route whose latest requests all failed. */
function failureOf(
  tx: ReadTx,
  { owner, route }: Claim,
  traffic: RouteTraffic | undefined,
): string | undefined {
  const { refusedPort, failingAtMs } = traffic ?? {};
  if (refusedPort !== undefined) {
    return refusedPort === route.port ? 'domain.refused' : undefined;
  }
  if (failingAtMs === undefined || route.maintenance === true) {
    return undefined;
  }
  // Errors from before the current tasks started do not describe them.
  const serving = tx.tasksByService(owner.id).filter(isServingTask);
  return serving.some(({ startedAtMs = 0 }) => startedAtMs <= failingAtMs) ? 'domain.failing' : undefined;
}

function routeFinding(claim: Claim, targets: number, failure: string | undefined): Reason | undefined {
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
  if (isRedirect || owner.service === undefined) {
    return undefined;
  }
  if (targets === 0) {
    return { code: 'domain.noTasks', params };
  }
  return failure === undefined
    ? undefined
    : { code: failure, params: { ...params, port: String(route.port) } };
}

function certificateFinding(
  host: string,
  certificate: Certificate | undefined,
  nowMs: number,
): Reason | undefined {
  return certificateProblem(
    certificate === undefined
      ? { name: host, source: 'acme', state: 'pending' }
      : {
          name: certificate.name,
          source: certificate.source,
          notAfterMs: certificate.bundle?.notAfterMs,
          ...certificateStatusOf(certificate, nowMs),
        },
  );
}

function proxyFindings(tx: ReadTx, settings: ProxySettings): Reason[] {
  const states = tx.list('node').map((node) => proxyStateOf(node, settings));
  if (states.every(({ state }) => state === 'excluded')) {
    return [{ code: 'proxy.noNodes', params: { label: settings.nodeLabel } }];
  }
  const findings = states.flatMap(({ finding }) => finding ?? []);
  const count = findings.length - NODES_NAMED_MAX;
  const others = count > 0 ? [{ code: 'proxy.others', params: { count: String(count) } }] : [];
  return [...findings.slice(0, NODES_NAMED_MAX), ...others];
}
