import { SwarmError } from '@skep/kernel';

import type { Connection } from '../connection/connection.ts';
import { keyValues } from '../flags/parse.ts';
import { note, print, printJson } from '../terminal/output.ts';
import { ProgressLine } from '../terminal/progress-line.ts';
import { isInteractive, requireConfirmation } from '../terminal/prompts.ts';
import { timeoutMs } from '../wait/flags.ts';
import { applyPlan } from './apply/apply.ts';
import { withLocks, type RenewLocks } from './apply/lock.ts';
import { takeSnapshot, type Migration, type Snapshot } from './apply/migration.ts';
import { checkCapacity, dryRun } from './apply/skep-switch.ts';
import { checkUndo, undoPlan } from './apply/undo.ts';
import { parseDockerAddress } from './docker/endpoint.ts';
import { DockerHelpers } from './docker/readers.ts';
import { DockerSource } from './docker/source.ts';
import { plannedImage, withImage } from './plan/compose-file.ts';
import { withoutDuplicates, type Risk } from './plan/findings.ts';
import { servicesInSkep, type WorkloadPlan } from './plan/plan.ts';
import { blockersOf, renderReport, toReport, type Report } from './plan/report.ts';

/** The flags of all `swarm migrate` commands. */
export interface MigrateFlags {
  readonly from: string;
  readonly sourceNode?: readonly string[];
  readonly certPath?: string;
  readonly identity?: string;
  readonly compose?: boolean;
  readonly node?: readonly string[];
  readonly allow?: readonly Risk[];
  readonly together?: boolean;
  readonly format?: string;
  readonly helperImage?: string;
  readonly outputDir?: string;
  readonly prepareOnly?: boolean;
  readonly timeout?: string;
  readonly quiet?: boolean;
  readonly yes?: boolean;
}

const ACTIONS = { plan, apply, undo };

export async function runMigrate(
  action: keyof typeof ACTIONS,
  connection: Connection,
  names: readonly string[],
  flags: MigrateFlags,
): Promise<void> {
  const docker = await DockerSource.connect({
    ...flags,
    from: parseDockerAddress(flags.from),
    nodeAddresses: new Map(
      Object.entries(keyValues(flags.sourceNode ?? [])).map(([node, address]) => [
        node,
        parseDockerAddress(address),
      ]),
    ),
    isInteractive: isInteractive(),
  });
  const options = {
    names,
    nodes: keyValues(flags.node ?? []),
    allowed: flags.allow ?? [],
    isTogether: flags.together === true,
    isCompose: flags.compose === true,
    outputDir: flags.outputDir ?? '',
    isQuiet: flags.quiet === true,
    timeoutMs: timeoutMs(flags),
  };
  const helpers = new DockerHelpers(docker, flags.helperImage ?? '');
  try {
    await ACTIONS[action](
      { connection, docker, helpers, options, line: new ProgressLine(!options.isQuiet) },
      flags,
    );
  } finally {
    docker.close();
  }
}

/** Plans, and adds what the managers report for each deploy. */
async function checkedPlan(
  migration: Migration,
): Promise<{ readonly snapshot: Snapshot; readonly report: Report }> {
  const snapshot = await takeSnapshot(migration, { withSizes: true });
  const { target } = snapshot;
  const capacityOf = await checkCapacity(migration, snapshot.plan.steps.flat());
  const check = async (item: WorkloadPlan): Promise<WorkloadPlan> => {
    const { workload, services, objects, findings } = item;
    const specs =
      servicesInSkep(workload, target).length > 0
        ? []
        : services.map(({ spec, image }) => withImage(spec, plannedImage(image)));
    return {
      ...item,
      findings: withoutDuplicates([
        ...findings,
        ...capacityOf(item),
        ...(await dryRun(migration.connection.client, { workload, specs, target }, objects)),
      ]),
    };
  };
  const steps: WorkloadPlan[][] = [];
  for (const step of snapshot.plan.steps) {
    steps.push(await Promise.all(step.map(check)));
  }
  return { snapshot, report: toReport({ ...snapshot.plan, steps }) };
}

async function plan(migration: Migration, { format }: MigrateFlags): Promise<void> {
  const { report } = await checkedPlan(migration);
  if (format === 'json') {
    printJson(report);
  } else {
    print(renderReport(report));
  }
  process.exitCode = blockersOf(report).length === 0 ? 0 : 2;
}

async function apply(migration: Migration, flags: MigrateFlags): Promise<void> {
  const { snapshot, report } = await checkedPlan(migration);
  const blockers = blockersOf(report);
  if (flags.quiet !== true) {
    note(`${renderReport(report)}\n`);
  }
  if (blockers.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `nothing was changed, because the plan is blocked:\n${blockers.join('\n')}`,
    );
  }
  const isPrepareOnly = flags.prepareOnly === true;
  const pending = report.workloads.filter(({ phase }) => phase !== 'moved');
  const secrets = new Set([...pending, report.unused].flatMap((item) => item.secrets));
  const stopping = pending.filter(({ services }) => services.length > 0).map(({ name }) => name);
  const actions = [
    ...(secrets.size === 0
      ? []
      : [
          `read ${String(secrets.size)} ${secrets.size === 1 ? 'secret' : 'secrets'} through a short-lived task`,
        ]),
    ...(isPrepareOnly || stopping.length === 0 ? [] : [`stop ${stopping.join(', ')}`]),
  ];
  if (actions.length > 0) {
    await requireConfirmation(`In Docker, ${actions.join(', and ')}?`, flags);
  }
  await applyPlan(migration, snapshot, { isPrepareOnly });
}

async function undo(migration: Migration, flags: MigrateFlags): Promise<void> {
  const { names: given } = migration.options;
  const names =
    given.length > 0
      ? given
      : (await takeSnapshot(migration)).plan.steps.flat().map(({ workload }) => workload.name);
  await withLocks(migration, names, async (renewLocks) =>
    confirmAndUndo(migration, await takeSnapshot(migration, { names }), flags, renewLocks),
  );
}

async function confirmAndUndo(
  migration: Migration,
  snapshot: Snapshot,
  flags: MigrateFlags,
  renewLocks: RenewLocks,
): Promise<void> {
  const warnings = checkUndo(migration, snapshot);
  warnings.forEach((warning) => note(`warning: ${warning}`));
  const names = snapshot.plan.steps
    .flat()
    .flatMap(({ workload }) =>
      servicesInSkep(workload, snapshot.target).length > 0 && workload.markers.length > 0
        ? [workload.name]
        : [],
    );
  if (names.length > 0) {
    await requireConfirmation(`Remove ${names.join(', ')} from Skep, and start in Docker?`, flags);
  }
  await undoPlan(migration, snapshot, renewLocks);
}
