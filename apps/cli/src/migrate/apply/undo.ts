import { SwarmError } from '@skep/kernel';

import { print } from '../../terminal/output.ts';
import { planMigration, servicesInSkep, type WorkloadPlan } from '../plan/plan.ts';
import { keyOfCopy } from '../plan/volumes.ts';
import { startInDocker } from './docker-switch.ts';
import type { RenewLocks } from './lock.ts';
import { removeHelpers, type Migration, type Snapshot } from './migration.ts';
import { findUnreachableWriters, removeFromSkep, waitUntilStoppedInSkep } from './skep-switch.ts';
import { VolumeMove } from './volumes.ts';

const isTouched = ({ workload }: WorkloadPlan): boolean => workload.markers.length > 0;

/** Returns what the user must accept before an undo. @throws SwarmError if it is not safe. */
export function checkUndo({ options }: Migration, { source, target, plan }: Snapshot): string[] {
  const selected = plan.steps.flat().filter(isTouched);
  const names = selected.map(({ workload }) => workload.name);
  const copies = new Set(selected.flatMap(({ volumes }) => volumes.map(keyOfCopy)));
  const all = planMigration(source, target, { ...options, names: [] })
    .steps.flat()
    .filter(isTouched);
  for (const {
    workload: { name, markers },
    volumes,
  } of all) {
    if (names.includes(name) && markers.some(({ clusterId }) => clusterId !== target.clusterId)) {
      throw new SwarmError(
        'failed_precondition',
        `${name} was migrated to another Skep cluster, where it may still run; connect to that cluster`,
      );
    }
    if (!names.includes(name) && volumes.some((volume) => copies.has(keyOfCopy(volume)))) {
      throw new SwarmError(
        'failed_precondition',
        `${name} shares a volume with ${names.join(', ')}; name both in the command`,
      );
    }
  }
  return selected
    .filter(({ workload, volumes }) => volumes.length > 0 && servicesInSkep(workload, target).length > 0)
    .map(({ workload, volumes }) => {
      const list = [...new Set(volumes.map(({ name }) => name))].join(', ');
      return `Docker starts ${workload.name} with the data from before the move. Later writes stay in Skep's copy of ${list}.`;
    });
}

/** Removes the workloads from Skep, and then starts them in Docker. A workload that was only prepared loses its staged data. */
export async function undoPlan(
  migration: Migration,
  { source, target, plan }: Snapshot,
  renewLocks: RenewLocks,
): Promise<void> {
  const touched = plan.steps
    .flat()
    .filter(isTouched)
    .map(({ workload }) => workload);
  const problems = await findUnreachableWriters(migration, touched, target);
  if (problems.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `nothing was changed, because the undo is blocked:\n${problems.join('\n')}`,
    );
  }
  await removeHelpers(migration, source, plan.steps.flat());
  for (const step of plan.steps.toReversed()) {
    await renewLocks();
    for (const { workload } of step.filter(isTouched)) {
      await removeFromSkep(migration, workload, target);
      await waitUntilStoppedInSkep(migration, workload, target);
    }
    await renewLocks();
    for (const item of step) {
      const { workload, volumes } = item;
      await (isTouched(item) ? startInDocker(migration, source, workload) : Promise.resolve());
      await Promise.all(volumes.map((volume) => new VolumeMove(migration, volume).discard()));
      print(`${workload.name}: ${isTouched(item) ? 'runs in Docker again' : 'was not moved'}`);
    }
  }
}
