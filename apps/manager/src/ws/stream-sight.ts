import { hash } from 'node:crypto';

import { isFiltered, type ReadTx } from '@skep/store';

import type { Admission } from '../access/admit.ts';
import { permissionsOfPrincipal } from '../access/authorization.ts';
import { stateOf } from '../access/request-scope.ts';

/**
 * Identifies the objects that a stream shows. Clients with the same key share their deltas, and a client can resume only
 * with the same key. It is empty for the complete state.
 */
export function sightKeyOf(tx: ReadTx, { scope }: Pick<Admission, 'scope'>): string {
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
  const permissions = permissionsOfPrincipal(tx, principal).filter((each) => !HOST_DEPENDENT.has(each));
  return [principal.role, scope.role, sightKeyOf(tx, admission), ...permissions].join();
}

/** These follow the host permissions of deployers, on which no topic depends. */
const HOST_DEPENDENT: ReadonlySet<string> = new Set([
  'volume.read',
  'volume.write',
  'container.logs',
  'container.exec',
  'container.write',
  'image.write',
]);
