import { listNames, type StackSpecs } from '@skep/compose';
import { holdsHostRight, type FieldProblem } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import {
  HostPermission,
  addedHostRequirements,
  type HostRequirement,
  type Role,
  type Service,
} from '@skep/model';
import { requireCluster } from '@skep/orchestrator/control/cluster';
import type { ReadTx } from '@skep/store';

/** The host access that a change adds to a service. */
interface HostDemand {
  readonly service: string;
  readonly needs: readonly HostRequirement[];
  /** The subset of `needs` that the caller may not grant. */
  readonly denied: readonly HostRequirement[];
}

/** Compares the services in `tx` with their state `before` the change. */
function demandsOf(tx: ReadTx, before: readonly Service[], role: Role): HostDemand[] {
  const former = new Map(before.map((service) => [service.id, service]));
  const { deployerRights } = requireCluster(tx);
  return tx.list('service').flatMap((service) => {
    const was = former.get(service.id);
    const needs = was === service ? [] : addedHostRequirements(was?.spec, service.spec);
    const denied = needs.filter((need) => !holdsHostRight(role, need, deployerRights));
    return needs.length === 0 ? [] : [{ service: service.spec.name, needs, denied }];
  });
}

/**
 * Runs a change, and rejects it if it gives a service host access that `role` may not grant.
 * @throws SwarmError `permission_denied`.
 */
export function withinHostRights<T, X extends ReadTx>(tx: X, role: Role, change: (tx: X) => T): T {
  if (role === 'admin') {
    return change(tx);
  }
  const before = tx.list('service');
  const value = change(tx);
  const refusals = refusalsOf(tx, demandsOf(tx, before, role), role).map((remark) => toProblem(remark));
  const [first] = refusals;
  if (first !== undefined) {
    const more = refusals.length > 1 ? ` (and ${String(refusals.length - 1)} more services)` : '';
    throw new SwarmError('permission_denied', first.message + more, {
      fields: refusals.slice(0, 100),
      details: { reason: REASON, role },
    });
  }
  return value;
}

/** A plan's findings on host access: warnings if the caller has the permissions, blockers if not. */
export interface HostRemarks {
  readonly warnings: readonly FieldProblem[];
  readonly blockers: readonly FieldProblem[];
}

/** The positions in the compose file that request host access. */
type Places = StackSpecs['hostPlaces'];

/** Most compose files mount these, and a user who has the permission has nothing to review. */
const TIME_ZONE = /^mounts host path \/etc\/(?:localtime|timezone)$/;

/** Runs the check of {@link enforceHostPermissions} for a planned change. */
export function hostRemarks(
  tx: ReadTx,
  {
    before,
    role,
    places,
  }: { readonly before: readonly Service[]; readonly role: Role; readonly places?: Places },
): HostRemarks {
  const demands = demandsOf(tx, before, role);
  const allowed = demands
    .filter(({ denied }) => denied.length === 0)
    .map(({ service, needs }) => ({ service, needs: needs.filter(({ what }) => !TIME_ZONE.test(what)) }))
    .filter(({ needs }) => needs.length > 0);
  const all = allowed.flatMap(({ needs }) => needs);
  const message = `host access (${listNames(all.map(({ right }) => right))}) for ${listNames(allowed.map(({ service }) => service))}: ${listNames(all.map(({ what }) => what))}`;
  return {
    warnings: allowed.slice(0, 1).map((first) => toProblem({ ...first, message }, places)),
    blockers: refusalsOf(tx, demands, role).map((remark) => toProblem(remark, places)),
  };
}

interface Remark extends Pick<HostDemand, 'service' | 'needs'> {
  readonly message: string;
}

const REASON = 'host.right';

function toProblem({ service, needs: [first], message }: Remark, places?: Places): FieldProblem {
  const path = first?.path ?? '';
  return { path, code: REASON, message, ...places?.get(`${service} ${path}`) };
}

function refusalsOf(tx: ReadTx, demands: readonly HostDemand[], role: Role): Remark[] {
  const given = requireCluster(tx).deployerRights ?? HostPermission.options;
  return demands
    .filter(({ denied }) => denied.length > 0)
    .map(({ service, denied: needs }) => {
      const rights = new Set([...given, ...needs.map(({ right }) => right)]);
      const wanted = HostPermission.options.filter((right) => rights.has(right)).join(',');
      const others =
        role === 'deployer'
          ? `, or grant it to deployers with "swarm update --deployer-permissions ${wanted}"`
          : '';
      return {
        service,
        needs,
        message: `${sentenceOf(service, needs)}: ask an administrator to make this change${others}`,
      };
    });
}

const NAMED_MAX = 3;

/** "web mounts host path /srv/data, which requires the permission host.paths" */
function sentenceOf(service: string, needs: readonly HostRequirement[]): string {
  const rights = [...new Set(needs.map(({ right }) => right))];
  const what = [...new Set(needs.map((need) => need.what))];
  const named =
    what.length > NAMED_MAX
      ? [...what.slice(0, NAMED_MAX), `requests ${String(what.length - NAMED_MAX)} more kinds of host access`]
      : what;
  return `${service} ${listed(named)}, which requires the permission${rights.length > 1 ? 's' : ''} ${listed(rights)}`;
}

function listed(items: readonly string[]): string {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1) ?? ''}`;
}
