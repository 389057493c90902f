import type { DomainView } from '@skep/contract';
import type { UsageView } from '@skep/controlplane';
import { domainStates, proxyReasons } from '@skep/health';
import { defined } from '@skep/kernel';
import { proxySettingsOf, terminatesTls, urlOf, type Certificate, type ServedRoute } from '@skep/model';
import { formatDomain, isWildcardHost } from '@skep/model/domain-name';
import { certificateStatusOf } from '@skep/orchestrator';
import { certificateProblem, evidenceOf, type Reason, type Reader } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { messageOf } from './proxy-view.ts';

type Problem = DomainView['problems'][number];

/** The nodes that a message names. The others are counted. */
const NODES_NAMED_MAX = 3;

export interface DomainContext {
  readonly nowMs: number;
  readonly reader: Reader;
  readonly usage: UsageView;
}

/** Lists all domains with what is known to keep each from working. */
export function toDomainViews(tx: ReadTx, { nowMs, reader, usage }: DomainContext): DomainView[] {
  const settings = proxySettingsOf(tx.cluster());
  const toProblem = (reason: Reason): Problem => ({
    ...evidenceOf(reason),
    message: messageOf(reason, reader),
  });
  const proxyProblems = abridged(proxyReasons(tx.list('node'), settings)).map(toProblem);
  return domainStates({ tx, usage, nowMs }).map(({ claim, routeId, port, targets, certificate, reasons }) => {
    const { host, path, owner, route, isRedirect } = claim;
    const {
      domains,
      redirectFrom: _redirects,
      usersId: _usersId,
      errorPage: _errorPage,
      maintenancePage: _maintenancePage,
      ...options
    }: ServedRoute = route;
    const tls = terminatesTls(route) ? certificateReason(host, certificate, nowMs) : undefined;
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
      problems: [...reasons.map(toProblem), ...(tls ? [toProblem(tls)] : []), ...proxyProblems],
    });
  });
}

function certificateReason(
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

function abridged(reasons: readonly Reason[]): Reason[] {
  const count = reasons.length - NODES_NAMED_MAX;
  const others = count > 0 ? [{ code: 'proxy.others', params: { count: String(count) } }] : [];
  return [...reasons.slice(0, NODES_NAMED_MAX), ...others];
}
