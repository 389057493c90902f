import type { Service, StagedUpdate } from '@skep/model';
import { Violation, isWanted, pendingStageOf, taskSetOf } from '@skep/orchestrator/checkers';
import type { ReadTx } from '@skep/store';
import type { WireEndpoint } from '@skep/wire';

import type { ProxyAssignment, Response } from '../proxy/sim-proxy.ts';
import { MIN_REQUESTS, STEP_MS, imageOf, isGood, isStable, replicasOf, type App } from './canary-specs.ts';

/** The share of a duration that a fast clock can leave out. */
const DRIFT_SHARE = 0.15;

/** One version on trial. */
interface Trial {
  readonly image: string;
  /** The worst image among the live tasks. They are mixed after an unfinished rollback. */
  liveImage: string;
  weight: number;
  weightSinceMs: number;
  /** Its responses without an error. */
  served: number;
  /** Whether a connection to one of its tasks has failed. The analysis rightly counts that as an error. */
  wasRefused: boolean;
  /** Whether the live revision has failed a connection, had no task or was bad too. Its latency may then be unknown. */
  wasLiveDown: boolean;
  isApproved: boolean;
}

/** Checks the staged updates of one application against what its users and proxies have done. */
export class CanaryChecker {
  readonly app: App;
  readonly figures = { canarySteps: 0, switches: 0, canaryAborts: 0, switchBacks: 0 };
  /** The images that may get traffic without a limit: the first one, and those of a switch or of a user's rollback. */
  readonly #released = new Set<string>();
  readonly #trials = new Map<number, Trial>();
  readonly #tasks = new Map<string, { readonly image: string; readonly specVersion: number }>();
  /** After the latest committed entry. */
  service: Service | undefined;
  /** The replica count that users have requested for the live revision. */
  liveReplicas = 0;

  constructor(app: App) {
    this.app = app;
  }

  /** The record of an update that has not switched yet. */
  get stage(): StagedUpdate | undefined {
    return pendingStageOf(this.service);
  }

  /** The revision that must serve. */
  get liveImage(): string {
    const { service, stage } = this;
    return this.#trials.get(stage?.specVersion ?? 0)?.liveImage ?? (service ? imageOf(service) : '');
  }

  approve(specVersion: number): void {
    const trial = this.#trials.get(specVersion);
    if (trial !== undefined) {
      trial.isApproved = true;
    }
  }

  release(image: string): void {
    this.#released.add(image);
  }

  onResponse({ taskId }: WireEndpoint, response: Response): void {
    const trial = this.#trials.get(this.#tasks.get(taskId)?.specVersion ?? 0);
    const current = this.#trials.get(this.stage?.specVersion ?? 0);
    if (trial !== undefined) {
      trial.served += Number(typeof response === 'object' && !response.isError);
      trial.wasRefused ||= response === 'refused';
    }
    if (current !== undefined && current !== trial) {
      current.wasLiveDown ||= response === 'refused';
    }
  }

  /** anytime_trialGetsOnlyItsShare. The VIP and DNS use the same `isServing` as the proxy. */
  onAssignment({ owners, endpoints: all }: ProxyAssignment): void {
    const { specVersion = 0, weight = 0 } = owners.find(({ id }) => id === this.app.name)?.trial ?? {};
    const trial = this.#trials.get(specVersion);
    const endpoints = all.filter(({ serviceId }) => serviceId === this.app.name);
    const hasLive = endpoints.some(
      ({ isServing, role, isLost }) => isServing && (role ?? isLost) === undefined,
    );
    const fail = (text: string): never => this.#fail('trialGetsOnlyItsShare', text);
    if (weight > (trial?.weight ?? 0)) {
      fail(`a proxy has the weight ${String(weight)}, which is not committed`);
    }
    if (trial !== undefined && !hasLive) {
      trial.wasLiveDown = true;
    }
    endpoints.forEach(({ taskId, isServing, role }) => {
      const image = this.#tasks.get(taskId)?.image ?? '';
      if (isServing && !this.#released.has(image) && (role !== 'spare' || hasLive)) {
        fail(`task ${taskId} of ${image} serves, although it has had no switch`);
      }
      if (role === 'trial' && weight > 0 && image !== trial?.image) {
        fail(`task ${taskId} of ${image} gets the share of ${String(trial?.image)}`);
      }
    });
  }

  onApplied(tx: ReadTx, nowMs: number): void {
    this.#trackService(tx, nowMs);
    const trial = this.#trials.get(this.stage?.specVersion ?? 0);
    if (trial !== undefined) {
      const images = tx
        .tasksByService(this.app.name)
        .filter((task) => isWanted(task) && taskSetOf(this.service, task) === 'live')
        .map(({ spec }) => spec.container.image);
      const worst = images.find((image) => !isStable(image)) ?? images.find((image) => !isGood(image));
      trial.liveImage = worst ?? images[0] ?? trial.liveImage;
      trial.wasLiveDown ||= !isGood(trial.liveImage);
    }
  }

