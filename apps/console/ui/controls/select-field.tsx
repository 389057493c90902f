'use client';

import { Field, Select, type LabelProps } from './field.tsx';

interface SelectFieldProps<T extends string | number> extends LabelProps {
  readonly value: T;
  readonly values: readonly T[];
  readonly name: (value: T) => string;
  readonly onChange: (value: T) => void;
  readonly className?: string;
}

/** Shows a labelled select whose `onChange` receives a typed value. */
export function SelectField<T extends string | number>(props: SelectFieldProps<T>) {
  const { value, values, name, onChange, className, ...field } = props;
  return (
    <Field {...field} value={value}>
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
