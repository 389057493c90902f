import { availableParallelism } from 'node:os';

import { limitConcurrency } from '@skep/io/concurrency';
import { errorMessage, present } from '@skep/kernel';
import { type StoredImage } from '@skep/oci';

import {
  sourcesOf,
  type BuildPlan,
  type Operation,
  type Source,
  type Stage,
  type Step,
} from '../../dockerfile/build-plan.ts';
import { atLines } from '../../dockerfile/errors.ts';
import { withoutCredentials } from '../../dockerfile/plan-copy.ts';
import { cacheKey } from '../cache/cache-key.ts';
import type { StepResult } from '../cache/step-result.ts';
import { StageNetwork } from '../run/stage-network.ts';
import { memoized, withLocks, type Build } from '../session/build.ts';
import type { StepProgress } from '../session/progress.ts';
import { SCRATCH, snapshotOf, topChainId, withStep, type Snapshot } from '../session/snapshot.ts';
import { StepInputs, type OpenedInput, type Trees } from '../sources/step-inputs.ts';
import type { CacheImport } from './cache-import.ts';
import { executeStep, unpackLayers } from './execute-step.ts';
import { StageRuns } from './stage-runs.ts';
import { StepKeys } from './step-keys.ts';

const DESCRIPTION_LENGTH_MAX = 300;

export interface SolverSources extends Pick<Trees, 'context'> {
  /** The images that the plan refers to, by id. */
  readonly images: ReadonlyMap<string, StoredImage>;
  readonly imported: CacheImport;
}

interface Position {
  readonly stage: Stage;
  readonly step: Step;
  readonly parent: Snapshot;
  readonly network: StageNetwork;
}

interface Outcome {
  readonly snapshot: Snapshot;
  readonly isCached: boolean;
}

/** Runs the steps of a plan that are not cached. Independent stages run in parallel. */
export class Solver {
  readonly inputs: StepInputs;
  readonly #build: Build;
  readonly #plan: BuildPlan;
  readonly #sources: SolverSources;
  readonly #keys: StepKeys;
  readonly #runs: StageRuns;
  readonly #stages = new Map<number, Promise<Snapshot>>();
  readonly #limit = limitConcurrency(Math.max(4, availableParallelism()));

  constructor(build: Build, plan: BuildPlan, sources: SolverSources) {
    this.#build = build;
    this.#plan = plan;
    this.#sources = sources;
    this.inputs = new StepInputs(build, { ...sources, snapshot: (source) => this.#snapshot(source) });
    this.#keys = new StepKeys(plan, build.request, (input) => this.inputs.contentKey(input));
    this.#runs = new StageRuns(plan, {
      snapshot: (source) => this.#snapshot(source),
      find: async ({ key }, stage, step) =>
        this.#candidates(await this.#keys.definition(key, stage, step))[0],
    });
  }

  /** Returns or throws only after all stages have stopped. */
  async solve(): Promise<Snapshot> {
    const { stages, target } = this.#plan;
    // Plain text cannot show overlapping steps.
    for (const index of this.#build.request.onOutput === undefined ? [] : stages.keys()) {
      await this.#snapshot({ kind: 'stage', index });
    }
    const result = this.#snapshot({ kind: 'stage', index: target.index });
    // This also visits the stages that start meanwhile.
    for (const stage of this.#stages.values()) {
      await stage.catch(() => undefined);
    }
    this.#build.signal.throwIfAborted();
    await this.#reportSkippedStages();
    return result;
  }

  #snapshot(source: Source): Promise<Snapshot> {
    if (source.kind !== 'stage') {
      const image =
        source.kind === 'image' && present(this.#sources.images.get(source.id), 'a resolved image');
      return Promise.resolve(image === false ? SCRATCH : snapshotOf(image));
    }
    return memoized(this.#stages, source.index, () => {
      const solving = this.#solveStage(present(this.#plan.stages.get(source.index), 'a planned stage'));
      solving.catch(this.#build.fail);
      return solving;
    });
  }

