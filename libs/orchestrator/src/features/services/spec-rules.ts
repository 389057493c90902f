import { isDeepEqual, isSwarmError, type SwarmError } from '@skep/kernel';
import { DATA_SOURCES_LABEL, FILE_DIGEST_LABEL, type ServiceSpec } from '@skep/model';

/** A validation that applies only to what a request changes, like validation ratcheting in Kubernetes. */
export interface SpecRule {
  /** Returns the fields that `assert` reads. */
  readonly input: (spec: ServiceSpec) => unknown;
  readonly assert: (spec: ServiceSpec) => void;
}

/**
 * Applies the rules. A violation passes if one of the `accepted` specs has it too, with the same input, so that a stored
 * spec can still be scaled, updated in other fields and rolled back to.
 */
export function assertRules(
  rules: readonly SpecRule[],
  spec: ServiceSpec,
  accepted: readonly ServiceSpec[],
): void {
  for (const rule of rules) {
    const error = violationOf(rule, spec);
    const hasIt = (other: ServiceSpec): boolean =>
      isDeepEqual(rule.input(other), rule.input(spec)) &&
      violationOf(rule, other)?.message === error?.message;
    if (error !== undefined && !accepted.some(hasIt)) {
      throw error;
    }
  }
}

function violationOf({ assert }: SpecRule, spec: ServiceSpec): SwarmError | undefined {
  try {
    assert(spec);
    return undefined;
  } catch (error) {
    if (isSwarmError(error, 'invalid_argument')) {
      return error;
    }
    throw error;
  }
}

/** The input of the rules for labels. */
export function skepLabelsOf({ labels, task }: ServiceSpec): unknown {
  return [labels, task.container.labels].map((all = {}) =>
    Object.fromEntries(
      Object.entries(all).filter(
        ([name]) => name.startsWith('skep.') && name !== FILE_DIGEST_LABEL && name !== DATA_SOURCES_LABEL,
      ),
    ),
  );
}
