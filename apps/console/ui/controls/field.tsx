'use client';

import clsx from 'clsx';
import { Minus, Plus } from 'lucide-react';
import {
  useEffect,
  useId,
  useState,
  type InputHTMLAttributes,
  type ReactNode,
  type Ref,
  type SelectHTMLAttributes,
} from 'react';
import { useTranslations } from 'use-intl';

import { ServerText, useFieldProblem } from './problem-scope.tsx';

export const CONTROL =
  'w-full rounded-sm border border-control/70 bg-bg px-2 text-sm transition-colors duration-[120ms] ' +
  'hover:border-control focus-visible:border-accent focus-visible:outline-offset-0 aria-invalid:border-bad ' +
  'read-only:bg-surface';

export interface LabelProps {
  readonly label: ReactNode;
  readonly hint?: ReactNode;
  readonly error?: ReactNode;
  /** The corresponding request fields and CLI flags. A field that is sent as it was typed needs none. */
  readonly path?: string | undefined;
}

interface FieldProps extends LabelProps {
  /** The current value, by which the server's errors find the field. */
  readonly value?: unknown;
  readonly className?: string;
  /** Shown to the right of the label, such as a counter or a revert button. */
  readonly aside?: ReactNode;
  readonly isDirty?: boolean;
  readonly children: (control: {
    readonly id: string;
    readonly 'aria-describedby': string | undefined;
    readonly 'aria-invalid': true | undefined;
  }) => ReactNode;
}

/** Returns the ARIA attributes of a control, and its hint and error. The error can be the server's. */
function useControl({ label, hint, error, path = '', value = '-' }: Omit<FieldProps, 'children'>) {
  const id = useId();
  const field = { id, path, label: typeof label === 'string' ? label : '', value: String(value) };
  const problem = useFieldProblem(field, error === undefined);
  useEffect(() => {
    const element = problem === undefined ? null : document.getElementById(id);
    element?.closest('details')?.setAttribute('open', '');
    element?.parentElement?.scrollIntoView({ block: 'nearest' });
    // The error of a dry run can arrive while the user types.
    if (document.activeElement?.matches('input, textarea, select') !== true) {
      element?.focus();
    }
  }, [id, problem]);
  const isInvalid = (error ?? problem) !== undefined;
  const ids = [hint === undefined ? '' : `${id}-hint`, isInvalid ? `${id}-error` : ''].join(' ').trim();
  const notes = (
    <>
      {hint === undefined ? null : (
        <p id={`${id}-hint`} className="mt-1 text-xs text-muted">
          {hint}
        </p>
      )}
      {isInvalid ? (
        <p id={`${id}-error`} role={problem && 'alert'} className="mt-1 text-xs font-medium text-bad">
          {problem === undefined ? error : <ServerText text={problem} />}
        </p>
      ) : null}
    </>
  );
  return [
    { id, 'aria-describedby': ids || undefined, 'aria-invalid': isInvalid || undefined },
    notes,
  ] as const;
}

/** Shows a control with a visible label, a hint and an error, linked by ARIA attributes. */
export function Field({ className, aside, isDirty = false, children, ...field }: FieldProps) {
  const [control, notes] = useControl(field);
  return (
    <div className={clsx('relative', className)}>
      {isDirty ? (
        <span aria-hidden="true" className="absolute inset-y-0 -left-3 w-0.5 rounded-full bg-accent" />
      ) : null}
      <div className="mb-1 flex items-baseline justify-between gap-2">
        <label htmlFor={control.id} className="font-medium">
          {field.label}
        </label>
        {aside}
      </div>
      {children(control)}
      {notes}
    </div>
  );
}

interface ExampleProps {
  /** A sample value. The placeholder shows it, marked as an example. */
  readonly example?: string | undefined;
}

function useExample(example: string | undefined): { readonly placeholder?: string } {
  const t = useTranslations('common');
  return example === undefined ? {} : { placeholder: t('example', { value: example }) };
}

interface TextInputProps extends InputHTMLAttributes<HTMLInputElement>, ExampleProps {
  readonly mono?: boolean;
  readonly ref?: Ref<HTMLInputElement>;
}

export function TextInput({ mono = false, className, example, ...rest }: TextInputProps) {
  const hint = useExample(example);
  return (
    <input
      autoComplete="off"
      spellCheck={false}
      {...hint}
      {...rest}
      data-control=""
      className={clsx(CONTROL, 'h-8', mono && 'font-mono text-code', className)}
    />
  );
}

interface TextFieldProps
  extends Omit<FieldProps, 'children' | 'className' | 'value'>, Omit<TextInputProps, 'onChange'> {
  readonly onChange: (text: string) => void;
}