  #trackService(tx: ReadTx, nowMs: number): void {
    const [before, after] = [this.service, tx.get('service', this.app.name)];
    const liveImage = this.liveImage;
    this.service = after;
    for (const { id, spec, specVersion } of tx.tasksByService(this.app.name)) {
      this.#tasks.set(id, { image: spec.container.image, specVersion });
    }
    if (before === undefined || after === undefined || before === after) {
      return;
    }
    const stage = pendingStageOf(after);
    if (stage !== undefined && !this.#trials.has(stage.specVersion)) {
      const facts = { served: 0, wasRefused: false, wasLiveDown: false, isApproved: false };
      const images = { image: imageOf(after), liveImage };
      this.#trials.set(stage.specVersion, { ...facts, ...images, weight: 0, weightSinceMs: nowMs });
    }
    const isScaled =
      after.specVersion === before.specVersion && replicasOf(after.spec) !== replicasOf(before.spec);
    if (stage === undefined || isScaled) {
      this.liveReplicas = replicasOf(after.spec);
    }
    const trial = this.#trials.get(pendingStageOf(before)?.specVersion ?? 0);
    if (after.specVersion !== before.specVersion) {
      this.#onReplaced(before, after, trial);
    } else if (trial !== undefined && after.stagedUpdate?.weight !== trial.weight) {
      this.#onWeight(tx, after, trial, nowMs);
    }
  }

  #onReplaced(before: Service, after: Service, trial: Trial | undefined): void {
    const { failure, state = '' } = after.updateStatus ?? {};
    const isSwitchBack = before.stagedUpdate?.weight === 100 && after.stagedUpdate?.weight === 0;
    this.figures.switchBacks += Number(isSwitchBack && state.startsWith('rollback'));
    if (trial !== undefined && failure?.cause === 'canary') {
      this.figures.canaryAborts += 1;
      if (isGood(trial.image) && !trial.wasRefused) {
        this.#fail('goodCanaryContinues', `${trial.image}: ${failure.message}`);
      }
    }
  }

  #onWeight(tx: ReadTx, service: Service, trial: Trial, nowMs: number): void {
    const { steps } = this.app;
    const weight = service.stagedUpdate?.weight ?? 100;
    const passed = steps.indexOf(trial.weight) + 1;
    const text = `${trial.image} went from ${String(trial.weight)}% to ${String(weight)}%`;
    if (!trial.isApproved) {
      const isEarly = passed > 0 && nowMs - trial.weightSinceMs < STEP_MS * (1 - DRIFT_SHARE);
      if (weight !== (steps[passed] ?? 100) || isEarly) {
        this.#fail('trialGetsOnlyItsShare', `${text} after ${String(nowMs - trial.weightSinceMs)} ms`);
      }
      this.#checkAnalysis(trial, passed, text);
    }
    Object.assign(trial, { weight, weightSinceMs: nowMs });
    if (weight === 100) {
      this.#onSwitch(tx, service, trial);
    } else {
      this.figures.canarySteps += 1;
    }
  }

  #checkAnalysis({ image, served, wasLiveDown }: Trial, passed: number, text: string): void {
    const isWorse = /-(?:errors|hangs)$/.test(image) || (image.endsWith('-lags') && !wasLiveDown);
    if (isWorse && passed > 0) {
      this.#fail('badRevisionStaysOut', text);
    }
    if (served < passed * MIN_REQUESTS) {
      this.#fail('stepNeedsTraffic', `${text} after ${String(served)} responses`);
    }
  }

  #onSwitch(tx: ReadTx, { id, spec, specVersion }: Service, { image, isApproved }: Trial): void {
    if (this.app.isManual && !isApproved) {
      this.#fail('switchIsApproved', `${image} is live, although no user has promoted it`);
    }
    // A task can exit while the switch is being committed.
    const started = tx
      .tasksByService(id)
      .filter((task) => task.specVersion === specVersion && task.startedAtMs !== undefined);
    const count = new Set(started.map(({ slot }) => slot)).size;
    if (count < replicasOf(spec)) {
      this.#fail('switchNeedsAllTasks', `${image} is live with ${String(count)} tasks`);
    }
    this.figures.switches += 1;
    this.#released.add(image);
  }

  #fail(property: string, text: string): never {
    throw new Violation(`anytime_${property}`, `${this.app.name}: ${text}`);
  }
}
