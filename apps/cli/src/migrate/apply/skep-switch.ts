import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';

import { LINEARIZABLE, type Client, type Plan } from '@skep/contract';
import { writeFileAtomically } from '@skep/io/fs';
import { SwarmError, defined } from '@skep/kernel';
import type { ServiceSpec, Task } from '@skep/model';

import { followChanges } from '../../wait/follow.ts';
import { listWithOneOffTasks, waitForTasksToStop } from '../../wait/task-stop.ts';
import { PREVIEW_STACK, checkDemands, previewSpecs } from '../plan/capacity.ts';
import { composeFileOf } from '../plan/compose-file.ts';
import { blocker, difference, type Finding } from '../plan/findings.ts';
import type { ObjectPlan } from '../plan/objects.ts';
import { servicesInSkep, type WorkloadPlan } from '../plan/plan.ts';
import type { TargetState } from '../plan/target.ts';
import type { Workload } from '../plan/workloads.ts';
import { checkSkepWriters, isWriterOf } from '../plan/writers.ts';
import { listServices, type Migration } from './migration.ts';

/* Starts workloads in Skep, and removes them again. */

const OMISSION = /^# Warning: this file lacks (.*)\.$/gm;

/** Refers to Skep's secrets and configs by ID, and omits those and the networks that do not exist yet. */
function resolved(spec: ServiceSpec, target: TargetState, missing?: ObjectPlan): ServiceSpec {
  const { container, networks } = spec.task;
  const idOf = (kind: 'secrets' | 'configs', name: string): string[] =>
    target[kind].filter((payload) => payload.spec.name === name).map(({ id }) => id);
  return {
    ...spec,
    task: defined({
      ...spec.task,
      networks: networks?.filter(
        ({ target: name }) => missing?.networks.some((network) => network.name === name) !== true,
      ),
      container: defined({
        ...container,
        secrets: container.secrets?.flatMap((secret) =>
          idOf('secrets', secret.secretName).map((secretId) => ({ ...secret, secretId })),
        ),
        configs: container.configs?.flatMap((config) =>
          idOf('configs', config.configName).map((configId) => ({ ...config, configId })),
        ),
      }),
    }),
  };
}

export interface Deploy {
  readonly workload: Workload;
  readonly specs: readonly ServiceSpec[];
  readonly target: TargetState;
}

/** Returns what the managers would report for the deploy. It changes nothing. */
export async function dryRun(
  client: Client,
  { workload: { name, kind }, specs, target }: Deploy,
  missing?: ObjectPlan,
): Promise<Finding[]> {
  const [first] = specs;
  if (first === undefined) {
    return [];
  }
  const source = composeFileOf(name, specs, target, missing);
  const { blockers, warnings }: Plan =
    kind === 'service'
      ? await client.call('createPlan', { body: { kind, spec: resolved(first, target, missing) } })
      : await client.call('planStack', { params: { stack: name }, body: { source } });
  const omissions =
    kind === 'service'
      ? []
      : [...source.matchAll(OMISSION)].map(([, setting = '']) => `a Compose file cannot express ${setting}`);
  // checkCapacity reports pending tasks, and the migration copies the images that no registry has.
  const others = warnings.filter(({ code }) => code !== 'unplaceable' && !code.startsWith('image_'));
  return [
    ...blockers.map(({ message }) => blocker(message)),
    ...[...omissions, ...others.map(({ message }) => message)].map(difference),
  ];
}

/** Runs Skep's scheduler for the workloads together, and returns a function with the findings of each. It changes nothing. */
export async function checkCapacity(
  { connection: { client }, options }: Migration,
  plans: readonly WorkloadPlan[],
): Promise<(plan: WorkloadPlan) => Finding[]> {
  const all = plans.flatMap(({ demands }) => demands);
  if (all.length === 0) {
    return () => [];
  }
  const source = composeFileOf(PREVIEW_STACK, previewSpecs(all), { networks: [] });
  const preview = await client.call('planStack', { params: { stack: PREVIEW_STACK }, body: { source } });
  const findings = checkDemands(all, preview, options.allowed);
  return ({ demands }) => demands.flatMap((demand) => findings.get(demand) ?? []);
}

/** Writes a Compose file, which can have passwords in its environment variables. Returns its path. */
export async function saveFile({ options }: Migration, name: string, source: string): Promise<string> {
  const path = join(options.outputDir, `${name.replaceAll('/', '_')}.yaml`);
  await mkdir(options.outputDir, { recursive: true, mode: 0o700 });
  await writeFileAtomically(path, source);
  return path;
}

