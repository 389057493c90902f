import { present } from '@skep/kernel';

import type { BuildRequest } from '../../api/build-api.ts';
import {
  sourcesOf,
  type BuildPlan,
  type Input,
  type Source,
  type Stage,
  type Step,
} from '../../dockerfile/build-plan.ts';
import { atLines } from '../../dockerfile/errors.ts';
import { cacheKey } from '../cache/cache-key.ts';
import { memoized } from '../session/build.ts';

/** Increase it when the same operation starts to produce a different layer. */
const VERSION = 2;

type ContentKey = (input: Input) => Promise<string>;

/** Computes the two keys of a step that `StepResult` describes. */
export class StepKeys {
  readonly #plan: BuildPlan;
  readonly #request: BuildRequest;
  readonly #contentKey: ContentKey;
  readonly #stageKeys = new Map<number, Promise<string>>();
  /** Stages that run without the cache, and those that read such a stage. */
  readonly #uncached = new Set<number>();
  readonly #affected = new Set<number>();

  constructor(plan: BuildPlan, request: BuildRequest, contentKey: ContentKey) {
    this.#plan = plan;
    this.#request = request;
    this.#contentKey = contentKey;
    const names = (request.noCacheStages ?? []).map((name) => name.toLowerCase());
    for (const { index, name, base, steps } of plan.stages.values()) {
      if (request.noCache === true || names.includes(name) || isAmong(this.#uncached, [base])) {
        this.#uncached.add(index);
      }
      if (this.#uncached.has(index) || isAmong(this.#affected, [base, ...sourcesOf(steps)])) {
        this.#affected.add(index);
      }
    }
  }

  isCacheable({ index }: Stage): boolean {
    return !this.#uncached.has(index);
  }

  /** Whether a hit for the definition key is enough. It is not if a stage that the step reads must run again. */
  trustsDefinition(stage: Stage, step: Step): boolean {
    // The classic API builds all stages, and a step must get the files that they have now.
    const isClassic = this.#request.onOutput !== undefined;
    return !isClassic && this.isCacheable(stage) && !isAmong(this.#affected, sourcesOf([step]));
  }

  /** Builds the stages that the step reads. */
  content(parentKey: string, stage: Stage, step: Step): Promise<string> {
    return this.#key(parentKey, stage, step, this.#contentKey);
  }

  /** Builds no stage. It equals the content key for a step that reads no stage or image. */
  definition(parentKey: string, stage: Stage, step: Step): Promise<string> {
    return this.#key(parentKey, stage, step, async (input) =>
      input.kind === 'files' && input.source.kind !== 'context'
        ? cacheKey(await this.#sourceKey(input.source), input.selection)
        : this.#contentKey(input),
    );
  }

  async #key(parentKey: string, { config }: Stage, step: Step, keyOf: ContentKey): Promise<string> {
    const { operation, inputs, lines } = step;
    const inputKeys: string[] = [];
    for (const input of inputs) {
      inputKeys.push(await atLines(lines, () => keyOf(input)));
    }
    const { networkMode = '', extraHosts = [], resources = {}, cacheScope } = this.#request;
    const environment = operation?.kind === 'run' && [
      [config.os, config.architecture, config.variant],
      networkMode.replace(/^(?:default|bridge)$/, ''),
      extraHosts.map((entry) => entry.replace(/[:=].*/, '')).sort(),
      [resources.shmBytes ?? 0, (resources.ulimits ?? []).map((limit) => cacheKey(limit)).sort()],
    ];
    const key = cacheKey(VERSION, parentKey, operation, environment, inputKeys);
    return cacheScope === undefined ? key : cacheKey(cacheScope, key);
  }

  async #sourceKey(source: Source): Promise<string> {
    if (source.kind !== 'stage') {
      return cacheKey(source);
    }
    return memoized(this.#stageKeys, source.index, async () => {
      const stage = present(this.#plan.stages.get(source.index), 'a planned stage');
      let key = await this.#sourceKey(stage.base);
      for (const step of stage.steps.filter(({ operation }) => operation !== undefined)) {
        key = await this.definition(key, stage, step);
      }
      return key;
    });
  }
}

function isAmong(stages: ReadonlySet<number>, sources: readonly Source[]): boolean {
  return sources.some((source) => source.kind === 'stage' && stages.has(source.index));
}
