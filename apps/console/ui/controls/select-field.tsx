'use client';

import type { ReactNode } from 'react';

import { Field, Select } from './field.tsx';

interface SelectFieldProps<T extends string | number> {
  readonly label: string;
  readonly hint?: ReactNode;
  readonly error?: string | undefined;
  readonly value: T;
  readonly values: readonly T[];
  readonly name: (value: T) => string;
  readonly onChange: (value: T) => void;
  readonly className?: string;
}

/** Shows a labelled select whose `onChange` receives a typed value. */
export function SelectField<T extends string | number>(props: SelectFieldProps<T>) {
  const { label, hint, error, value, values, name, onChange, className } = props;
  return (
    <Field label={label} hint={hint} error={error}>
      {(control) => (
        <Select
          {...control}
          value={value}
          className={className}
          onChange={(event) => {
            const chosen = values.find((each) => String(each) === event.target.value);
            if (chosen !== undefined) {
              onChange(chosen);
            }
          }}
        >
          {values.map((each) => (
            <option key={each} value={each}>
              {name(each)}
            </option>
          ))}
        </Select>
      )}
    </Field>
  );
}
