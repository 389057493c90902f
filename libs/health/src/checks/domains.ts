import type { Steps } from '@skep/kernel';
import { proxySettingsOf } from '@skep/model';
import { formatDomain } from '@skep/model/domain-name';
import type { Family, Reason } from '@skep/reasons';

import type { CheckResult, ClusterState } from '../check.ts';
import { domainStatesInSteps, domainSubjects, type DomainState } from '../domains/domain-states.ts';
import { proxyReasons } from '../domains/proxy-states.ts';
import type { Finding } from '../finding.ts';
import { CLUSTER } from '../subjects.ts';
import { MINUTE_MS } from '../time.ts';

type Rating = Pick<Finding, 'severity' | 'alert'>;

const OUTAGE: Rating = { severity: 'error', alert: { holdMs: MINUTE_MS } };
const RATINGS: Readonly<Record<string, Rating>> = {
  'domain.unverified': { severity: 'unknown' },
  'domain.incoming': { severity: 'info' },
  'domain.maintenance': { severity: 'info' },
};

export function* checkDomains(state: ClusterState): Steps<CheckResult> {
  const domains = yield* domainStatesInSteps(state);
  // Only the leader knows the results of requests.
  const isIncomplete = !state.isLeader;
  if (domains.length === 0) {
    return { checked: 0, findings: [], isIncomplete };
  }
  const families = new Map(state.services.map(({ service, summary }) => [service.id, summary.state.family]));
  const all = domains.flatMap((domain) => reasonsOf(domain).map((reason) => ({ ...domain, reason })));
  // The domains of a route fail together.
  const causes = Map.groupBy(all, ({ routeId, reason }) => `${routeId} ${reason.code}`);
  const findings = [...causes.values()].flatMap((group): Finding | [] => {
    const [first] = group;
    const [subject, ...affects] = domainSubjects(group);
    return first === undefined || subject === undefined
      ? []
      : { subject, affects, reason: first.reason, ...rate(first, families.get(first.claim.owner.id)) };
  });
  findings.push(...proxyFindings(state, domains));
  // Only a request that is served resolves an alert about failed requests, also after a failover.
  const unsettled = domains
    .filter(({ outcome }) => outcome.wasServed !== true)
    .flatMap(({ claim, isListening, outcome }) =>
      ['failing', ...((outcome.wasServed ?? isListening) === true ? [] : ['refused'])].map(
        (code) => `domain:${formatDomain(claim)}:domain.${code}`,
      ),
    );
  return { checked: domains.length, findings, unsettled, isIncomplete };
}

/** A route is known to work if its latest requests were served, or if it has had none and its port is open. */
function reasonsOf({ reasons, claim, outcome, isListening }: DomainState): readonly Reason[] {
  return reasons.length > 0 || claim.isRedirect || (outcome.wasServed ?? isListening) === true
    ? reasons
    : [{ code: 'domain.unverified', params: { domain: formatDomain(claim) } }];
}

function rate(
  { reason, claim, outcome }: DomainState & { readonly reason: Reason },
  service?: Family,
): Rating {
  if (reason.code !== 'domain.noTasks' || service === 'ok') {
    return RATINGS[reason.code] ?? OUTAGE;
  }
  if (service === 'off') {
    // A service that is scaled to zero is a problem only if clients still request it.
    const isExpected = claim.owner.service?.stopped !== undefined || claim.route.maintenance === true;
    return outcome.failingAtMs !== undefined && !isExpected
      ? { ...OUTAGE, severity: 'warning' }
      : { severity: 'info' };
  }
  // The alert of the service has the cause.
  return service === 'go' ? { severity: 'unknown' } : { severity: 'error', alert: false };
}

/** The check of the nodes reports the other problems of proxies. */
function proxyFindings({ tx, nodes }: ClusterState, domains: readonly DomainState[]): Finding[] {
  const reason = proxyReasons(nodes, proxySettingsOf(tx.cluster())).find(
    ({ code }) => code === 'proxy.noNodes',
  );
  return reason === undefined
    ? []
    : [{ subject: CLUSTER, affects: domainSubjects(domains), reason, ...(RATINGS[reason.code] ?? OUTAGE) }];
}
