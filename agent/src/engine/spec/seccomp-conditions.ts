import type { SeccompRule } from '../runtime/seccomp-profile.ts';

interface Conditions {
  readonly caps?: readonly string[] | null;
  readonly arches?: readonly string[] | null;
  readonly minKernel?: string | null;
}

/** A rule in Docker's profile format. OCI runtimes ignore its conditions. */
interface ProfileRule extends Omit<SeccompRule, 'names' | 'args'> {
  readonly name?: string;
  readonly names?: readonly string[] | null;
  readonly args?: SeccompRule['args'] | null;
  readonly includes?: Conditions | null;
  readonly excludes?: Conditions | null;
}

interface Environment {
  readonly capabilities: readonly string[];
  readonly architecture: string;
  readonly kernelRelease: string;
}

function evaluate({ caps, arches, minKernel }: Conditions, environment: Environment): boolean[] {
  const version = (text: string): number => {
    const [major = 0, minor = 0] = text.split('.').map((part) => Number.parseInt(part, 10));
    return major * 1000 + minor;
  };
  return [
    ...(caps ?? []).map((name) => environment.capabilities.includes(name)),
    ...(arches?.length ? [arches.includes(environment.architecture)] : []),
    ...(minKernel ? [version(environment.kernelRelease) >= version(minKernel)] : []),
  ];
}

/** Returns the rules that meet all their `includes` conditions and none of their `excludes`. */
export function applicableRules(rules: readonly ProfileRule[], environment: Environment): SeccompRule[] {
  return rules.flatMap(({ name, names, args, includes, excludes, ...rule }) =>
    evaluate(includes ?? {}, environment).includes(false) ||
    evaluate(excludes ?? {}, environment).includes(true)
      ? []
      : [{ ...rule, names: name ? [name] : (names ?? []), ...(args && { args }) }],
  );
}
