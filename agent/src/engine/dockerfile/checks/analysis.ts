import { isLimitError } from '@skep/kernel/budget';

import type { BuildPlan } from '../build-plan.ts';
import { withLines } from '../errors.ts';
import { expandWord, type Variables } from '../expand-word.ts';
import { flagValue, splitAssignment, suggestion } from '../flags.ts';
import type { Instruction } from '../instruction.ts';
import type { Dockerfile } from '../parse-dockerfile.ts';
import { PlanBudget } from '../plan-budget.ts';
import type { StageState } from '../plan-stage.ts';
import { globalVariables, planBuild, type PlanOptions } from '../planner.ts';

const HINT_CANDIDATES_MAX = 50;
const HINT_NAME_LENGTH_MAX = 40;

/** A Dockerfile with the state that the planner computed for it. */
export interface Analysis extends Dockerfile {
  readonly options: PlanOptions;
  /** Pays for the checks, which expand words again. */
  readonly budget: PlanBudget;
  readonly globals: Variables;
  /** The global arguments without `--build-arg`. Undefined if one is required, as in `${NAME:?}`. */
  readonly defaults: Variables | undefined;
  /** The state before each instruction that the planner reached. */
  readonly states: ReadonlyMap<Instruction, StageState>;
  /** Absent if planning failed with `error`. */
  readonly plan?: BuildPlan;
  readonly error?: unknown;
}

/** Plans a build. An error in a stage is returned, because the warnings often explain it. An exceeded limit is thrown. */
export async function analyze(dockerfile: Dockerfile, options: PlanOptions): Promise<Analysis> {
  const states = new Map<Instruction, StageState>();
  const globals = await globalVariables(dockerfile, options, new PlanBudget());
  const defaults = await globalVariables(
    dockerfile,
    { ...options, buildArgs: new Map() },
    new PlanBudget(),
  ).catch(() => undefined);
  const analysis = { ...dockerfile, options, globals, defaults, states, budget: new PlanBudget() };
  try {
    const onInstruction = states.set.bind(states);
    return { ...analysis, plan: await planBuild(dockerfile, { ...options, onInstruction }) };
  } catch (error: unknown) {
    if (isLimitError(error)) {
      throw error;
    }
    return { ...analysis, error };
  }
}

/** Expands a word and lists the variables that it reads. The value is undefined if the word is invalid. */
export function traceWord(
  word: string,
  variables: Variables,
  { escape, lines }: Instruction,
  budget: PlanBudget,
): { readonly value?: string; readonly names: readonly string[] } {
  const names: string[] = [];
  const get = (name: string): string | undefined => {
    names.push(name);
    return variables.get(name);
  };
  try {
    return {
      value: expandWord(word, Object.assign(new Map<string, string>(), { get }), escape, budget),
      names,
    };
  } catch (error: unknown) {
    if (isLimitError(error)) {
      throw withLines(error, lines);
    }
    return { names };
  }
}

/** The unset variables of a word, except those that it tests for, as in `${NAME:-default}`. */
export function unsetNames(
  word: string,
  variables: Variables,
  at: Instruction,
  budget: PlanBudget,
): readonly string[] {
  const tested = new Set(word.match(/(?<=\$\{)\w+(?=:?[-+])/g));
  return [...new Set(traceWord(word, variables, at, budget).names)].filter(
    (name) => /^[a-z_]/i.test(name) && !variables.has(name) && !tested.has(name),
  );
}

/** Pays for work on an instruction. @throws SwarmError `invalid_argument` */
export function spendAt({ lines }: Instruction, steps: number, budget: PlanBudget): void {
  try {
    budget.steps.spend(steps);
  } catch (error: unknown) {
    throw withLines(error, lines);
  }
}

/** The base and the platform of a FROM instruction, as written. */
export function fromWords({ args, flags }: Instruction): readonly [base: string, platform: string] {
  return [args[0] ?? '', flagValue(flags, 'platform')];
}

/** The names that an ARG or ENV instruction declares. */
export function declaredNames({ args }: Instruction): readonly string[] {
  return args.map((word) => splitAssignment(word)[0]);
}

/** The text of the comments directly above an instruction. An empty line or comment ends them. */
export function commentsAbove(source: readonly string[], { lines }: Instruction): readonly string[] {
  let start = lines[0] - 1;
  while (/^\s*#\s*\S/.test(source[start - 1] ?? '')) {
    start -= 1;
  }
  return source.slice(start, lines[0] - 1).map((line) => line.trim().slice(1).trim());
}

/** Suggests a similar name among the latest ones. The limit keeps a Dockerfile with many typos fast. */
export function typoHint(name: string, known: Iterable<string>): string {
  return name.length > HINT_NAME_LENGTH_MAX ? '' : suggestion(name, [...known].slice(-HINT_CANDIDATES_MAX));
}
