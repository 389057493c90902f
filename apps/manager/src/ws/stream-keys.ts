import { hash } from 'node:crypto';

import { rightThatGives } from '@skep/contract';
import { isFiltered, type ReadTx } from '@skep/store';

import type { Admission } from '../access/admit.ts';
import { permissionsOfPrincipal } from '../access/authorization.ts';
import { stateOf } from '../access/request-scope.ts';

/**
 * Identifies the objects that a stream shows. Clients with the same key share their deltas, and a client can resume only
 * with the same key. It is empty for the complete state.
 */
export function visibilityKeyOf(tx: ReadTx, { scope }: Pick<Admission, 'scope'>): string {
  const { visibility } = scope;
  if (visibility === undefined || !isFiltered(stateOf(tx, scope))) {
    return '';
  }
  const { projects, stack, isAdmin } = visibility;
  const shared = tx
    .list('project')
    .flatMap(({ shares = [] }) => shares)
    .filter((share) => share.projects.some((project) => projects.has(project)))
    .map(({ kind, name }) => `${kind}/${name}`);
  return hash('sha256', JSON.stringify([[...projects].sort(), stack, isAdmin, shared.sort()])).slice(0, 16);
}

/** Changes whenever a client of the state stream must reconnect. */
export function accessKeyOf(tx: ReadTx, admission: Admission): string {
  const { principal, scope } = admission;
  // No topic depends on the permissions that follow from the host permissions of deployers.
  const permissions = permissionsOfPrincipal(tx, principal).filter(
    (each) => rightThatGives(each) === undefined,
  );
  return [principal.role, scope.role, visibilityKeyOf(tx, admission), ...permissions].join();
}
