import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';

import type { Client, Plan } from '@skep/contract';
import { writeFileAtomically } from '@skep/io/fs';
import { defined } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';

import { converge } from '../../wait/converge.ts';
import { listWithOneOffTasks, waitForTasksToStop } from '../../wait/task-stop.ts';
import { PREVIEW_STACK, checkDemands, previewSpecs } from '../plan/capacity.ts';
import { composeFileOf } from '../plan/compose-file.ts';
import { blocker, difference, type Finding } from '../plan/findings.ts';
import type { ObjectPlan } from '../plan/objects.ts';
import { servicesInSkep, type WorkloadPlan } from '../plan/plan.ts';
import type { TargetState } from '../plan/target.ts';
import type { Workload } from '../plan/workloads.ts';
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
  await converge(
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
  const { connection, line, options } = migration;
  const { client } = connection;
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
  const flags = { quiet: options.isQuiet };
  if (services.length > 0) {
    await (kind === 'service'
      ? client.call('removeService', { params: { service: name } })
      : client.call('removeStack', { params: { stack: name } }));
  }
  // After an interrupted run, the services are gone but their tasks may still hold ports and shared storage.
  const names = [...services, ...workload.services].map(({ spec }) => `${spec.name}.`);
  await waitForTasksToStop(
    connection,
    {
      subject: name,
      tasks: () => listWithOneOffTasks(client, { name: [...new Set(names)] }),
      isRemoval: true,
    },
    flags,
  );
}
