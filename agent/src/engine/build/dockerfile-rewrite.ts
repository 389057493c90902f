import { expandWord } from '../image/expand-word.ts';
import { withArgumentValues } from './argument-values.ts';
import { triggersIn } from './build-needs.ts';
import { flagsOf, neededStages, type BaseUse, type Dockerfile, type DockerfileStage } from './dockerfile.ts';
import { checkTriggers, flattenDockerfile } from './dockerfile-guard.ts';
import { applyEdits, mistakeAt, type Edit, type Instruction } from './dockerfile-text.ts';
import { EMPTY_SETTING, afterInstruction, variablesOf, type StageSetting } from './dockerfile-variables.ts';
import type { MountSources } from './mount-sources.ts';
import { rewriteCopy } from './rewrite-copy.ts';
import { commandOf, rewriteRun } from './rewrite-run.ts';
import {
  hashOf,
  type BuilderAbilities,
  type CacheMount,
  type PickedFiles,
  type Provided,
  type ProvidedFile,
  type RewriteScope,
  type Rewritten,
  type SecretFile,
} from './rewrite-scope.ts';

/** What a step of the builder is to the user. */
export interface StepSource {
  readonly keyword: string;
  /** The instruction as it is written, on one line. */
  readonly text: string;
  readonly lines: readonly [first: number, last: number];
  /** What RUN starts. */
  readonly command?: string;
  /** The builder got it in other words. */
  readonly isRewritten: boolean;
}

export interface StageSource {
  /** As the progress of a build calls it; empty when the Dockerfile has one stage. */
  readonly name: string;
  readonly steps: readonly StepSource[];
}

export interface RewrittenDockerfile {
  readonly text: string;
  readonly stages: readonly StageSource[];
  readonly files: readonly ProvidedFile[];
  readonly secrets: readonly SecretFile[];
  readonly picked: readonly PickedFiles[];
  readonly cacheMounts: readonly CacheMount[];
  readonly warnings: readonly string[];
  readonly mountSources: MountSources;
}

export interface RewriteRequest {
  readonly text: string;
  readonly dockerfile: Dockerfile;
  /** Stages that the builder will look at. */
  readonly needed: ReadonlySet<number>;
  readonly abilities: BuilderAbilities;
  /** By the name that the Dockerfile has for it. */
  readonly provided: ReadonlyMap<string, Provided>;
  readonly secretIds: ReadonlySet<string>;
  /** The context holds what the build may see, and nothing else. */
  readonly isFiltered: boolean;
  /** Stands for the files of a context by its id, or of the build's own; empty when nobody has to know. */
  readonly contextDigests: ReadonlyMap<string | undefined, string>;
}

const EXPANDED: readonly string[] = [
  ...['ADD', 'ARG', 'COPY', 'ENV', 'EXPOSE', 'LABEL', 'STOPSIGNAL', 'USER', 'VOLUME', 'WORKDIR'],
];

/**
 * The Dockerfile as the builder of this host understands it: images and contexts have its names, and what it does not
 * know is said in other words. What it knows stays as it is written, so that steps are found in the cache again.
 * @throws SwarmError `invalid_argument`, with the line, for what cannot be said so.
 */
export function rewriteDockerfile(request: RewriteRequest): RewrittenDockerfile {
  const ends: StageSetting[] = [];
  const edits: Edit[] = [];
  const results: Rewritten[] = [];
  const stages: StageSource[] = [];
  for (const [index, stage] of request.dockerfile.stages.entries()) {
    const rewritten = rewriteStage(request, { stage, index, ends });
    ends.push(rewritten.end);
    edits.push(...rewritten.edits);
    results.push(...rewritten.results);
    const isOnly = request.dockerfile.stages.length === 1;
    const name = stage.name === '' ? `stage-${String(index)}` : stage.name;
    stages.push({ name: isOnly ? '' : name, steps: rewritten.steps });
  }
  const { dockerfile, abilities } = request;
  // Stages after the target are left out.
  const text = applyEdits(request.text.slice(0, dockerfile.stages.at(-1)?.instructions.at(-1)?.end), edits);
  return {
    text: abilities.confinesMounts ? text : flattenDockerfile(text, dockerfile.given.escape, abilities),
    mountSources: Object.fromEntries(results.flatMap((result) => result.mountSources ?? [])),
    stages,
    files: results.flatMap((result) => result.files ?? []),
    secrets: results.flatMap((result) => result.secrets ?? []),
    picked: results.flatMap((result) => result.picked ?? []),
    cacheMounts: results.flatMap((result) => result.cacheMounts ?? []),
    warnings: results.flatMap((result) => result.warnings ?? []),
  };
}

