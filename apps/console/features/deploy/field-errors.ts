import { useTranslations } from 'use-intl';

import type { Plan } from '@skep/contract';

import type { QueryResult } from '../../api/use-request.ts';
import { fieldOfPath, type FormError, type FormField } from '../../edit/service/service-form.ts';
import { toProblem } from '../../ui/status/problem.tsx';

export type FieldErrors = Partial<Record<FormField, string>>;

/** Maps client-side and server-side validation errors to form fields. */
export function useFieldErrors(
  clientErrors: readonly FormError[],
  plan: QueryResult<Plan>,
  submitError: unknown,
): FieldErrors {
  const t = useTranslations('deploy');
  const serverErrors = [plan.error, submitError].flatMap((error) => toProblem(error).errors ?? []);
  const fields: FieldErrors = {};
  for (const error of clientErrors) {
    fields[error.field] ??= t(`errors.${error.code}`, { detail: error.detail });
  }
  for (const problem of [...serverErrors, ...(plan.data?.blockers ?? [])]) {
    const field = fieldOfPath(problem.path, problem.message);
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
