import { SubjectKind } from '@skep/model';
import { canSee, canSeeHost, type ReadTx } from '@skep/store';

import { assertPermission, grantsOf } from '../../access/authorization.ts';
import { ADMIN_GRANTS, userGrants } from '../../access/grants.ts';
import type { Principal } from '../../access/principal.ts';
import { scopeOf, stateOf } from '../../access/request-scope.ts';
import { seesSubject } from '../../health/visible-findings.ts';

/**
 * Returns the state that a scrape sees. A token with the role `metrics` reads nothing else, so it covers all projects
 * of its owner.
 * @throws SwarmError `permission_denied`, or `not_found` for the selected project.
 */
export function metricsStateOf(tx: ReadTx, principal: Principal, selected: string | undefined): ReadTx {
  assertPermission(tx, principal, 'metrics.read');
  const owner = tx.get('user', principal.userId ?? '');
  const ofOwner = owner === undefined ? ADMIN_GRANTS : userGrants(tx, owner);
  const grants = principal.role === 'metrics' ? ofOwner : grantsOf(tx, principal);
  return stateOf(
    tx,
    scopeOf(tx, grants, { access: 'metrics.read', scope: 'cluster', selected, isRead: true }),
  );
}

/** Whether a view shows a series of the leader, which is about a node, task, route or finding. */
export function seesSeries(
  tx: ReadTx,
  { service, domain, kind, name = '', stack }: Readonly<Record<string, string>>,
): boolean {
  const subject = SubjectKind.safeParse(kind);
  if (subject.success) {
    return seesSubject(tx, { kind: subject.data, name, stack }) !== false;
  }
  if (service === undefined || service === '') {
    return domain === undefined || canSeeHost(tx, domain.split('/')[0] ?? '');
  }
  return canSee(tx, service);
}
