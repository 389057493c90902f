'use client';

import { ChevronRight } from 'lucide-react';
import { useSearchParams } from 'next/navigation';
import { useEffect, useRef, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { FormField } from '../../edit/service/service-form.ts';
import { optionsIn, type OptionGroup } from '../../edit/service/spec-options.ts';
import type { FormPart } from '../../navigation/pages.ts';
import type { FormParts } from './form-parts.tsx';
import { OptionFields } from './option-fields.tsx';

interface SectionProps {
  /** Value of the `part` URL parameter that opens this section. */
  readonly part?: FormPart;
  readonly title: string;
  readonly parts: FormParts;
  /** The fields in `children`. An error in one of them expands the section. */
  readonly fields?: readonly FormField[];
  /** The values of those fields, for the one-line summary. */
  readonly summary?: readonly string[];
  /** The options that follow `children`. */
  readonly group?: OptionGroup;
  readonly children?: ReactNode;
}

/** Collapsible section. It expands when the URL names it or a field becomes invalid, and only the user collapses it. */
export function Section({ part, title, parts, fields = [], summary = [], group, children }: SectionProps) {
  const t = useTranslations('deploy');
  const options = group === undefined ? [] : optionsIn(group).map(([key]) => key);
  const isInvalid = [...fields, ...options].some((key) => parts.errors[key] !== undefined);
  const count = options.filter((key) => parts.form[key] !== '').length;
  const values = [...summary, count === 0 ? '' : t('optionsSet', { count })].filter((value) => value !== '');
  const isLinked = useSearchParams().get('part') === part;
  const detailsRef = useRef<HTMLDetailsElement>(null);
  useEffect(() => {
    if (isLinked) {
      detailsRef.current?.querySelector<HTMLElement>('input, textarea, select, button')?.focus();
    }
  }, [isLinked]);
  const [isOpen, setOpen] = useState(isInvalid || isLinked);
  const [wasInvalid, setWasInvalid] = useState(isInvalid);
  if (wasInvalid !== isInvalid) {
    setWasInvalid(isInvalid);
    setOpen(isOpen || isInvalid);
  }
  return (
    <details
      ref={detailsRef}
      className="group border-b border-line/60 last:border-b-0"
      open={isOpen}
      onToggle={(event) => {
        setOpen(event.currentTarget.open);
      }}
    >
      <summary className="flex min-h-10 items-center gap-3 px-4 hover:bg-raised focus-visible:outline-offset-[-2px]">
        <ChevronRight
          size={14}
          aria-hidden="true"
          className="shrink-0 text-muted transition-transform group-open:rotate-90"
        />
        <span className="shrink-0 font-medium">{title}</span>
        <span className="mono min-w-0 flex-1 truncate text-right text-muted">
          {values.length === 0 ? t('byDefault') : values.join(' · ')}
        </span>
      </summary>
      <div className="space-y-4 px-4 pt-1 pb-4">
        {children}
        {/* Every keystroke renders the form, so a collapsed section skips its options. */}
        {group !== undefined && isOpen ? <OptionFields group={group} {...parts} /> : null}
      </div>
    </details>
  );
}
