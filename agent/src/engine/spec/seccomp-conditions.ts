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

interface Facts {
  readonly capabilities: readonly string[];
  readonly architecture: string;
  readonly kernelRelease: string;
}

function evaluate({ caps, arches, minKernel }: Conditions, facts: Facts): boolean[] {
  const version = (text: string): number => {
    const [major = 0, minor = 0] = text.split('.').map((part) => Number.parseInt(part, 10));
    return major * 1000 + minor;
  };
  return [
    ...(caps ?? []).map((name) => facts.capabilities.includes(name)),
    ...(arches?.length ? [arches.includes(facts.architecture)] : []),
    ...(minKernel ? [version(facts.kernelRelease) >= version(minKernel)] : []),
  ];
}

/** Returns the rules that meet all their `includes` conditions and none of their `excludes`. */
export function applicableRules(rules: readonly ProfileRule[], facts: Facts): SeccompRule[] {
  return rules.flatMap(({ name, names, args, includes, excludes, ...rule }) =>
    evaluate(includes ?? {}, facts).includes(false) || evaluate(excludes ?? {}, facts).includes(true)
      ? []
      : [{ ...rule, names: name ? [name] : (names ?? []), ...(args && { args }) }],
  );
}
