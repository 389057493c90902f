'use client';

import clsx from 'clsx';

interface ViewSwitchProps<T extends string> {
  readonly label: string;
  readonly value: T;
  readonly options: readonly { readonly value: T; readonly label: string }[];
  readonly onChange: (value: T) => void;
}

/** Shows a segmented control that switches between a few views. */
export function ViewSwitch<T extends string>({ label, value, options, onChange }: ViewSwitchProps<T>) {
  return (
    <div
      role="group"
      aria-label={label}
      className="inline-flex gap-px overflow-hidden rounded-sm border border-line bg-line"
    >
      {options.map((option) => (
        <button
          key={option.value}
          type="button"
          data-control=""
          aria-pressed={option.value === value}
          onClick={() => {
            onChange(option.value);
          }}
          className={clsx(
            'inline-flex h-7 items-center border-b-2 px-2.5 pt-0.5 text-sm font-medium whitespace-nowrap transition-colors duration-[120ms] focus-visible:outline-offset-[-2px] comfortable:h-8',
            option.value === value
              ? 'border-accent bg-raised text-text'
              : 'border-transparent bg-surface text-muted hover:text-text',
          )}
        >
          {option.label}
        </button>
      ))}
    </div>
  );
}
