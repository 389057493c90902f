import type { Mount } from './container-spec.ts';

/** The values of Docker's `bind-recursive` and of `bind.recursive` in Compose files. */
export const BIND_RECURSIVE = ['enabled', 'disabled', 'writable', 'readonly'] as const;
type BindRecursive = (typeof BIND_RECURSIVE)[number];

/** Converts a `bind-recursive` value to the bind options for submounts. */
export function bindRecursion(
  value: BindRecursive,
): Pick<NonNullable<Mount['bind']>, 'nonRecursive' | 'submounts'> {
  switch (value) {
    case 'enabled':
      return {};
    case 'disabled':
      return { nonRecursive: true };
    case 'writable':
    case 'readonly':
      return { submounts: value };
  }
}
