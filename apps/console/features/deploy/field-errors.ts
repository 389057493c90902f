import { useTranslations } from 'use-intl';

import type { Plan } from '@skep/contract';

import type { QueryResult } from '../../api/use-request.ts';
import { fieldOfPath, routeLabelOfPath } from '../../edit/service/field-paths.ts';
import type { FormError, FormField, ServiceForm } from '../../edit/service/service-form.ts';
import { toProblem } from '../../ui/status/problem.tsx';

export interface FieldErrors extends Partial<Record<FormField, string>> {
  /** The label that the error of `routes` concerns, if it is known. */
  routeLabel?: string | undefined;
}

/** Maps client-side and server-side validation errors to form fields. */
export function useFieldErrors(
  form: ServiceForm,
  clientErrors: readonly FormError[],
  plan?: QueryResult<Plan>,
  submitError?: unknown,
): FieldErrors {
  const t = useTranslations('deploy');
  const serverErrors = [plan?.error, submitError].flatMap((error) => toProblem(error).errors ?? []);
  const fields: FieldErrors = {};
  const add = (field: FormField, message: string, label: string | undefined) => {
    if (field === 'routes' && fields.routes === undefined) {
      fields.routeLabel = label;
    }
    fields[field] ??= message;
  };
  for (const { field, code, detail, label } of clientErrors) {
    add(field, t(`errors.${code}`, { detail }), label);
  }
  for (const { path, message } of [...serverErrors, ...(plan?.data?.blockers ?? [])]) {
    const field = fieldOfPath(path, form.routes.length > 0);
    if (field !== undefined) {
      add(field, message, routeLabelOfPath(path));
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
