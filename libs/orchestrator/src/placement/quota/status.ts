import {
  LOCAL_IMAGES,
  pinnedDigestOf,
  type ProjectQuota,
  type QuotaUsage,
  type QuotaViolation,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

import { isGlobal } from '../../core/tasks/claims.ts';
import { nameOfNode } from '../../core/tasks/node-name.ts';
import { isActive, isRunning } from '../../core/tasks/slot.ts';
import { RESOURCE_TITLES, formatAmount } from './admission.ts';
import { quotaNodesOf } from './headroom.ts';
import { isProjectNode } from './project-nodes.ts';
import { specViolations, type RuleContext } from './spec-rules.ts';
import { QUOTA_RESOURCES, UsageMeter, quotaStateOf, type ProjectState } from './usage.ts';

/** A sum that is above its limit, formatted for messages. */
interface Excess {
  readonly title: string;
  readonly used: string;
  readonly limit: string;
  /** The service that uses the most. */
  readonly largest: string;
}

export interface QuotaStatus {
  readonly quota: ProjectQuota;
  readonly usage: QuotaUsage;
  readonly exceeded: readonly Excess[];
  /** The global services that lack tasks because of the quota. */
  readonly held: readonly { readonly service: string; readonly title: string; readonly nodes: string }[];
  /** What exceeds the quota now, because the quota was lowered or nodes have joined. */
  readonly violations: readonly QuotaViolation[];
}

function tasksOnForeignNodes(tx: ReadTx, { services }: ProjectState, context: RuleContext): QuotaViolation[] {
  const { project, quota, nodes } = context;
  const foreign = new Map(nodes.filter((node) => !isProjectNode(quota, node)).map((node) => [node.id, node]));
  return (foreign.size === 0 ? [] : services).flatMap(({ id, spec: { name } }) => {
    const tasks = tx.tasksByService(id).filter((task) => isActive(task) && isRunning(task));
    const names = new Set(tasks.flatMap(({ nodeId = '' }) => foreign.get(nodeId) ?? []).map(nameOfNode));
    const value = [...names].sort().join(', ');
    const message = `${name} runs on ${value}, which project ${project} may not use`;
    return names.size === 0
      ? []
      : { rule: 'nodeConstraints', service: name, path: 'task.placement', value, message };
  });
}

/** Returns the usage of a project and its violations. */
export function quotaStatusOf(tx: ReadTx, project: string): QuotaStatus {
  const state = quotaStateOf(tx, project);
  const quota = tx.get('project', project)?.quota ?? {};
  const meter = new UsageMeter(tx, quota);
  const usage = meter.total(state);
  const isLocal = quota.registries?.includes(LOCAL_IMAGES);
  const context: RuleContext = {
    project,
    quota,
    nodes: quota.nodeConstraints === undefined ? [] : tx.list('node'),
    // The store does not record where an image came from. Admission pins each image that it checks.
    imageFacts: (image) =>
      pinnedDigestOf(image) === undefined ? undefined : { isLocal, signedBy: quota.signingKeys?.[0] },
  };
  const exceeded = QUOTA_RESOURCES.filter((rule) => usage[rule] > (quota[rule] ?? Infinity)).map((rule) => ({
    rule,
    title: RESOURCE_TITLES[rule],
    used: formatAmount(rule, usage[rule]),
    limit: formatAmount(rule, quota[rule] ?? 0),
    largest:
      [...meter.byService(state.services)].sort(
        (a, b) => b[1][rule] - a[1][rule] || (a[0] < b[0] ? -1 : 1),
      )[0]?.[0] ?? '',
  }));
  const ofSums = exceeded.map(({ rule, title, used, limit }) => ({
    rule,
    path: '',
    message: `project ${project} is over its quota (${title}): it uses ${used}, and the limit is ${limit}`,
  }));
  const held = state.services.flatMap(({ id, spec: { name: service }, stopped }) => {
    const stored = exceeded.length > 0 && stopped === undefined ? tx.get('service', id) : undefined;
    const { resource, nodes = [] } =
      (stored && isGlobal(stored) ? quotaNodesOf(tx, stored).shortage : undefined) ?? {};
    return resource === undefined
      ? []
      : { service, title: RESOURCE_TITLES[resource], nodes: nodes.map(nameOfNode).sort().join(', ') };
  });
  const ofSpecs = state.services
    .toSorted((a, b) => (a.spec.name < b.spec.name ? -1 : 1))
    .flatMap(({ spec }) => specViolations(spec, context));
  return {
    quota,
    usage,
    exceeded,
    held,
    violations: [...ofSums, ...ofSpecs, ...tasksOnForeignNodes(tx, state, context)],
  };
}

/** Returns the status of each project that has a quota, by name. */
export function quotaStatuses(tx: ReadTx): Map<string, QuotaStatus> {
  const limited = tx.list('project').filter(({ quota }) => quota !== undefined);
  return new Map(limited.map(({ name }) => [name, quotaStatusOf(tx, name)]));
}
