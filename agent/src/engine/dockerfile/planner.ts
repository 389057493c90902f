import { unwrap } from '@skep/kernel';
import {
  EMPTY_IMAGE_CONFIG,
  familiarReference,
  formatReference,
  parsePlatform,
  parseReference,
  type ImageConfig,
  type Platform,
} from '@skep/oci';

import {
  declareArguments,
  parseEpochMs,
  platformArguments,
  shortPlatform,
  unusedArguments,
} from './build-arguments.ts';
import { MAIN_CONTEXT, type BuildPlan, type Source, type Stage, type Step } from './build-plan.ts';
import { variablesOf } from './config-instructions.ts';
import { atLines, invalid } from './errors.ts';
import { expandWord, type Variables } from './expand-word.ts';
import { flagValue, suggestion } from './flags.ts';
import type { Dockerfile, StageDefinition } from './parse-dockerfile.ts';
import { PlanBudget } from './plan-budget.ts';
import { planSteps, type StageScope, type StageState } from './plan-stage.ts';

export interface PlanOptions extends Pick<StageScope, 'onInstruction'> {
  readonly target: string;
  readonly plansAllStages?: boolean;
  readonly buildArgs: Variables;
  readonly hostPlatform: Platform;
  /** Undefined if the user chose none. */
  readonly platform: Platform | undefined;
  readonly allowsHostNetwork: boolean;
  /** Named contexts by {@link contextName}: the image reference, or undefined for files. */
  readonly contexts: ReadonlyMap<string, string | undefined>;
  /** The planner's only I/O. */
  readonly resolveImage: (
    reference: string,
    platform: Platform | undefined,
  ) => Promise<{ readonly id: string; readonly config: ImageConfig }>;
}

interface Resolved {
  readonly source: Source;
  readonly state: StageState;
}

/** The planner recurses into the stages that a stage depends on. */
const STAGE_DEPTH_MAX = 500;

const DEFAULT_PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** `alpine` and `alpine:latest` name the same context. */
export function contextName(name: string): string {
  const reference = parseReference(name);
  return reference.ok ? familiarReference(reference.value).replace(/:latest$/, '') : name.toLowerCase();
}

/** @throws SwarmError `invalid_argument` if the Dockerfile has no such stage. */
export function findTarget({ stages }: Dockerfile, target: string): StageDefinition {
  const stage = stages.findLast(({ name }) => target === '' || name === target.toLowerCase());
  if (stage === undefined) {
    const names = stages.map(({ name }) => name).filter((name) => name !== '');
    throw invalid(`target stage "${target}" could not be found${suggestion(target, names)}`);
  }
  return stage;
}

/** The predefined arguments and those declared before the first FROM. */
export async function globalVariables(
  dockerfile: Dockerfile,
  options: PlanOptions,
  budget: PlanBudget,
): Promise<Variables> {
  const { buildArgs, hostPlatform, platform } = options;
  const definition = findTarget(dockerfile, options.target);
  const predefined = [
    ...platformArguments('BUILD', hostPlatform),
    ...platformArguments('TARGET', platform ?? hostPlatform),
    ['TARGETSTAGE', definition.name || 'default'] as const,
  ];
  let globals: Variables = new Map(predefined.map(([name, value]) => [name, buildArgs.get(name) ?? value]));
  for (const instruction of dockerfile.globalArgs) {
    const scope = { variables: globals, globals, buildArgs, budget };
    globals = (await atLines(instruction.lines, () => declareArguments(instruction, scope))).variables;
  }
  return globals;
}

/** Plans the target stage and the stages that it depends on. Images of other stages are not resolved. */
export async function planBuild(dockerfile: Dockerfile, options: PlanOptions): Promise<BuildPlan> {
  const { buildArgs, platform } = options;
  const budget = new PlanBudget();
  const globals = await globalVariables(dockerfile, options, budget);
  const planner = new Planner(dockerfile, options, globals, budget);
  const { stage } = await planner.stage(findTarget(dockerfile, options.target));
  for (const other of options.plansAllStages === true ? dockerfile.stages : []) {
    await planner.stage(other);
  }
  const planned = [...planner.planned.values()];
  const declared = planned.flatMap(({ state }) => state.argNames);
  return {
    stages: new Map(planned.map((each) => [each.stage.index, each.stage])),
    target: platform === undefined ? stage : { ...stage, config: withPlatform(stage.config, platform) },
    stageCount: dockerfile.stages.length,
    epochMs: parseEpochMs(buildArgs.get('SOURCE_DATE_EPOCH') ?? globals.get('SOURCE_DATE_EPOCH')),
    stageArgs: declared.map((name) => [name, buildArgs.get(name), globals.get(name)]),
    unusedArgs: unusedArguments(dockerfile, buildArgs, [...globals.keys(), ...declared]),
  };
}

class Planner {
  readonly planned = new Map<number, { readonly stage: Stage; readonly state: StageState }>();
  readonly #started = new Set<number>();
  readonly #definitions: readonly StageDefinition[];
  readonly #options: PlanOptions;
  readonly #globals: Variables;
  readonly #budget: PlanBudget;

  constructor({ stages }: Dockerfile, options: PlanOptions, globals: Variables, budget: PlanBudget) {
    this.#budget = budget;
    this.#definitions = stages;
    this.#options = options;
    this.#globals = globals;
  }

