import { IgnorePatterns } from '@skep/buildkit/patterns';
import { formatPlatform, parsePlatform } from '@skep/oci';

import { PROXY } from '../build-arguments.ts';
import { MAIN_CONTEXT } from '../build-plan.ts';
import { splitAssignment } from '../flags.ts';
import type { Instruction } from '../instruction.ts';
import type { StageDefinition } from '../parse-dockerfile.ts';
import { totalLength, type PlanBudget } from '../plan-budget.ts';
import type { StageState } from '../plan-stage.ts';
import { contextName } from '../planner.ts';
import { splitWords } from '../syntax.ts';
import {
  declaredNames,
  fromWords,
  spendAt,
  traceWord,
  typoHint,
  unsetNames,
  type Analysis,
} from './analysis.ts';
import type { Findings } from './rules.ts';

const EXPANDED = /^(?:ADD|ARG|COPY|ENV|EXPOSE|LABEL|STOPSIGNAL|USER|VOLUME|WORKDIR)$/;
const IGNORE_STEPS_MAX = 20_000_000;
const SENSITIVE = /_(?:(?:api)?key|auth|credentials?|passw(?:or)?d|pword|secret|token)_/i;
const NOT_SENSITIVE = /_(?:file|public|version)_/i;

/** The declarations of a stage and its parent stages so far. */
interface Declared {
  readonly args: Set<string>;
  hasWorkdir: boolean;
  /** The base is a context without a configuration, such as a target that `bake --check` does not build. */
  readonly hasUnknownBase: boolean;
}

/** The checks of the instructions that the planner reached. */
export function* stageChecks(analysis: Analysis, patterns: readonly string[]): Findings {
  const { budget } = analysis;
  const isIgnored = ignoreTest(patterns);
  const byStage = new Map<string, Declared>();
  for (const stage of analysis.stages) {
    const { value: base = '' } = traceWord(fromWords(stage.from)[0], analysis.globals, stage.from, budget);
    const parent = byStage.get(base.toLowerCase());
    spendAt(stage.from, parent?.args.size ?? 0, budget);
    const { contexts } = analysis.options;
    const key = contextName(base);
    const hasUnknownBase = contexts.has(key)
      ? contexts.get(key) === undefined
      : parent?.hasUnknownBase === true;
    const declared = { hasUnknownBase, args: new Set(parent?.args), hasWorkdir: parent?.hasWorkdir === true };
    byStage.set(stage.name, declared);
    const last = new Map(stage.instructions.map((each) => [each.keyword, each]));
    for (const each of stage.instructions) {
      const state = analysis.states.get(each);
      if (state !== undefined) {
        yield* hasUnknownBase ? [] : undefinedVariables(each, state, declared, budget);
        yield* assignments(each);
        yield* command(each, state, last.get(each.keyword) === each);
        yield* pathsAndPorts(each, state, declared, budget);
      }
    }
    yield* basePlatform(stage, base, analysis);
    yield* ignoredSources(stage, analysis, isIgnored);
  }
}

/** Returns a test for paths that the patterns are known to exclude. Like all warnings, these end at a limit. */
function ignoreTest(patterns: readonly string[]): (path: string) => boolean {
  const ignored = new IgnorePatterns(patterns);
  const length = totalLength(patterns);
  let steps = 0;
  return (path) => {
    steps += length * path.length;
    // With `!` patterns, an ignored directory can still contain files.
    return steps <= IGNORE_STEPS_MAX && !ignored.hasExceptions && ignored.excludes(path);
  };
}

function* undefinedVariables(
  at: Instruction,
  { variables, argNames }: StageState,
  declared: Declared,
  budget: PlanBudget,
): Findings {
  const names = new Set<string>();
  for (const word of [...[...at.flags.values()].flat(), ...(EXPANDED.test(at.keyword) ? at.args : [])]) {
    const unset = unsetNames(word, variables, at, budget);
    spendAt(at, (unset.length * (argNames.length + variables.size)) / 16, budget);
    unset
      .filter((name) => !declared.args.has(name) && !argNames.includes(name) && !PROXY.test(name))
      .forEach((name) => names.add(name));
    if (at.keyword === 'ARG') {
      declared.args.add(splitAssignment(word)[0]);
    }
  }
  for (const name of names) {
    yield ['UndefinedVar', at, `'$${name}' is not defined in this stage${typoHint(name, variables.keys())}`];
  }
}

