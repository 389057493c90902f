import {
  BackupProblem,
  NodeAvailability,
  NodeRole,
  NodeState,
  TaskState,
  UpdateState,
  type Node,
} from '@skep/model';
import {
  activeSchedules,
  backupProblems,
  isSameScope,
  isGoodBackup,
  missingBackupParts,
  newestBackupsFirst,
} from '@skep/orchestrator';
import { expectedTasks, isHeldNode } from '@skep/reasons';
import { KINDS, type ReadTx } from '@skep/store';

import { nodeName } from '../../core/lookup.ts';
import { taskCountsOf } from '../../views/views.ts';
import type { Sample } from './gauges.ts';
import { firstByName } from './series-limit.ts';

/**
 * Returns the cluster's metrics. Possible label values are exported with 0, so that rates and alerts have a baseline.
 */
export function clusterSamples(tx: ReadTx, nowMs: number): Sample[] {
  return [
    ...nodeSamples(tx.list('node')),
    ...serviceSamples(tx),
    ...taskSamples(tx),
    ...backupSamples(tx, nowMs),
    ...objectSamples(tx),
  ];
}

/** Returns no samples if backups are not scheduled. */
function backupSamples(tx: ReadTx, nowMs: number): Sample[] {
  const [plan] = tx.list('backupPlan');
  if (plan === undefined) {
    return [];
  }
  const records = newestBackupsFirst(tx.list('backup'), nowMs).filter((record) => isSameScope(record, {}));
  const last = records.find(isGoodBackup);
  const failures = Math.max(0, ...records.map((record) => record.failures ?? 0));
  const seconds: Sample[] =
    last === undefined
      ? []
      : [{ name: 'skep_backup_last_success_timestamp_seconds', value: last.endedAtMs / 1000 }];
  // The newest backup can exist without being good: a hook failed, or a check found damage.
  const newest = records.find(({ rev }) => rev !== undefined);
  const isIncomplete =
    newest !== undefined && (!isGoodBackup(newest) || missingBackupParts(newest).length > 0);
  const problems = backupProblems(tx, nowMs);
  return [
    { name: 'skep_backup_failures', value: failures + (isIncomplete ? 1 : 0) },
    ...seconds,
    ...BackupProblem.shape.kind.options.map((kind): Sample => ({
      name: 'skep_backup_problems',
      labels: { kind },
      value: problems.filter((each) => each.kind === kind).length,
    })),
    ...activeSchedules(tx, plan).map(({ stack }): Sample => ({
      name: 'skep_backup_overdue',
      labels: { stack: stack ?? '' },
      value: Number(problems.some((each) => each.kind === 'overdue' && each.stack === stack)),
    })),
  ];
}

function nodeSamples(nodes: readonly Node[]): Sample[] {
  const counts = tally(nodes.map(({ spec, status }) => [spec.role, status.state, spec.availability].join()));
  const groups = NodeRole.options.flatMap((role) =>
    NodeState.options.flatMap((state) =>
      NodeAvailability.options.map((availability): Sample => ({
        name: 'skep_nodes',
        labels: { role, state, availability },
        value: counts.get([role, state, availability].join()) ?? 0,
      })),
    ),
  );
  return [...groups, ...firstByName(nodes, nodeName).flatMap(samplesOfNode)];
}

function samplesOfNode(node: Node): Sample[] {
  const labels = { node: nodeName(node), node_id: node.id };
  const samples: Sample[] = [{ name: 'skep_node_up', labels, value: Number(node.status.state === 'ready') }];
  for (const { kind } of node.status.state === 'ready' ? (node.status.conditions ?? []) : []) {
    samples.push({ name: 'skep_node_condition', labels: { ...labels, condition: kind }, value: 1 });
  }
  if (node.status.state === 'disconnected') {
    samples.push({ name: 'skep_node_disconnected', labels, value: 1 });
  }
  if (isHeldNode(node)) {
    samples.push({ name: 'skep_node_failover_held', labels, value: 1 });
  }
  if (node.certificate !== undefined) {
    const value = node.certificate.expiresAtMs / 1000;
    samples.push({ name: 'skep_node_certificate_expiry_timestamp_seconds', labels, value });
  }
  return samples;
}

function serviceSamples(tx: ReadTx): Sample[] {
  const services = tx.list('service').filter(({ pendingDelete }) => pendingDelete !== true);
  const updates = tally(services.map(({ updateStatus }) => updateStatus?.state));
  // Jobs are excluded: a completed job is not missing tasks.
  const longRunning = services
    .filter(({ spec }) => spec.mode.type === 'replicated' || spec.mode.type === 'global')
    .map((service) => {
      const tasks = taskCountsOf(tx, service);
      return { name: service.spec.name, tasks: { ...tasks, desired: expectedTasks(service, tasks) } };
    });
  return [
    ...UpdateState.options.map((state): Sample => ({
      name: 'skep_service_updates',
      labels: { state },
      value: updates.get(state) ?? 0,
    })),
    {
      name: 'skep_services_short',
      value: longRunning.filter(({ tasks }) => tasks.running < tasks.desired).length,
    },
    ...firstByName(longRunning, ({ name }) => name).flatMap(({ name, tasks }): Sample[] => [
      { name: 'skep_service_replicas_wanted', labels: { service: name }, value: tasks.desired },
      { name: 'skep_service_replicas_running', labels: { service: name }, value: tasks.running },
    ]),
  ];
}

/** One-off tasks are excluded: a failed command of a user must not trigger an alert on failed tasks. */
function taskSamples(tx: ReadTx): Sample[] {
  const tasks = tx.list('task').filter(({ oneOff }) => oneOff === undefined);
  const counts = tally(tasks.map(({ status }) => status.state));
  return TaskState.options.map((state) => ({
    name: 'skep_tasks',
    labels: { state },
    value: counts.get(state) ?? 0,
  }));
}

function objectSamples(tx: ReadTx): Sample[] {
  return KINDS.map((kind) => ({ name: 'skep_store_objects', labels: { kind }, value: tx.count(kind) }));
}

function tally<T>(values: readonly T[]): ReadonlyMap<T, number> {
  const counts = new Map<T, number>();
  values.forEach((value) => counts.set(value, (counts.get(value) ?? 0) + 1));
  return counts;
}
