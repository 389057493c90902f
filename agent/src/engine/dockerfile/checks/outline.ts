import type { BuildOutline, BuildTarget } from '../../api/build-report.ts';
import { declareArguments } from '../build-arguments.ts';
import type { BuildPlan } from '../build-plan.ts';
import type { Variables } from '../expand-word.ts';
import { splitAssignment } from '../flags.ts';
import type { Instruction } from '../instruction.ts';
import type { Dockerfile } from '../parse-dockerfile.ts';
import { findTarget } from '../planner.ts';
import { commentsAbove, declaredNames, fromWords, spendAt, traceWord, type Analysis } from './analysis.ts';

export function listTargets(text: string, { stages }: Dockerfile): readonly BuildTarget[] {
  const source = text.split('\n');
  return stages.map(({ name, from, index }) => {
    const [base, platform] = fromWords(from);
    const description = describe(source, from, name);
    return { name, default: index === stages.length - 1, description, base, platform, lines: from.lines };
  });
}

/** Lists the arguments, secrets and SSH agents that the target and its dependencies use. */
export function outlineOf(text: string, analysis: Analysis, plan: BuildPlan): BuildOutline {
  const source = text.split('\n');
  const { name, from } = findTarget(analysis, analysis.options.target);
  const mounts = (type: 'secret' | 'ssh'): BuildOutline['secrets'] =>
    firstOfEachName(
      [...plan.stages.values()]
        .flatMap(({ steps }) => steps)
        .flatMap(({ operation, lines }) =>
          (operation?.kind === 'run' ? operation.mounts : []).flatMap((mount) =>
            mount.type === type ? [{ name: mount.id, required: mount.isRequired, lines }] : [],
          ),
        ),
    );
  const used = usedArguments(analysis, plan);
  used.forEach(({ at }) => spendAt(at, commentsAbove(source, at).length, analysis.budget));
  const args = used.map((each) => ({
    name: each.name,
    description: describe(source, each.at, each.name),
    value: each.variables.get(each.name) ?? '',
    lines: each.at.lines,
  }));
  return {
    name,
    description: describe(source, from, name),
    args: firstOfEachName(args),
    secrets: mounts('secret'),
    ssh: mounts('ssh'),
  };
}

/** A name in an ARG instruction, with the variables that contain its value. */
interface Argument {
  readonly at: Instruction;
  readonly name: string;
  readonly variables: Variables;
}

function usedArguments(analysis: Analysis, plan: BuildPlan): readonly Argument[] {
  const { globals, globalArgs, stages, states, options, budget } = analysis;
  const globalNames = new Set([...globals.keys(), ...globalArgs.flatMap(declaredNames)]);
  const usedGlobals = stages
    .filter(({ index }) => plan.stages.has(index))
    .flatMap(({ from }) => traceWord(fromWords(from).join(' '), globals, from, budget).names);
  const inStages: Argument[] = [];
  for (const [at, state] of [...states].filter(([{ keyword }]) => keyword === 'ARG')) {
    const { variables } = declareArguments(at, { ...options, ...state, globals, budget });
    for (const [name, fallback] of at.args.map(splitAssignment)) {
      if (fallback === undefined && globalNames.has(name)) {
        usedGlobals.push(name);
      } else {
        inStages.push({ at, name, variables });
      }
    }
  }
  return [...inStages, ...globalArguments(analysis, usedGlobals)];
}

/** Returns the global arguments with these names, and those that their default values use. */
function globalArguments(
  { globals, globalArgs, budget }: Analysis,
  names: readonly string[],
): readonly Argument[] {
  const used = new Set(names);
  // In reverse order, because a default value can use earlier arguments.
  return globalArgs.toReversed().flatMap((at) => {
    for (const [name, fallback = ''] of at.args.map(splitAssignment).reverse()) {
      if (used.has(name)) {
        traceWord(fallback, globals, at, budget).names.forEach((each) => used.add(each));
      }
    }
    return declaredNames(at).flatMap((name) => (used.has(name) ? [{ at, name, variables: globals }] : []));
  });
}

/** A description is a comment of the form `# NAME text`. */
function describe(source: readonly string[], at: Instruction, name: string): string {
  return (
    commentsAbove(source, at)
      .find((text) => text.startsWith(`${name} `))
      ?.slice(name.length + 1) ?? ''
  );
}

function firstOfEachName<T extends Pick<BuildTarget, 'name' | 'lines'>>(items: readonly T[]): readonly T[] {
  const sorted = items.toSorted((a, b) => a.lines[0] - b.lines[0]);
  return [...Map.groupBy(sorted, ({ name }) => name).values()].flatMap((group) => group.slice(0, 1));
}
