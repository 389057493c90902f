import type { Source, Step } from './build-plan.ts';
import type { ConfigState } from './config-instructions.ts';
import type { Variables } from './expand-word.ts';
import type { PlanBudget } from './plan-budget.ts';

/** The context for planning a RUN, COPY or ADD instruction. */
export interface StepScope extends ConfigState {
  /** The arguments that the stage has declared so far. */
  readonly argNames: readonly string[];
  readonly buildArgs: Variables;
  readonly allowsHostNetwork: boolean;
  readonly budget: PlanBudget;
  readonly expand: (word: string) => string;
  /** Resolves `--from`. The empty name is the main context. */
  readonly resolve: (name: string) => Promise<Source>;
}

export type PlannedStep = Pick<Step, 'operation' | 'inputs' | 'createdBy'>;
