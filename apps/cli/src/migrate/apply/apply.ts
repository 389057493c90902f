import { limitConcurrency } from '@skep/io/concurrency';
import {
  SwarmError,
  errorMessage,
  formatDurationMs,
  isDeepEqual,
  isSwarmError,
  type ErrorCode,
} from '@skep/kernel';

import { note, noteWarnings, print } from '../../terminal/output.ts';
import { composeFileOf } from '../plan/compose-file.ts';
import { undoCommand, type Finding } from '../plan/findings.ts';
import type { VolumePlan, WorkloadPlan } from '../plan/plan.ts';
import { keyOfCopy } from '../plan/volumes.ts';
import { startInDocker, stopInDocker } from './docker-switch.ts';
import { withLocks, type RenewLocks } from './lock.ts';
import {
  readObjects,
  refreshPhases,
  refreshSnapshot,
  removeHelpers,
  type Migration,
  type Snapshot,
} from './migration.ts';
import { copyNodeLabels, createObjects, prepareImages } from './prepare.ts';
import { checkCapacity, deployInSkep, dryRun, saveFile, waitInSkep, type Deploy } from './skep-switch.ts';
import { VolumeMove } from './volumes.ts';

const CONCURRENT_VOLUMES = 4;
/** After any other error, a deploy may still take effect. */
const REJECTIONS: readonly ErrorCode[] = ['invalid_argument', 'failed_precondition', 'permission_denied'];

interface StepState extends Snapshot {
  /** The workloads of the step that have not moved yet. */
  readonly step: readonly WorkloadPlan[];
  readonly volumes: readonly VolumePlan[];
}

/** Carries out a plan step by step. Each step takes its locks and reads its state again, so a run can start anywhere. */
export async function applyPlan(
  migration: Migration,
  snapshot: Snapshot,
  { isPrepareOnly }: { readonly isPrepareOnly: boolean },
): Promise<void> {
  const { source, plan } = snapshot;
  try {
    await copyNodeLabels(migration, plan.nodes);
    for (const step of plan.steps) {
      const names = step.map(({ workload }) => workload.name);
      await withLocks(migration, names, (renewLocks) =>
        new Step(migration, snapshot, step, renewLocks).run(isPrepareOnly),
      );
    }
    await removeHelpers(migration, source, [{ objects: plan.leftovers, volumes: [] }]);
    await createObjects(migration, source, [plan.leftovers]);
  } finally {
    migration.line.clear();
  }
}

const codeOf = (error: unknown): ErrorCode => (isSwarmError(error) ? error.code : 'internal');

const withHint = (error: unknown, hint: string): SwarmError =>
  new SwarmError(codeOf(error), `${errorMessage(error)}\n${hint}`, { cause: error });

function assertUnblocked(subject: string, findings: readonly Finding[]): void {
  const blockers = findings.filter(({ kind }) => kind === 'blocker').map(({ message }) => message);
  if (blockers.length > 0) {
    throw new SwarmError('failed_precondition', `cannot move ${subject}: ${blockers.join('\n')}`);
  }
}

/**
 * Identifies the copies that move, and the nodes with the host paths. They change when Docker reschedules a task, which
 * then has other data or none.
 */
const dataOf = (step: readonly WorkloadPlan[]): string[] =>
  step
    .filter(({ phase }) => phase !== 'moved')
    .flatMap(({ volumes, services }) => [
      ...volumes.map(keyOfCopy),
      ...services.flatMap(({ spec, hostPathNodeIds }) => hostPathNodeIds.map((id) => `${id} ${spec.name}`)),
    ])
    .sort();

/** Moves the workloads that stop and start together. */
class Step {
  readonly #migration: Migration;
  /** The step as the user has seen it in the plan. */
  readonly #confirmed: readonly WorkloadPlan[];
  readonly #renewLocks: RenewLocks;
  readonly #names: readonly string[];
  readonly #title: string;
  readonly #undo: string;
  readonly #moves = new Map<string, VolumeMove>();
  #snapshot: Snapshot;
  #isDeploySent = false;

