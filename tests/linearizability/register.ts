import type { Model } from './checker.ts';

export type RegisterInput =
  | { readonly op: 'read' }
  | { readonly op: 'write'; readonly value: string }
  /** Compare-and-set: writes only if the version matches. */
  | { readonly op: 'cas'; readonly version: number; readonly value: string };

export type RegisterOutput =
  | { readonly kind: 'value'; readonly value: string; readonly version: number }
  | { readonly kind: 'written'; readonly version: number }
  | { readonly kind: 'conflict' }
  /** No response, or one that leaves the outcome in doubt. */
  | { readonly kind: 'unknown' };

/** `version` is undefined after an in-doubt write, until a read returns it. */
export interface RegisterState {
  readonly value: string;
  readonly version: number | undefined;
}

/** Returns the model of a register whose version increases with each write, like that of every API object. */
export function registerModel(initial: RegisterState): Model<RegisterState, RegisterInput, RegisterOutput> {
  return {
    initial,
    keyOf: ({ value, version }) => `${value}@${String(version)}`,
    step: (state, input, output) => {
      const mayHaveVersion = (version: number): boolean =>
        state.version === undefined || state.version === version;
      switch (output.kind) {
        case 'value':
          return input.op === 'read' && state.value === output.value && mayHaveVersion(output.version)
            ? { value: state.value, version: output.version }
            : undefined;
        case 'written': {
          if (input.op === 'read' || (input.op === 'cas' && !mayHaveVersion(input.version))) {
            return undefined;
          }
          const grows = state.version === undefined || output.version > state.version;
          return grows ? { value: input.value, version: output.version } : undefined;
        }
        case 'conflict':
          return input.op === 'cas' && state.version !== input.version ? state : undefined;
        case 'unknown':
          if (input.op === 'read') {
            return state;
          }
          // A compare-and-set with a stale version has no effect.
          return input.op === 'cas' && !mayHaveVersion(input.version)
            ? state
            : { value: input.value, version: undefined };
      }
    },
  };
}
