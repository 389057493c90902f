import { present } from '@skep/kernel';

import {
  sourcesOf,
  type BuildPlan,
  type Source,
  type Stage,
  type Step,
} from '../../dockerfile/build-plan.ts';
import type { StepResult } from '../cache/step-result.ts';
import { memoized } from '../session/build.ts';
import { withStep, type Snapshot } from '../session/snapshot.ts';

interface CacheLookup {
  /** Called only for sources that are not stages. */
  readonly snapshot: (source: Source) => Promise<Snapshot>;
  readonly find: (parent: Snapshot, stage: Stage, step: Step) => Promise<StepResult | undefined>;
}

/**
 * Keeps an image from mixing two runs of a stage. A definition key matches any run, which is consistent only if the
 * build uses that stage once.
 */
export class StageRuns {
  readonly #plan: BuildPlan;
  readonly #lookup: CacheLookup;
  readonly #useCounts = new Map<number, number>();
  readonly #cached = new Map<number, Promise<Snapshot>>();

  constructor(plan: BuildPlan, lookup: CacheLookup) {
    this.#plan = plan;
    this.#lookup = lookup;
    for (const { index } of [...plan.stages.values()].flatMap((stage) => this.#dependenciesOf(stage))) {
      this.#useCounts.set(index, (this.#useCounts.get(index) ?? 0) + 1);
    }
  }

  /** Whether the step depends on a stage with several uses that ran after `result`. It builds no stage. */
  async isOutdated(step: Step, result: StepResult): Promise<boolean> {
    const stages = new Set(this.#stagesOf(sourcesOf([step])));
    // This also visits the stages that are added meanwhile.
    for (const stage of stages) {
      this.#dependenciesOf(stage).forEach((each) => stages.add(each));
      const results = this.#useCounts.get(stage.index) === 1 ? [] : (await this.#cachedPart(stage)).results;
      if (results.some(({ createdAtMs }) => createdAtMs > result.createdAtMs)) {
        return true;
      }
    }
    return false;
  }

  /** Returns a stage up to its first step that is not cached. */
  #cachedPart(stage: Stage): Promise<Snapshot> {
    return memoized(this.#cached, stage.index, async () => {
      const [base] = this.#stagesOf([stage.base]);
      let snapshot = await (base === undefined ? this.#lookup.snapshot(stage.base) : this.#cachedPart(base));
      for (const step of stage.steps.filter(({ operation }) => operation !== undefined)) {
        const result = await this.#lookup.find(snapshot, stage, step);
        if (result === undefined) {
          break;
        }
        snapshot = withStep(snapshot, step.createdBy, result);
      }
      return snapshot;
    });
  }

  #dependenciesOf({ base, steps }: Stage): readonly Stage[] {
    return this.#stagesOf([base, ...sourcesOf(steps)]);
  }

  #stagesOf(sources: readonly Source[]): readonly Stage[] {
    return sources.flatMap((source) =>
      source.kind === 'stage' ? [present(this.#plan.stages.get(source.index), 'a planned stage')] : [],
    );
  }
}
