import type { BuildOutline, BuildTarget } from '../../api/build-report.ts';
import { declareArguments } from '../build-arguments.ts';
import type { BuildPlan } from '../build-plan.ts';
import type { Variables } from '../expand-word.ts';
import { splitAssignment } from '../flags.ts';
import type { Instruction } from '../instruction.ts';
import type { Dockerfile } from '../parse-dockerfile.ts';
import { findTarget } from '../planner.ts';
import { commentsAbove, declaredNames, fromWords, traceWord, type Analysis } from './analysis.ts';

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
  const args = firstOfEachName(usedArguments(source, analysis, plan));
  return {
    name,
    description: describe(source, from, name),
    args,
    secrets: mounts('secret'),
    ssh: mounts('ssh'),
  };
}

function usedArguments(source: readonly string[], analysis: Analysis, plan: BuildPlan): BuildOutline['args'] {
  const { globals, globalArgs, states, options } = analysis;
  const found: BuildOutline['args'][number][] = [];
  const add = (at: Instruction, name: string, values: Variables): void => {
    found.push({
      name,
      description: describe(source, at, name),
      value: values.get(name) ?? '',
      lines: at.lines,
    });
  };
  const globalNames = new Set([...globals.keys(), ...globalArgs.flatMap(declaredNames)]);
  const usedGlobals = new Set(
    analysis.stages
      .filter(({ index }) => plan.stages.has(index))
      .flatMap(({ from }) => traceWord(fromWords(from).join(' '), globals, from.escape).names),
  );
  for (const [at, state] of [...states].filter(([{ keyword }]) => keyword === 'ARG')) {
    const { variables } = declareArguments(at, { ...options, ...state, globals });
    for (const [name, fallback] of at.args.map(splitAssignment)) {
      if (fallback === undefined && globalNames.has(name)) {
        usedGlobals.add(name);
      } else {
        add(at, name, variables);
      }
    }
  }
  // In reverse order, because a default value can use earlier arguments.
  for (const at of globalArgs.toReversed()) {
    for (const [name, fallback = ''] of at.args.map(splitAssignment).reverse()) {
      if (usedGlobals.has(name)) {
        traceWord(fallback, globals, at.escape).names.forEach((each) => usedGlobals.add(each));
      }
    }
    declaredNames(at)
      .filter((name) => usedGlobals.has(name))
      .forEach((name) => add(at, name, globals));
  }
  return found;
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
