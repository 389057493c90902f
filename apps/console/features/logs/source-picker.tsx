'use client';

import clsx from 'clsx';
import { X } from 'lucide-react';
import { useId, useRef, useState, type KeyboardEvent, type RefObject } from 'react';
import { useTranslations } from 'use-intl';

import { ScrollStrip } from '../../ui/layout/scroll-strip.tsx';
import { fuzzyBest } from '../../ui/lists/fuzzy.ts';
import { ALL, KINDS, NAMES_MAX, type Sources, type SourceKind } from './sources.ts';

const SHOWN_MAX = 10;

interface Option {
  readonly kind: SourceKind;
  readonly name: string;
}

interface SourcePickerProps {
  readonly selected: Sources;
  readonly available: Sources;
  readonly onChange: (kind: SourceKind, names: readonly string[]) => void;
}

/** Shows the selected services, stacks and nodes, and a combobox that adds more. */
export function SourcePicker({ selected, available, onChange }: SourcePickerProps) {
  const t = useTranslations('logs');
  const field = useRef<HTMLInputElement>(null);
  const picked = KINDS.flatMap((kind) => selected[kind].map((name): Option => ({ kind, name })));
  return (
    <div className="relative flex min-w-0 items-center gap-1.5 max-sm:flex-1 sm:flex-wrap">
      {picked.length === 0 ? null : (
        <ScrollStrip className="sm:contents">
          <ul aria-label={t('sources')} className="flex gap-1.5 sm:contents">
            {picked.map(({ kind, name }) => {
              const isGone = name !== ALL && !available[kind].includes(name);
              const shown = name === ALL ? t('allServices') : name;
              return (
                <li
                  key={`${kind} ${name}`}
                  title={isGone ? t('gone', { name }) : undefined}
                  className="relative inline-flex h-8 shrink-0 items-center gap-1 rounded-sm border border-line bg-raised pl-2"
                >
                  {name === ALL ? null : <span className="text-xs text-muted">{t(`kinds.${kind}`)}</span>}
                  <span className={clsx('max-w-48 truncate font-medium', isGone && 'line-through')}>
                    {shown}
                  </span>
                  {isGone ? <span className="sr-only">{t('gone', { name })}</span> : null}
                  <button
                    type="button"
                    aria-label={t('removeSource', { name: shown })}
                    onClick={({ detail }) => {
                      onChange(
                        kind,
                        selected[kind].filter((each) => each !== name),
                      );
                      // Keyboard activation: move the focus before the button unmounts.
                      if (detail === 0) {
                        field.current?.focus();
                      }
                    }}
                    className="grid size-6 place-items-center rounded-sm text-muted hover:text-text focus-visible:outline-offset-[-2px]"
                  >
                    <X size={12} aria-hidden="true" />
                  </button>
                </li>
              );
            })}
          </ul>
        </ScrollStrip>
      )}
      <SourceCombobox
        field={field}
        options={KINDS.flatMap((kind) =>
          available[kind]
            .filter((name) => !selected[kind].includes(name))
            .map((name): Option => ({ kind, name })),
        )}
        onAdd={({ kind, name }) => {
          const names = selected[kind].filter((each) => each !== ALL);
          onChange(kind, [...names, name].slice(-NAMES_MAX));
        }}
      />
    </div>
  );
}

interface SourceComboboxProps {
  readonly field: RefObject<HTMLInputElement | null>;
  readonly options: readonly Option[];
  readonly onAdd: (option: Option) => void;
}

function SourceCombobox({ field, options, onAdd }: SourceComboboxProps) {
  const t = useTranslations('logs');
  const id = useId();
  const [text, setText] = useState('');
  const [isOpen, setOpen] = useState(false);
  const [active, setActive] = useState(0);
  const matches = isOpen ? fuzzyBest(text, options, { textOf: ({ name }) => name, limit: SHOWN_MAX }) : [];
  const at = Math.min(active, Math.max(0, matches.length - 1));
  const add = (option: Option | undefined) => {
    if (option !== undefined) {
      onAdd(option);
      setText('');
      setActive(0);
    }
  };
  const onKey = (event: KeyboardEvent) => {
    const step = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (step !== 0) {
      event.preventDefault();
      setOpen(true);
      setActive((at + step + matches.length) % Math.max(1, matches.length));
    } else if (event.key === 'Enter') {
      event.preventDefault();
      add(matches[at]);
    } else if (event.key === 'Escape') {
      setOpen(false);
    }
  };
  return (
    <div className="max-w-full max-sm:min-w-24 max-sm:flex-1 sm:relative sm:w-64">
      <input
        ref={field}
        role="combobox"
        aria-expanded={isOpen}
        aria-controls={`${id}-list`}
        aria-activedescendant={matches[at] === undefined ? undefined : `${id}-${String(at)}`}
        aria-label={t('add')}
        placeholder={t('addHint')}
        autoComplete="off"
        spellCheck={false}
        data-control=""
        value={text}
        onChange={(event) => {
          setText(event.target.value);
          setOpen(true);
          setActive(0);
        }}
        onFocus={() => {
          setOpen(true);
        }}
        onBlur={() => {
          setOpen(false);
        }}
        onKeyDown={onKey}
        className="h-8 w-full rounded-sm border border-control/70 bg-bg px-2 text-sm text-ellipsis hover:border-control focus-visible:border-accent focus-visible:outline-offset-0"
      />
      <ul
        id={`${id}-list`}
        role="listbox"
        aria-label={t('add')}
        hidden={!isOpen || matches.length === 0}
        className="absolute inset-x-0 top-full z-20 mt-1 rounded-md border border-line bg-surface p-1 shadow-float"
      >
        {matches.map((option, index) => (
          <li
            key={`${option.kind} ${option.name}`}
            id={`${id}-${String(index)}`}
            role="option"
            aria-selected={index === at}
            onPointerDown={(event) => {
              // Keep the focus in the input, so that the user can add another source.
              event.preventDefault();
              add(option);
            }}
            onPointerMove={() => {
              setActive(index);
            }}
            className={clsx('flex h-8 items-center gap-2 rounded-sm px-2', index === at && 'bg-raised')}
          >
            <span className="min-w-0 flex-1 truncate">{option.name}</span>
            <span className="text-xs text-muted">{t(`kinds.${option.kind}`)}</span>
          </li>
        ))}
      </ul>
      {isOpen && text !== '' && matches.length === 0 ? (
        <p
          role="status"
          className="absolute inset-x-0 top-full z-20 mt-1 rounded-md border border-line bg-surface px-3 py-2 text-muted shadow-float"
        >
          {t('noResults')}
        </p>
      ) : null}
    </div>
  );
}