  async stage(written: StageDefinition): Promise<{ readonly stage: Stage; readonly state: StageState }> {
    const { index, from } = written;
    const name = written.name || `stage-${index}`;
    const cached = this.planned.get(index);
    if (cached !== undefined) {
      return cached;
    }
    if (this.#started.has(index)) {
      throw invalid(`circular dependency detected on stage: ${name}`);
    }
    if (this.#started.size - this.planned.size >= STAGE_DEPTH_MAX) {
      throw invalid(
        `more than ${STAGE_DEPTH_MAX} stages depend on each other in a chain: merge some of them`,
      );
    }
    this.#started.add(index);
    // A context with the name of a stage replaces that stage.
    const isReplaced = written.name !== '' && this.#options.contexts.has(contextName(name));
    const definition = isReplaced
      ? { ...written, from: { ...from, args: [name] }, instructions: [] }
      : written;
    const base = await atLines(from.lines, () => this.#base(definition));
    const scope = {
      ...this.#options,
      globals: this.#globals,
      budget: this.#budget,
      resolve: (each: string) => this.#from(each),
    };
    const { steps, state } = isReplaced
      ? { steps: [], state: base.state }
      : await planSteps(definition, base.state, scope);
    const start = { text: from.text, title: `FROM ${base.name}`, lines: from.lines };
    const isFiles = base.source.kind === 'context';
    const stage: Stage = {
      index,
      name,
      from: start,
      config: state.config,
      base: isFiles ? { kind: 'scratch' } : base.source,
      steps: isFiles ? [copyOfContext(base.source, start), ...steps] : steps,
    };
    this.planned.set(index, { stage, state });
    return { stage, state };
  }

  async #base({ from, index }: StageDefinition): Promise<Resolved & { readonly name: string }> {
    const [written = ''] = from.args;
    const name = expandWord(written, this.#globals, from.escape, this.#budget);
    if (name === '') {
      throw invalid(`base name (${written}) should not be blank`);
    }
    const earlier = this.#named(name, index);
    if (earlier !== undefined) {
      return {
        name,
        source: { kind: 'stage', index: earlier.index },
        state: (await this.stage(earlier)).state,
      };
    }
    const flag = flagValue(from.flags, 'platform');
    const platform =
      flag === ''
        ? this.#options.platform
        : unwrap(parsePlatform(expandWord(flag, this.#globals, from.escape, this.#budget)));
    const resolved = await this.#external(name, platform);
    const reference = parseReference(name);
    const isImage = resolved.source.kind === 'image' && reference.ok;
    return { ...resolved, name: isImage ? formatReference(reference.value) : name };
  }

  /** Returns the last stage with a name before an index. */
  #named(name: string, before: number): StageDefinition | undefined {
    const lowerCase = name.toLowerCase();
    this.#budget.steps.spend(this.#definitions.length / 32);
    return this.#definitions.findLast((each) => each.index < before && each.name === lowerCase);
  }

  async #from(name: string): Promise<Source> {
    if (name === '') {
      return MAIN_CONTEXT;
    }
    const isIndex = /^-?\d{1,9}$/.test(name);
    const definition = isIndex
      ? this.#definitions[Number(name)]
      : this.#named(name, this.#definitions.length);
    if (definition !== undefined) {
      await this.stage(definition);
      return { kind: 'stage', index: definition.index };
    }
    if (isIndex) {
      throw invalid(`invalid stage index ${name}`);
    }
    return (await this.#external(name, this.#options.platform)).source;
  }

  /** Resolves a name that is not a stage: a named context, `scratch` or an image. */
  async #external(name: string, platform: Platform | undefined): Promise<Resolved> {
    const { contexts, hostPlatform, resolveImage } = this.#options;
    const key = contextName(name);
    const reference = contexts.has(key) ? contexts.get(key) : name;
    if (reference === undefined || reference === 'scratch') {
      return {
        source: reference === undefined ? { kind: 'context', name: key } : { kind: 'scratch' },
        state: initialState(
          withPlatform({ ...EMPTY_IMAGE_CONFIG, workingDir: '/' }, this.#options.platform ?? hostPlatform),
        ),
      };
    }
    const { id, config } = await resolveImage(reference, platform);
    return { source: { kind: 'image', id }, state: initialState(config) };
  }
}

function initialState(config: ImageConfig): StageState {
  const env = variablesOf(config.env).has('PATH') ? config.env : [...config.env, DEFAULT_PATH];
  return { config: { ...config, env }, variables: variablesOf(env), argNames: [], hasOwnCmd: false };
}

function withPlatform(config: ImageConfig, platform: Platform): ImageConfig {
  return { ...config, variant: '', ...shortPlatform(platform) };
}

/** A stage that starts from a directory gets its files as the first layer. */
function copyOfContext(source: Source, from: Stage['from']): Step {
  return {
    ...from,
    createdBy: 'COPY / / # buildkit',
    operation: { kind: 'copy', destination: '/', chown: '', chmod: '', unpack: [] },
    inputs: [{ kind: 'files', source, selection: { path: '/', hasWildcards: false, exclude: [] } }],
  };
}