interface RewrittenStage {
  readonly edits: readonly Edit[];
  readonly results: readonly Rewritten[];
  readonly steps: readonly StepSource[];
  readonly end: StageSetting;
}

function rewriteStage(
  request: RewriteRequest,
  at: { readonly stage: DockerfileStage; readonly index: number; readonly ends: readonly StageSetting[] },
): RewrittenStage {
  const { stage, index } = at;
  const { dockerfile, needed, provided } = request;
  const use = dockerfile.uses.find((each) => each.isBase && each.stage === index);
  const base = use && provided.get(use.name);
  let setting: StageSetting = {
    ...(at.ends[stage.parent ?? -1] ?? base?.setting ?? EMPTY_SETTING),
    args: {},
  };
  const edits: Edit[] = [];
  const results: Rewritten[] = [];
  const steps: StepSource[] = [];
  if (needed.has(index)) {
    checkInheritedTriggers(request, stage, base?.triggers);
  }
  for (const instruction of stage.instructions) {
    const scope = scopeOf(request, { setting, index });
    const result = needed.has(index) ? rewriteOne(instruction, { scope, base, use }) : disarm(instruction);
    const { lines, command = startedBy(instruction, setting) } = result;
    if (lines !== undefined) {
      edits.push({ start: instruction.start, end: instruction.end, text: lines.join('\n') });
    }
    results.push(result);
    const step = sourceOf(instruction, stage, { command, isRewritten: lines !== undefined });
    steps.push(...Array.from({ length: lines?.length ?? 1 }, () => step));
    setting = afterInstruction(setting, instruction, dockerfile.given);
  }
  return { edits, results, steps, end: setting };
}

/** `imageTriggers` is absent if the stage starts from another stage. */
function checkInheritedTriggers(
  { dockerfile, abilities }: RewriteRequest,
  { instructions: [from], parent = -1 }: DockerfileStage,
  imageTriggers: readonly string[] | undefined,
): void {
  if (from !== undefined && !abilities.confinesMounts) {
    checkTriggers(from, imageTriggers ?? triggersIn(dockerfile.stages[parent]), abilities);
  }
}

/** The builder skips stages that nothing needs, so their mistakes do not count. Their unchecked flags must not reach it. */
function disarm(instruction: Instruction): Rewritten {
  const { keyword, documents, text } = instruction;
  const hasFlags = (keyword === 'RUN' && /^\S+\s+--/.test(text)) || keyword === 'ONBUILD';
  return hasFlags || documents.length > 0 ? { lines: ['RUN exit 1'] } : {};
}

function scopeOf(
  request: RewriteRequest,
  at: { readonly setting: StageSetting; readonly index: number },
): RewriteScope {
  const { dockerfile, provided, contextDigests, abilities, secretIds } = request;
  const stageOf = (name: string): number => {
    const before = dockerfile.stages.slice(0, at.index);
    const named = before.findLastIndex((stage) => stage.name !== '' && stage.name === name.toLowerCase());
    return named === -1 && before[Number(name)] !== undefined ? Number(name) : named;
  };
  return {
    abilities,
    secretIds,
    escape: dockerfile.given.escape,
    setting: at.setting,
    uses: dockerfile.uses,
    nameOf: (use) => provided.get(use.name)?.id ?? use.name,
    canPickFrom: (id) =>
      id === undefined
        ? request.isFiltered
        : [...provided.values()].some((each) => each.isDirectory && each.id === id),
    digestOf: (from) => {
      const stage = from === undefined ? -1 : stageOf(from);
      return stage === -1 ? (contextDigests.get(from) ?? from ?? '') : stageDigest(request, stage);
    },
  };
}

