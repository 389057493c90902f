import { declareArguments } from './build-arguments.ts';
import type { Step } from './build-plan.ts';
import { applyToConfig, type ConfigState } from './config-instructions.ts';
import { atLines, invalid, withLines } from './errors.ts';
import { expandWord, type Variables } from './expand-word.ts';
import { parseInstruction, type Instruction } from './instruction.ts';
import type { StageDefinition } from './parse-dockerfile.ts';
import { totalLength, type PlanBudget } from './plan-budget.ts';
import { planCopy, withoutCredentials } from './plan-copy.ts';
import { planRun } from './plan-run.ts';
import type { PlannedStep, StepScope } from './step-scope.ts';
import { splitStatements } from './syntax.ts';

/** What a stage passes on to the stages that are based on it. */
export type StageState = ConfigState & Pick<StepScope, 'argNames'>;

export type StageScope = Pick<StepScope, 'buildArgs' | 'allowsHostNetwork' | 'resolve' | 'budget'> & {
  readonly globals: Variables;
  /** Receives each instruction with the state before it. */
  readonly onInstruction?: (instruction: Instruction, state: StageState) => void;
};

/** The history is stored in the image's configuration, which registries limit to 4 MiB. */
const HISTORY_LENGTH_MAX = 3 * 1024 * 1024;
const TITLE_VALUE_LENGTH_MAX = 200;

/** Plans the ONBUILD triggers of the base, and then the instructions of the stage. */
export async function planSteps(
  { from, instructions }: StageDefinition,
  base: StageState,
  scope: StageScope,
): Promise<{ readonly steps: readonly Step[]; readonly state: StageState }> {
  const { budget } = scope;
  const triggers = await atLines(from.lines, () => {
    budget.steps.spend(totalLength(base.config.onBuild));
    return base.config.onBuild
      .flatMap(splitStatements)
      .map((each) => ({ ...parseInstruction(each), lines: from.lines, text: `ONBUILD ${each.text}` }));
  });
  let state: StageState = {
    ...base,
    config: { ...base.config, onBuild: [] },
    hasOwnCmd: false,
    argNames: [],
  };
  const steps: Step[] = [];
  let historyLength = 0;
  for (const instruction of [...triggers, ...instructions]) {
    const { text, lines } = instruction;
    scope.onInstruction?.(instruction, state);
    const before = state;
    const planned = await atLines(lines, async () => {
      budget.text.spend(before.config.workingDir.length + before.config.user.length);
      const title = titleOf(instruction, before.variables, budget);
      return { title, ...(await planInstruction(instruction, before, scope)) };
    });
    steps.push({ ...planned.step, text, lines, title: planned.title });
    state = planned.state;
    historyLength += planned.step.createdBy?.length ?? 0;
    if (historyLength > HISTORY_LENGTH_MAX) {
      throw withLines(
        invalid('the instructions of a stage expand to more than 3 MiB: move large values into files'),
        lines,
      );
    }
  }
  return { steps, state };
}

async function planInstruction(
  instruction: Instruction,
  state: StageState,
  scope: StageScope,
): Promise<{ readonly step: PlannedStep; readonly state: StageState }> {
  const { keyword, escape } = instruction;
  if (['RUN', 'COPY', 'ADD'].includes(keyword)) {
    const expand = (word: string): string => expandWord(word, state.variables, escape, scope.budget);
    const plan = keyword === 'RUN' ? planRun : planCopy;
    return { state, step: await plan(instruction, { ...scope, ...state, expand }) };
  }
  if (keyword === 'ARG') {
    const { variables, names, createdBy } = declareArguments(instruction, { ...scope, ...state });
    scope.budget.steps.spend(state.argNames.length / 8);
    const argNames = [...state.argNames, ...names];
    return { state: { ...state, variables, argNames }, step: { createdBy, inputs: [] } };
  }
  const applied = applyToConfig(state, instruction, scope.budget);
  const { workingDir: path, user: chown } = applied.state.config;
  const step = { createdBy: applied.createdBy, inputs: [] };
  return {
    state: { ...state, ...applied.state },
    step:
      keyword === 'WORKDIR' && path !== '/' ? { ...step, operation: { kind: 'mkdir', path, chown } } : step,
  };
}

function titleOf(
  { text, keyword, rest, heredocs }: Instruction,
  variables: Variables,
  budget: PlanBudget,
): string {
  const expanded = text
    .replace(/^\S+/, (word) => word.toUpperCase())
    .replaceAll(/'[^']*'|\\.|\$(\w+)|\$\{(\w+)\}/g, (match, bare?: string, braced?: string) => {
      const value = variables.get(bare ?? braced ?? '');
      const shown = value === undefined || value.length > TITLE_VALUE_LENGTH_MAX ? match : value;
      budget.text.spend(shown.length);
      return shown;
    });
  const [script] = heredocs;
  const [first = '', ...others] = script?.content.trim().split(/\r?\n/) ?? [];
  const isScript = keyword === 'RUN' && script?.marker === rest;
  return withoutCredentials(isScript ? `${expanded} (${first}${others.length > 0 ? '...' : ''})` : expanded);
}
