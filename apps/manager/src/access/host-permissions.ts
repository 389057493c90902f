import { listNames, type StackSpecs } from '@skep/compose';
import { holdsHostRight, type FieldProblem, type Plan } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { HostPermission, addedHostRequirements, type HostRequirement, type Service } from '@skep/model';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import { grantsOf, hostPermissionsOf } from './authorization.ts';
import type { Principal } from './principal.ts';

/** The host access that a change adds to a service. */
interface AddedHostAccess {
  readonly service: string;
  readonly needs: readonly HostRequirement[];
  /** The subset of `needs` that the caller may not grant. */
  readonly denied: readonly HostRequirement[];
}

/** Compares the services in `tx` with their state `before` the change. */
function addedHostAccess(tx: ReadTx, before: readonly Service[], principal: Principal): AddedHostAccess[] {
  const previousById = new Map(before.map((service) => [service.id, service]));
  const { role } = principal;
  const deployerRights = hostPermissionsOf(tx, principal);
  return tx.list('service').flatMap((service) => {
    const previous = previousById.get(service.id);
    const needs = previous === service ? [] : addedHostRequirements(previous?.spec, service.spec);
    const denied = needs.filter(({ right }) => !holdsHostRight(role, right, deployerRights));
    return needs.length === 0 ? [] : [{ service: service.spec.name, needs, denied }];
  });
}

/**
 * Runs a change, and rejects it if it gives a service host access that the principal may not grant.
 * @throws SwarmError `permission_denied`.
 */
export function enforceHostPermissions<T, X extends ReadTx>(
  tx: X,
  principal: Principal,
  change: (tx: X) => T,
): T {
  if (principal.role === 'admin') {
    return change(tx);
  }
  const before = tx.list('service');
  const value = change(tx);
  assertHostPermissions(tx, principal, before);
  return value;
}

/** Runs the check of {@link enforceHostPermissions} on the changes since `before`. */
export function assertHostPermissions(tx: ReadTx, principal: Principal, before: readonly Service[]): void {
  if (principal.role === 'admin') {
    return;
  }
  const denials = denialsOf(tx, addedHostAccess(tx, before, principal), principal).map((finding) =>
    toProblem(finding),
  );
  const [first] = denials;
  if (first !== undefined) {
    const more = denials.length > 1 ? ` (and ${String(denials.length - 1)} more services)` : '';
    throw new SwarmError('permission_denied', first.message + more, {
      fields: denials.slice(0, 100),
      details: { reason: REASON, role: principal.role },
    });
  }
}

/** The positions in the compose file that request host access. */
type Positions = StackSpecs['hostAccessPositions'];

/** Most compose files mount these, and a user who has the permission has nothing to review. */
const TIME_ZONE = /^mounts host path \/etc\/(?:localtime|timezone)$/;

/** Runs the check of {@link enforceHostPermissions} for a plan. Permitted access is a warning, the rest a blocker. */
export function hostFindings(
  tx: ReadTx,
  before: readonly Service[],
  principal: Principal,
  positions?: Positions,
): Pick<Plan, 'warnings' | 'blockers'> {
  const demands = addedHostAccess(tx, before, principal);
  const allowed = demands
    .filter(({ denied }) => denied.length === 0)
    .map(({ service, needs }) => ({ service, needs: needs.filter(({ what }) => !TIME_ZONE.test(what)) }))
    .filter(({ needs }) => needs.length > 0);
  const all = allowed.flatMap(({ needs }) => needs);
  const message = `host access (${listNames(all.map(({ right }) => right))}) for ${listNames(allowed.map(({ service }) => service))}: ${listNames(all.map(({ what }) => what))}`;
  return {
    warnings: allowed.slice(0, 1).map((first) => toProblem({ ...first, message }, positions)),
    blockers: denialsOf(tx, demands, principal).map((finding) => toProblem(finding, positions)),
  };
}

interface Finding extends Pick<AddedHostAccess, 'service' | 'needs'> {
  readonly message: string;
}

const REASON = 'host.right';

function toProblem({ service, needs: [first], message }: Finding, positions?: Positions): FieldProblem {
  const path = first?.path ?? '';
  return { path, code: REASON, message, ...positions?.get(`${service} ${path}`) };
}

function denialsOf(tx: ReadTx, demands: readonly AddedHostAccess[], principal: Principal): Finding[] {
  const granted = requireCluster(tx).deployerRights;
  return demands
    .filter(({ denied }) => denied.length > 0)
    .map(({ service, denied: needs }) => {
      const permissions = new Set([...granted, ...needs.map(({ right }) => right)]);
      const suggested = HostPermission.options.filter((right) => permissions.has(right)).join(',');
      const hint =
        principal.role === 'deployer' &&
        principal.project === undefined &&
        grantsOf(tx, principal).hasDefaultRole
          ? `, or grant it to deployers with "swarm update --deployer-permissions ${suggested}"`
          : '';
      return {
        service,
        needs,
        message: `${describeRequirements(service, needs)}: ask an administrator to make this change${hint}`,
      };
    });
}

const NAMED_MAX = 3;

/** "web mounts host path /srv/data, which requires the permission host.paths" */
function describeRequirements(service: string, needs: readonly HostRequirement[]): string {
  const permissions = [...new Set(needs.map(({ right }) => right))];
  const what = [...new Set(needs.map((need) => need.what))];
  const named =
    what.length > NAMED_MAX
      ? [...what.slice(0, NAMED_MAX), `requests ${String(what.length - NAMED_MAX)} more kinds of host access`]
      : what;
  return `${service} ${formatList(named)}, which requires the permission${permissions.length > 1 ? 's' : ''} ${formatList(permissions)}`;
}

function formatList(items: readonly string[]): string {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1) ?? ''}`;
}
