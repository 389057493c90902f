import { formatPlatform, type Platform } from '@skep/oci';

import { invalid } from './errors.ts';
import { expandWord, type Variables } from './expand-word.ts';
import { splitAssignment } from './flags.ts';
import type { Instruction } from './instruction.ts';
import type { Dockerfile } from './parse-dockerfile.ts';
import type { PlanBudget } from './plan-budget.ts';

export const PROXY = /^(?:http|https|ftp|no|all)_proxy$/i;

/** A platform as Docker writes it, without the variant that every CPU of the architecture has. */
export function shortPlatform(platform: Platform): Platform {
  const { os, architecture, variant = '' } = platform;
  return ['arm64/v8', 'amd64/v1'].includes(`${architecture}/${variant}`) ? { os, architecture } : platform;
}

/** `BUILDPLATFORM`, `TARGETARCH` and the related arguments. */
export function platformArguments(prefix: 'BUILD' | 'TARGET', full: Platform): [string, string][] {
  const platform = shortPlatform(full);
  return [
    [`${prefix}PLATFORM`, formatPlatform(platform)],
    [`${prefix}OS`, platform.os],
    [`${prefix}OSVERSION`, ''],
    [`${prefix}ARCH`, platform.architecture],
    [`${prefix}VARIANT`, platform.variant ?? ''],
  ];
}

/** Applies an ARG instruction. A value comes from the build, else from the default, else from the global scope. */
export function declareArguments(
  { args, escape }: Instruction,
  scope: {
    readonly variables: Variables;
    readonly buildArgs: Variables;
    readonly globals: Variables;
    readonly budget: PlanBudget;
  },
): { readonly variables: Variables; readonly names: readonly string[]; readonly createdBy: string } {
  const { budget } = scope;
  budget.steps.spend(scope.variables.size);
  const variables = new Map(scope.variables);
  const names: string[] = [];
  const shown = args.map(splitAssignment).map(([written, fallback]) => {
    const name = expandWord(written, variables, escape, budget);
    const preset = fallback === undefined ? undefined : expandWord(fallback, variables, escape, budget);
    const value = scope.buildArgs.get(name) ?? preset ?? scope.globals.get(name);
    // The plan records both values for each declaration.
    budget.text.spend((scope.buildArgs.get(name)?.length ?? 0) + (scope.globals.get(name)?.length ?? 0));
    if (value !== undefined) {
      variables.set(name, value);
    }
    names.push(name);
    return preset === undefined ? name : `${name}=${preset}`;
  });
  return { variables, names, createdBy: `ARG ${shown.join(' ')}` };
}

/** RUN gets the proxy arguments without an ARG instruction. They are not part of cache keys or the history. */
export function proxyEnvironment(buildArgs: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(buildArgs)
    .filter(([name, value]) => PROXY.test(name) && value !== '')
    .flatMap(([name, value]) => [`${name.toUpperCase()}=${value}`, `${name.toLowerCase()}=${value}`]);
}

export function unusedArguments(
  { globalArgs, stages }: Dockerfile,
  buildArgs: Variables,
  used: Iterable<string>,
): readonly string[] {
  const declared = [...globalArgs, ...stages.flatMap(({ instructions }) => instructions)]
    .filter(({ keyword }) => keyword === 'ARG')
    .flatMap(({ args }) => args.map((word) => splitAssignment(word)[0]));
  const consumed = new Set([...declared, ...used, 'SOURCE_DATE_EPOCH']);
  return [...buildArgs.keys()]
    .filter((name) => !consumed.has(name) && !PROXY.test(name) && !name.startsWith('BUILDKIT_'))
    .sort();
}

export function parseEpochMs(text = ''): number | undefined {
  if (!/^\d{0,11}$/.test(text)) {
    throw invalid(`invalid SOURCE_DATE_EPOCH: ${text}: use the number of seconds since 1970`);
  }
  return text === '' ? undefined : Number(text) * 1000;
}