  constructor(
    migration: Migration,
    snapshot: Snapshot,
    confirmed: readonly WorkloadPlan[],
    renewLocks: RenewLocks,
  ) {
    this.#migration = migration;
    this.#snapshot = snapshot;
    this.#confirmed = confirmed;
    this.#renewLocks = renewLocks;
    this.#names = confirmed.map(({ workload }) => workload.name);
    this.#title = this.#names.join(', ');
    this.#undo = undoCommand(this.#names);
  }

  async run(isPrepareOnly: boolean): Promise<void> {
    const isMoved = this.#confirmed.every(({ phase }) => phase === 'moved');
    const planned = isMoved ? undefined : await this.#read();
    const cleanUp = (): Promise<void> =>
      removeHelpers(this.#migration, this.#snapshot.source, [...this.#confirmed, ...(planned?.step ?? [])]);
    await cleanUp();
    if (planned === undefined || planned.step.length === 0) {
      await this.#waitInSkep();
      await this.#forEach(
        this.#confirmed.flatMap(({ volumes }) => volumes),
        (move) => move.discard(),
      );
      print(`${this.#title}: already moved`);
      return;
    }
    try {
      await this.#move(planned, isPrepareOnly);
    } finally {
      await cleanUp().catch((error: unknown) =>
        noteWarnings([`cannot remove the helper containers: ${errorMessage(error)}`]),
      );
    }
  }