function* assignments(at: Instruction): Findings {
  const { keyword, rest, escape } = at;
  if (['ENV', 'LABEL'].includes(keyword) && splitWords(rest, escape)[0]?.includes('=') === false) {
    yield ['LegacyKeyValueFormat', at, `Write '${keyword} name=value' with an equals sign`];
  }
  for (const name of ['ARG', 'ENV'].includes(keyword) ? declaredNames(at) : []) {
    if (SENSITIVE.test(`_${name}_`) && !NOT_SENSITIVE.test(`_${name}_`)) {
      yield [
        'SecretsUsedInArgOrEnv',
        at,
        `${keyword} '${name}' looks like a secret: use RUN --mount=type=secret`,
      ];
    }
  }
}

function* command(at: Instruction, { config }: StageState, isLast: boolean): Findings {
  const { keyword, isExecForm } = at;
  if (['CMD', 'ENTRYPOINT', 'HEALTHCHECK'].includes(keyword) && !isLast) {
    yield ['MultipleInstructionsDisallowed', at, `A later ${keyword} in this stage overrides this one`];
  }
  if (['CMD', 'ENTRYPOINT'].includes(keyword) && !isExecForm && config.shell.length === 0) {
    yield [
      'JSONArgsRecommended',
      at,
      `Write ${keyword} as a JSON array, so that the program receives signals`,
    ];
  }
}

function* pathsAndPorts(
  at: Instruction,
  { variables }: StageState,
  declared: Declared,
  budget: PlanBudget,
): Findings {
  const expanded = (): string => traceWord(at.rest, variables, at, budget).value ?? '';
  if (at.keyword === 'WORKDIR' && !declared.hasWorkdir) {
    declared.hasWorkdir = true;
    if (/^[^/]/.test(expanded())) {
      yield [
        'WorkdirRelativePath',
        at,
        `WORKDIR '${at.rest}' depends on the base image: use an absolute path`,
      ];
    }
  }
  for (const port of at.keyword === 'EXPOSE' ? expanded().split(/\s+/) : []) {
    if (/\/[a-z]*[A-Z]/.test(port)) {
      yield ['ExposeProtoCasing', at, `Write the protocol of '${port}' in lower case`];
    }
    if (port.includes(':')) {
      yield ['ExposeInvalidFormat', at, `Remove the host address and host port from '${port}'`];
    }
  }
}

function* basePlatform(
  { from, index }: StageDefinition,
  base: string,
  { plan, globals, options, budget }: Analysis,
): Findings {
  const stage = plan?.stages.get(index);
  const { value = '' } = traceWord(fromWords(from)[1], globals, from, budget);
  const expected = parsePlatform(value || formatPlatform(options.platform ?? options.hostPlatform));
  if (stage?.base.kind === 'image' && expected.ok) {
    const [actual, required] = [stage.config, expected.value].map(
      ({ os, architecture }) => `${os}/${architecture}`,
    );
    if (actual !== required) {
      yield [
        'InvalidBaseImagePlatform',
        from,
        `Base image ${base} is for ${actual}, but the build expects ${required}`,
      ];
    }
  }
}

function* ignoredSources(
  { index, instructions }: StageDefinition,
  { plan }: Analysis,
  isIgnored: (path: string) => boolean,
): Findings {
  const inputs = new Map(plan?.stages.get(index)?.steps.map((step) => [step.lines[0], step.inputs]));
  for (const at of instructions.filter(({ keyword }) => keyword === 'COPY' || keyword === 'ADD')) {
    for (const input of inputs.get(at.lines[0]) ?? []) {
      const path =
        input.kind === 'files' && input.source === MAIN_CONTEXT ? input.selection.path.slice(1) : '';
      if (path !== '' && isIgnored(path)) {
        yield ['CopyIgnoredFile', at, `${at.keyword} reads '${path}', but .dockerignore excludes it`];
      }
    }
  }
}