export async function deployInSkep(
  { connection: { client } }: Migration,
  { workload: { name, kind }, specs, target }: Deploy,
): Promise<void> {
  const [first] = specs;
  if (first !== undefined && kind === 'service') {
    await client.call('createService', { body: resolved(first, target) });
  } else if (first !== undefined) {
    const body = { source: composeFileOf(name, specs, target), message: 'Migrated from Docker' };
    await client.call('deployStack', { params: { stack: name }, body });
  }
}

export async function waitInSkep(
  { connection, options }: Migration,
  workloads: readonly Workload[],
): Promise<void> {
  const services = await listServices(connection.client);
  const ids = new Set(
    workloads.flatMap((workload) => servicesInSkep(workload, { services })).map(({ id }) => id),
  );
  await followChanges(
    connection,
    services.filter(({ id }) => ids.has(id)),
    { isQuiet: options.isQuiet, limitMs: options.timeoutMs },
  );
}

/** Saves the current definition, removes the services and keeps the volumes. */
export async function removeFromSkep(
  migration: Migration,
  workload: Workload,
  target: TargetState,
): Promise<void> {
  const {
    connection: { client },
    line,
  } = migration;
  const { name, kind } = workload;
  const services = servicesInSkep(workload, target);
  if (services.length > 0) {
    const { source } = await (kind === 'service'
      ? client.call('exportService', { params: { service: name } })
      : client.call('exportStack', { params: { stack: name } }));
    line.end(
      `${name}: saved its definition in Skep to ${await saveFile(migration, `${name}.undone`, source)}`,
    );
  }
  if (services.length > 0) {
    await (kind === 'service'
      ? client.call('removeService', { params: { service: name } })
      : client.call('removeStack', { params: { stack: name } }));
  }
}

/**
 * Waits for the tasks of a removed workload, which hold ports and shared storage.
 * @throws SwarmError `failed_precondition` if one that writes data cannot be confirmed as stopped.
 */
export async function waitUntilStoppedInSkep(
  migration: Migration,
  workload: Workload,
  target: TargetState,
): Promise<void> {
  const { connection, options } = migration;
  const { name } = workload;
  const specs = specsOf(workload, target);
  let remaining: readonly Task[] = [];
  await waitForTasksToStop(
    connection,
    {
      subject: name,
      tasks: async () => (remaining = await listTasksOf(connection.client, specs)),
      isRemoval: true,
    },
    { quiet: options.isQuiet },
  );
  const problems = await findUnreachableWriters(migration, [workload], target);
  // A node that has just reconnected is reachable, but has not stopped its tasks yet.
  if (
    problems.length > 0 ||
    remaining.some((task) => task.status.state === 'running' && isWriterOf(specs, task))
  ) {
    const summary = `${name} was removed from Skep, but not started in Docker; run the command again when its tasks have stopped`;
    throw new SwarmError('failed_precondition', [summary, ...problems].join('\n'));
  }
}

/** Describes the unreachable nodes on which the workloads may write data, whether or not their services still exist. */
export async function findUnreachableWriters(
  { connection: { client } }: Migration,
  workloads: readonly Workload[],
  target: TargetState,
): Promise<string[]> {
  const { items: nodes } = await client.call('listNodes', { headers: LINEARIZABLE });
  const problems: string[] = [];
  for (const specs of workloads.map((workload) => specsOf(workload, target))) {
    problems.push(...checkSkepWriters(specs, await listTasksOf(client, specs), { ...target, nodes }));
  }
  return problems;
}

function specsOf(workload: Workload, target: TargetState): ServiceSpec[] {
  const prefix = workload.kind === 'service' ? '' : `${workload.name}_`;
  return [
    ...servicesInSkep(workload, target).map(({ spec }) => spec),
    // The move adds a missing stack prefix.
    ...workload.services.map(({ spec }) =>
      spec.name.startsWith(prefix) ? spec : { ...spec, name: prefix + spec.name },
    ),
  ];
}

async function listTasksOf(client: Client, specs: readonly ServiceSpec[]): Promise<readonly Task[]> {
  const name = [...new Set(specs.map((spec) => `${spec.name}.`))];
  return name.length === 0 ? [] : listWithOneOffTasks(client, { name });
}