  #waitInSkep(): Promise<void> {
    return waitInSkep(
      this.#migration,
      this.#confirmed.map(({ workload }) => workload),
    );
  }

  async #move(planned: StepState, isPrepareOnly: boolean): Promise<void> {
    const migration = this.#migration;
    const deploys = await this.#prepare(planned);
    const live = planned.volumes.filter(({ origin }) => origin === undefined);
    await this.#forEach(live, (move) => move.copyAhead());
    // Jobs are neither stopped nor deployed.
    if (isPrepareOnly || deploys.every(({ specs }) => specs.length === 0)) {
      print(`${this.#title}: prepared`);
      return;
    }
    // The copy may have taken hours.
    const current = await this.#read();
    const specsOf = ({ step }: StepState): unknown =>
      step.map(({ services }) => services.map(({ spec }) => spec));
    if (!isDeepEqual(specsOf(planned), specsOf(current))) {
      throw new SwarmError(
        'failed_precondition',
        `${this.#title} changed in Docker during the copy; run the command again`,
      );
    }
    if (!isDeepEqual(dataOf(this.#confirmed), dataOf(current.step))) {
      throw new SwarmError(
        'failed_precondition',
        `a task of ${this.#title} now uses a volume or host path on another Docker node; check that it has the right data, and run the command again`,
      );
    }
    assertUnblocked(this.#title, current.step.flatMap(await checkCapacity(migration, current.step)));
    await this.#renewLocks();
    const startedMs = performance.now();
    await this.#switchOver(current, deploys);
    await this.#waitInSkep().catch((error: unknown) => {
      throw withHint(
        error,
        `${this.#title} is deployed in Skep and stopped in Docker; fix it in Skep, or run ${this.#undo}`,
      );
    });
    const downtime = formatDurationMs(performance.now() - startedMs);
    // A user may have started the old services since they were stopped.
    await this.#read(refreshPhases);
    await this.#forEach(current.volumes, (move) => move.discard());
    print(`${this.#title}: moved, ${downtime} from the stop in Docker until all tasks ran in Skep`);
  }

  async #read(refresh = refreshSnapshot, { isChecked = true } = {}): Promise<StepState> {
    const snapshot = await refresh(this.#migration, this.#snapshot, { names: this.#names, isTogether: true });
    this.#snapshot = snapshot;
    const step = snapshot.plan.steps.flat().filter(({ phase }) => phase !== 'moved');
    assertUnblocked(this.#title, isChecked ? step.flatMap(({ findings }) => findings) : []);
    const volumes = [
      ...new Map(step.flatMap((plan) => plan.volumes).map((volume) => [keyOfCopy(volume), volume])).values(),
    ];
    return { ...snapshot, step, volumes };
  }

  /** Does everything that can fail before the downtime starts. */
  async #prepare({ source, target: before, step }: StepState): Promise<Deploy[]> {
    const migration = this.#migration;
    const { client } = migration.connection;
    await createObjects(
      migration,
      source,
      step.map(({ objects }) => objects),
    );
    const target = { ...before, ...(await readObjects(client)) };
    const deploys: Deploy[] = [];
    for (const plan of step) {
      const { workload, jobs } = plan;
      const deploy = { workload, target, specs: await prepareImages(migration, plan) };
      for (const [name, specs] of [
        [workload.name, deploy.specs],
        [`${workload.name}.jobs`, jobs],
      ] as const) {
        if (specs.length > 0) {
          migration.line.end(
            `${workload.name}: wrote ${await saveFile(migration, name, composeFileOf(workload.name, specs, target))}`,
          );
        }
      }
      assertUnblocked(workload.name, await dryRun(client, deploy));
      deploys.push(deploy);
    }
    return deploys;
  }

  async #switchOver(current: StepState, deploys: readonly Deploy[]): Promise<void> {
    const migration = this.#migration;
    const onInterrupt = (): void => {
      note(
        `\n${this.#title} may be stopped in both clusters. Run the same command to continue, or ${this.#undo}.`,
      );
      process.exit(130);
    };
    process.once('SIGINT', onInterrupt);
    try {
      const { volumes } = await this.#stopAndCopy(current);
      await this.#renewLocks();
      await this.#forEach(volumes, (move, { origin = '' }) => move.commit(origin));
      await this.#forEach(volumes, (move) => move.waitUntilKnown());
      await this.#renewLocks();
      this.#isDeploySent = true;
      for (const deploy of deploys) {
        await deployInSkep(migration, deploy);
      }
    } catch (error) {
      throw await this.#recover(error);
    } finally {
      process.off('SIGINT', onInterrupt);
    }
  }

  async #stopAndCopy(current: StepState): Promise<StepState> {
    await stopInDocker(this.#migration, current, current.step);
    const stopped = await this.#read(refreshPhases);
    if (stopped.step.some(({ phase, services }) => phase === 'pending' && services.length > 0)) {
      throw new SwarmError('failed_precondition', `${this.#title} was started again in Docker`);
    }
    await this.#forEach(stopped.volumes, (move, volume) => move.copyRest(volume));
    return stopped;
  }

  /**
   * Ends the downtime after a failure, by starting the old services. That is safe only if Skep is known to run none of
   * them, and no request is still in flight.
   */
  async #recover(error: unknown): Promise<SwarmError> {
    const code = codeOf(error);
    const manual = `${this.#title} may be stopped in both clusters; run the command again, or ${this.#undo}`;
    try {
      await this.#renewLocks();
      const { source, plan, step, volumes } = await this.#read(refreshSnapshot, { isChecked: false });
      if (
        step.length < plan.steps.flat().length ||
        volumes.some(({ isCommitted }) => isCommitted) ||
        code === 'unavailable' ||
        (this.#isDeploySent && !REJECTIONS.includes(code))
      ) {
        return withHint(error, manual);
      }
      for (const { workload } of step) {
        await startInDocker(this.#migration, source, workload);
      }
      return withHint(error, `${this.#title} runs in Docker again`);
    } catch (recoveryError) {
      return withHint(error, `${errorMessage(recoveryError)}\n${manual}`);
    }
  }

  /** Runs `work` for each volume. After a failure, it waits for the others. */
  async #forEach(
    volumes: readonly VolumePlan[],
    work: (move: VolumeMove, volume: VolumePlan) => Promise<void>,
  ): Promise<void> {
    const limit = limitConcurrency(CONCURRENT_VOLUMES);
    const running = volumes.map((volume) => {
      const key = `${keyOfCopy(volume)} ${volume.move.to.id}`;
      const move = this.#moves.get(key) ?? new VolumeMove(this.#migration, volume);
      this.#moves.set(key, move);
      return limit(() => work(move, volume));
    });
    await Promise.allSettled(running);
    await Promise.all(running);
  }
}