  async #solveStage(stage: Stage): Promise<Snapshot> {
    let parent = await this.#snapshot(stage.base);
    await (await this.#start(stage)).finish(stage.base.kind === 'image' ? stage.base.id : parent.key, false);
    const network = new StageNetwork(this.#build);
    let isCached = this.#keys.isCacheable(stage);
    for (const step of stage.steps) {
      this.#build.signal.throwIfAborted();
      const at = { stage, step, parent, network };
      const { operation } = step;
      ({ snapshot: parent, isCached } = await (operation === undefined
        ? this.#applySetting(at, isCached)
        : atLines(step.lines, () => this.#solveStep(at, operation))));
    }
    return parent;
  }

  async #applySetting({ stage, step, parent }: Position, followsCached: boolean): Promise<Outcome> {
    const snapshot = withStep(parent, step.createdBy);
    const key = cacheKey(snapshot.key, step.createdBy ?? step.text);
    const wasBuilt =
      (this.#build.steps.useSetting(key) && this.#build.request.skipsLocalCache !== true) ||
      this.#sources.imported.hasHistory([...snapshot.baseHistory, ...snapshot.history]);
    await (await this.#start(stage, step)).finish(key, followsCached && wasBuilt);
    return { snapshot, isCached: followsCached && wasBuilt };
  }

  async #solveStep(at: Position, operation: Operation): Promise<Outcome> {
    // The step is shown only when its inputs are ready, so its time does not include that of other stages.
    let started: Promise<StepProgress> | undefined;
    const progress = (): Promise<StepProgress> => (started ??= this.#start(at.stage, at.step));
    try {
      const outcome = await this.#findOrExecute(at, operation, progress);
      await (await progress()).finish(outcome.snapshot.key, outcome.isCached);
      return outcome;
    } catch (error: unknown) {
      await (await (this.#build.signal.aborted ? started : progress()))?.fail(error);
      throw error;
    }
  }

  async #findOrExecute(
    at: Position,
    operation: Operation,
    progress: () => Promise<StepProgress>,
  ): Promise<Outcome> {
    const { stage, step, parent, network } = at;
    const definitionKey = await this.#keys.definition(parent.key, stage, step);
    const hit = this.#keys.trustsDefinition(stage, step)
      ? await this.#find(definitionKey, parent)
      : undefined;
    if (hit !== undefined && !(await this.#runs.isOutdated(step, hit))) {
      return { snapshot: this.#record(at, hit, definitionKey), isCached: true };
    }
    sourcesOf(stage.steps.slice(stage.steps.indexOf(step))).forEach((source) => void this.#snapshot(source));
    const contentKey = await this.#keys.content(parent.key, stage, step);
    const { output } = await progress();
    // Concurrent builds share one execution, so that they produce the same layer.
    return withLocks(this.#build, [contentKey], async () => {
      const noCache = !this.#keys.isCacheable(stage);
      const cached = noCache ? undefined : await this.#find(contentKey, parent);
      if (cached !== undefined) {
        return { snapshot: this.#record(at, cached, definitionKey), isCached: true };
      }
      const inputs: OpenedInput[] = [];
      for (const input of step.inputs) {
        inputs.push(await this.inputs.open(input));
      }
      const layer = await this.#limit(() =>
        executeStep(this.#build, operation, parent.layers, { inputs, network, output, noCache }),
      );
      const result = { contentKey, definitionKey, layer, createdAtMs: Date.now() };
      return { snapshot: this.#record(at, result, definitionKey), isCached: false };
    });
  }

  /** The newer of two results comes first, as in Docker. */
  #candidates(key: string): readonly StepResult[] {
    const { request, steps } = this.#build;
    return [request.skipsLocalCache === true ? undefined : steps.find(key), this.#sources.imported.find(key)]
      .filter((each) => each !== undefined)
      .sort((a, b) => b.createdAtMs - a.createdAtMs);
  }

  /** Returns a cached result only if its layer is in the store or could be downloaded. */
  async #find(key: string, parent: Snapshot): Promise<StepResult | undefined> {
    const { workspace, progress, signal } = this.#build;
    const { imported } = this.#sources;
    for (const result of this.#candidates(key)) {
      const layers = [...parent.layers, result.layer];
      workspace.pinLayers(layers);
      try {
        if (await imported.fetch(result.layer)) {
          await unpackLayers(this.#build, layers);
          return result;
        }
      } catch (error: unknown) {
        signal.throwIfAborted();
        imported.forget(result);
        await progress.warn(`a cached layer cannot be used, so its step runs again: ${errorMessage(error)}`);
      }
    }
    return undefined;
  }

  #record({ step, parent }: Position, result: StepResult, definitionKey: string): Snapshot {
    const snapshot = withStep(parent, step.createdBy, result);
    const record = {
      result,
      chainId: topChainId(snapshot.layers),
      parent: parent.results.at(-1)?.contentKey,
      description: withoutCredentials(step.text).slice(0, DESCRIPTION_LENGTH_MAX),
    };
    this.#build.steps.use(record, definitionKey, Date.now());
    this.#build.usedSteps.add(result.contentKey);
    return snapshot;
  }

  async #reportSkippedStages(): Promise<void> {
    for (const stage of [...this.#plan.stages.values()].filter(({ index }) => !this.#stages.has(index))) {
      for (const step of stage.steps) {
        await (await this.#start(stage, step)).finish(SCRATCH.key, true);
      }
    }
  }

  #start(stage: Stage, step?: Step): Promise<StepProgress> {
    return this.#build.progress.start(stage, this.#plan.stageCount, step);
  }
}