/** A labelled text input. Other props, including `className`, go to the input. */
export function TextField(props: TextFieldProps) {
  const { label, hint, error, path, aside, isDirty = false, onChange, ...input } = props;
  // The user cannot correct these, so a name that they share with an error does not make it theirs.
  const value = input.readOnly === true || 'data-confirmation' in input ? undefined : input.value;
  return (
    <Field {...{ label, hint, error, path, value, aside, isDirty }}>
      {(control) => <TextInput {...control} {...input} onChange={(event) => onChange(event.target.value)} />}
    </Field>
  );
}

interface TextAreaFieldProps extends Omit<FieldProps, 'children'>, ExampleProps {
  readonly rows?: number;
  readonly value: string;
  readonly onChange: (text: string) => void;
}

/** A labelled multi-line input in a monospace font. */
export function TextAreaField({ rows = 6, example, value, onChange, ...field }: TextAreaFieldProps) {
  const placeholder = useExample(example);
  return (
    <Field {...field} value={value}>
      {(control) => (
        <textarea
          {...control}
          {...placeholder}
          spellCheck={false}
          rows={rows}
          value={value}
          onChange={(event) => onChange(event.target.value)}
          className={clsx(CONTROL, 'block resize-y py-1.5 font-mono text-code')}
        />
      )}
    </Field>
  );
}

export function Select({ className, ...rest }: SelectHTMLAttributes<HTMLSelectElement>) {
  return <select {...rest} data-control="" className={clsx(CONTROL, 'select-arrow h-8 pr-6', className)} />;
}

interface CheckboxProps extends LabelProps {
  readonly checked: boolean;
  readonly onChange: (checked: boolean) => void;
}

export function Checkbox({ checked, onChange, ...field }: CheckboxProps) {
  const [control, notes] = useControl({ ...field, value: checked ? '+' : '-' });
  return (
    <div className="flex gap-2">
      <input
        {...control}
        type="checkbox"
        checked={checked}
        onChange={(event) => onChange(event.target.checked)}
        className="mt-0.5 size-4 shrink-0 accent-accent"
      />
      <div className="[&>p]:mt-0">
        <label htmlFor={control.id} className="font-medium">
          {field.label}
        </label>
        {notes}
      </div>
    </div>
  );
}

interface StepperFieldProps extends Omit<FieldProps, 'children'> {
  readonly value: number;
  readonly onChange: (value: number) => void;
  readonly min?: number;
  readonly max?: number;
  readonly lessLabel: string;
  readonly moreLabel: string;
}

/** Shows a labelled number input with decrement and increment buttons. The arrow keys do the same. */
export function StepperField(props: StepperFieldProps) {
  const { value, onChange, min = 0, max = 100_000, lessLabel, moreLabel, ...field } = props;
  const clamp = (next: number) =>
    Math.min(max, Math.max(min, Number.isFinite(next) ? Math.trunc(next) : min));
  // Keep the raw text while the user types, so that a cleared field stays empty.
  const [typed, setTyped] = useState<string>();
  const stepTo = (next: number) => {
    setTyped(undefined);
    onChange(clamp(next));
  };
  const step = 'flex w-8 items-center justify-center text-muted hover:bg-raised hover:text-text';
  return (
    <Field {...field} value={value}>
      {(control) => (
        <div className="inline-flex h-8 overflow-hidden rounded-sm border border-control/70 bg-bg focus-within:border-accent">
          <button
            type="button"
            aria-label={lessLabel}
            data-control=""
            className={clsx(step, 'border-r border-line')}
            onClick={() => stepTo(value - 1)}
          >
            <Minus size={14} />
          </button>
          <input
            {...control}
            inputMode="numeric"
            value={typed ?? String(value)}
            onChange={(event) => {
              const digits = event.target.value.replace(/\D/g, '');
              setTyped(digits);
              if (digits !== '') {
                onChange(clamp(Number(digits)));
              }
            }}
            onKeyDown={(event) => {
              if (event.key === 'ArrowUp' || event.key === 'ArrowDown') {
                event.preventDefault();
                stepTo(value + (event.key === 'ArrowUp' ? 1 : -1));
              }
            }}
            onBlur={() => {
              setTyped(undefined);
            }}
            className="w-14 bg-transparent text-center font-mono text-code figures focus-visible:outline-offset-[-2px]"
          />
          <button
            type="button"
            aria-label={moreLabel}
            data-control=""
            className={clsx(step, 'border-l border-line')}
            onClick={() => stepTo(value + 1)}
          >
            <Plus size={14} />
          </button>
        </div>
      )}
    </Field>
  );
}
