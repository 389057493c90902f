import type { FieldProblem } from '@skep/contract';

import { fieldOfPath, type FormError, type FormField } from '../../edit/service/service-form.ts';

export type FieldErrors = Partial<Record<FormField, string>>;

/** Maps client-side and server-side validation errors to form fields. */
export function fieldErrorsOf(
  problems: readonly FieldProblem[],
  clientErrors: readonly FormError[],
  formatError: (error: FormError) => string,
): FieldErrors {
  const fields: FieldErrors = {};
  for (const error of clientErrors) {
    fields[error.field] ??= formatError(error);
  }
  for (const problem of problems) {
    const field = fieldOfPath(problem.path);
    if (field !== undefined) {
      fields[field] ??= problem.message;
    }
  }
  return fields;
}

/** Focuses the first invalid field after the next render, and expands its section. */
export function focusFirstError(form: HTMLElement | null): void {
  requestAnimationFrame(() => {
    const first = form?.querySelector<HTMLElement>('[aria-invalid=true]');
    first?.closest('details')?.setAttribute('open', '');
    first?.focus();
  });
}
