import { parsePlatform, parseReference } from '@skep/oci';

import type { Instruction } from '../instruction.ts';
import type { StageDefinition } from '../parse-dockerfile.ts';
import { splitFirst } from '../syntax.ts';
import { declaredNames, fromWords, traceWord, typoHint, unsetNames, type Analysis } from './analysis.ts';
import type { Findings } from './rules.ts';

/** The checks that need no base image. They also cover the stages that a build skips. */
export function* fileChecks(analysis: Analysis, source: readonly string[]): Findings {
  const { stages, globalArgs } = analysis;
  const inStages = stages.flatMap(({ from, instructions }) => [from, ...instructions]);
  yield* instructionCasing(inStages);
  for (const each of [...globalArgs, ...inStages]) {
    const heredocLines = each.heredocs.reduce((sum, { raw }) => sum + raw.split('\n').length, 0);
    if (source.slice(each.lines[0], each.lines[1] - heredocLines).some((line) => line.trim() === '')) {
      yield ['NoEmptyContinuation', each, 'Remove the empty line inside this instruction'];
    }
    if (each.keyword === 'MAINTAINER') {
      yield ['MaintainerDeprecated', each, 'Replace MAINTAINER with LABEL org.opencontainers.image.authors'];
    }
  }
  const declared = new Set([...analysis.globals.keys(), ...globalArgs.flatMap(declaredNames)]);
  const earlier = new Set<string>();
  for (const stage of stages) {
    yield* baseArguments(stage.from, analysis, { declared, earlier });
    yield* platformFlag(stage);
    if (stage.name !== '') {
      yield* stageName(stage, earlier);
      earlier.add(stage.name);
    }
  }
}

function caseOf(word: string): 'lower' | 'upper' | 'mixed' {
  if (word === word.toLowerCase()) {
    return 'lower';
  }
  return word === word.toUpperCase() ? 'upper' : 'mixed';
}

function* instructionCasing(instructions: readonly Instruction[]): Findings {
  const casing = ({ text }: Instruction): ReturnType<typeof caseOf> => caseOf(splitFirst(text)[0]);
  const { lower = [], upper = [] } = Object.groupBy(instructions, casing);
  const majority = lower.length > upper.length ? 'lower' : 'upper';
  for (const each of instructions.filter((instruction) => casing(instruction) !== majority)) {
    yield ['ConsistentInstructionCasing', each, `Write '${splitFirst(each.text)[0]}' in ${majority} case`];
  }
}

function* stageName({ from, name }: StageDefinition, earlier: ReadonlySet<string>): Findings {
  const [keyword] = splitFirst(from.text);
  const [, as = '', written = ''] = from.rest.split(/\s+/);
  if (written !== name) {
    yield ['StageNameCasing', from, `Write the stage name '${written}' in lower case`];
  }
  if (![caseOf(as), 'mixed'].includes(caseOf(keyword))) {
    yield ['FromAsCasing', from, `Write '${keyword}' and '${as}' in the same case`];
  }
  if (name === 'scratch' || name === 'context') {
    yield ['ReservedStageName', from, `The name '${name}' is reserved: rename the stage`];
  }
  if (earlier.has(name)) {
    yield ['DuplicateStageName', from, `An earlier stage is also named '${name}'`];
  }
}

function* baseArguments(
  from: Instruction,
  { globals, defaults, budget }: Analysis,
  { declared, earlier }: Readonly<Record<'declared' | 'earlier', ReadonlySet<string>>>,
): Findings {
  const words = fromWords(from);
  for (const name of unsetNames(words.join(' '), globals, from, budget).filter(
    (each) => !declared.has(each),
  )) {
    yield [
      'UndefinedArgInFrom',
      from,
      `No ARG before the first FROM declares '${name}'${typoHint(name, declared)}`,
    ];
  }
  const [base] = words;
  const value = defaults && traceWord(base, defaults, from, budget).value;
  if (
    base.includes('$') &&
    value !== undefined &&
    !earlier.has(value.toLowerCase()) &&
    !parseReference(value).ok
  ) {
    yield ['InvalidDefaultArgInFrom', from, `'${base}' is not a valid image name with the default arguments`];
  }
}

function* platformFlag({ from, name }: StageDefinition): Findings {
  const [, flag] = fromWords(from);
  if (/^\$\{?TARGETPLATFORM\}?$/.test(flag)) {
    yield ['RedundantTargetPlatform', from, `Remove --platform=${flag}, which is the default`];
  }
  const fixed = /^[^$]+$/.test(flag) ? parsePlatform(flag) : undefined;
  // A stage such as `build-arm64` is meant for one platform.
  if (fixed?.ok === true && ![fixed.value.os, fixed.value.architecture].some((part) => name.includes(part))) {
    yield ['FromPlatformFlagConstDisallowed', from, `Pass --platform=${flag} to the build instead of FROM`];
  }
}
