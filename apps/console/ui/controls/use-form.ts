import { useState } from 'react';

interface Binding<V> {
  readonly path: string;
  readonly value: V;
  readonly onChange: (value: V) => void;
}

/** A form's values, with the props that bind a control to one of them. A key is also the path of its server errors. */
export interface FormState<F> {
  readonly form: F;
  readonly change: (part: Partial<F>) => void;
  readonly field: <K extends keyof F & string>(key: K) => Binding<F[K]>;
  readonly check: (key: keyof F & string) => Omit<Binding<boolean>, 'value'> & { checked: boolean };
}

export function bindForm<F>(form: F, change: (part: Partial<F>) => void): FormState<F> {
  const bind = (path: string) => ({
    path,
    onChange: (value: unknown) => change({ [path]: value } as Partial<F>),
  });
  return {
    form,
    change,
    field: (key) => ({ ...bind(key), value: form[key] }),
    check: (key) => ({ ...bind(key), checked: form[key] === true }),
  };
}

export function useForm<F>(initial: F | (() => F)): FormState<F> {
  const [form, setForm] = useState(initial);
  return bindForm(form, (part) => setForm((old) => ({ ...old, ...part })));
}