/** Stands for all that a stage is made of. */
function stageDigest(request: RewriteRequest, index: number): string {
  const { dockerfile, provided, contextDigests } = request;
  const needed = neededStages({ stages: dockerfile.stages.slice(0, index + 1) });
  const parts = [...needed]
    .sort((a, b) => a - b)
    .flatMap((each) => [
      ...(dockerfile.stages[each]?.instructions.map(({ text, documents }) =>
        JSON.stringify([text, ...documents]),
      ) ?? []),
      ...dockerfile.uses
        .filter((use) => use.stage === each)
        .map((use) => provided.get(use.name)?.id ?? use.name),
    ]);
  return hashOf([...parts, JSON.stringify(dockerfile.given), ...contextDigests.values()].join('\n'));
}

function rewriteOne(
  instruction: Instruction,
  at: {
    readonly scope: RewriteScope;
    readonly base: Provided | undefined;
    readonly use: BaseUse | undefined;
  },
): Rewritten {
  const { scope } = at;
  const { keyword } = instruction;
  if (keyword === 'FROM') {
    return rewriteFrom(instruction, at);
  }
  if (keyword === 'RUN') {
    return rewriteRun(instruction, scope);
  }
  const rewritten = keyword === 'COPY' || keyword === 'ADD' ? rewriteCopy(instruction, scope) : {};
  if (keyword === 'HEALTHCHECK' && !scope.abilities.hasStartInterval) {
    return rewriteHealthcheck(instruction);
  }
  if (!EXPANDED.includes(keyword)) {
    return rewritten;
  }
  const lines = rewritten.lines ?? [instruction.text];
  const expanded = lines
    .map((line) => (scope.abilities.hasExclude ? line : withoutPatterns(instruction, line, scope)))
    .map((line) => (keyword === 'ARG' ? line : withArgumentValues(line, scope.setting, scope.escape)));
  return expanded.every((line, index) => line === lines[index])
    ? rewritten
    : { ...rewritten, lines: expanded };
}

/** A context without a configuration is a base as well: its files are copied onto nothing. */
function rewriteFrom(
  instruction: Instruction,
  { base, use }: { readonly base: Provided | undefined; readonly use: BaseUse | undefined },
): Rewritten {
  if (base === undefined || use === undefined) {
    return {};
  }
  const words = instruction.words.map((word) =>
    word.start <= use.start && use.end <= word.start + word.text.length
      ? base.isDirectory
        ? 'scratch'
        : base.id
      : word.text,
  );
  const from = [instruction.text.split(/\s/)[0], ...words].join(' ');
  return { lines: base.isDirectory ? [from, `COPY --from=${base.id} / /`] : [from] };
}

function rewriteHealthcheck(instruction: Instruction): Rewritten {
  const isKept = !flagsOf(instruction).some(({ text }) => text.startsWith('--start-interval'));
  return isKept
    ? {}
    : {
        lines: [instruction.text.replace(/\s--start-interval=\S+/, '')],
        warnings: [
          `line ${String(instruction.line)}: HEALTHCHECK --start-interval is left out: it needs buildah 1.36 or later`,
        ],
      };
}

/** Puts the values of `${NAME%pattern}` and the like into a line, for builders that know `${NAME:-word}` alone. */
function withoutPatterns(instruction: Instruction, line: string, scope: RewriteScope): string {
  return line.replaceAll(/\$\{\w+(?![\w}]|:[-+?])[^}]*\}/g, (variable) => {
    const value = expandWord(variable, variablesOf(scope.setting), scope.escape);
    if (!/^[\w./:@%+=,~-]*$/.test(value)) {
      throw mistakeAt(
        instruction,
        `${variable.slice(0, 100)} is not supported by the builder of this host: give the value by an ARG of its own, or install buildah 1.37 or later`,
      );
    }
    return value;
  });
}

function startedBy(instruction: Instruction, { shell }: StageSetting): string | undefined {
  return instruction.keyword === 'RUN' ? commandOf(instruction, shell).join(' ') : undefined;
}

function sourceOf(
  instruction: Instruction,
  stage: DockerfileStage,
  at: { readonly command: string | undefined; readonly isRewritten: boolean },
): StepSource {
  const { keyword, line, lastLine } = instruction;
  return {
    keyword,
    text: keyword === 'FROM' ? stage.text : instruction.text,
    lines: [line, lastLine],
    isRewritten: at.isRewritten,
    ...(at.command === undefined ? {} : { command: at.command }),
  };
}
