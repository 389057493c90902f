'use client';

import type { ComponentProps } from 'react';

import { ProblemScope } from './problem-scope.tsx';

interface FormProps extends Omit<ComponentProps<'form'>, 'onSubmit'> {
  /** Enter in a field submits a form even if its button is blocked, so the form needs its own check. */
  readonly canSubmit?: boolean;
  /** The error of its request, which appears at the field that it concerns. */
  readonly error?: unknown;
  readonly onSubmit: () => void;
}

/** A form that calls `onSubmit` instead of loading a page. */
export function Form({ canSubmit = true, error, onSubmit, children, ...form }: FormProps) {
  return (
    <form
      {...form}
      onSubmit={(event) => {
        event.preventDefault();
        // React passes the event from a dialog to the form that opened it.
        event.stopPropagation();
        if (canSubmit) {
          onSubmit();
        }
      }}
    >
      <ProblemScope error={error}>{children}</ProblemScope>
    </form>
  );
}
