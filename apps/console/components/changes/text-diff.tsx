'use client';

import clsx from 'clsx';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import { hideSecrets } from '@skep/kernel/hide-secrets';

import { diffParts, lineDiff, type DiffLine, type DiffPart } from '../../edit/changes/line-diff.ts';

const LINE_STYLES = {
  same: { sign: ' ', background: '', tone: 'text-muted' },
  added: { sign: '+', background: 'tinted tone-ok', tone: 'text-ok' },
  removed: { sign: '−', background: 'tinted tone-bad', tone: 'text-bad' },
} as const;

interface TextDiffProps {
  readonly label: string;
  readonly before: string;
  readonly after: string;
}

/** Compares the real texts, so that a changed secret appears as a changed line. */
function diffWithoutSecrets(before: string, after: string): DiffLine[] {
  const [old, updated] = [before, after].map((text) => hideSecrets(text).split('\n'));
  return lineDiff(before, after).map((line) => ({
    ...line,
    text: (line.after === undefined ? old?.[(line.before ?? 0) - 1] : updated?.[line.after - 1]) ?? '',
  }));
}

/** Shows a unified diff. Unchanged lines beyond the context are collapsed and expand on click. */
export function TextDiff({ label, before, after }: TextDiffProps) {
  const parts = useMemo(() => diffParts(diffWithoutSecrets(before, after)), [before, after]);
  const digits = String(Math.max(...[before, after].map((text) => text.split('\n').length))).length;
  return (
    <div
      role="group"
      aria-label={label}
      className="mono overflow-hidden rounded-sm border border-line bg-bg py-1"
      style={{ '--digits': `${String(digits + 1)}ch` } as React.CSSProperties}
    >
      {parts.map((part) => (
        <Part key={`${String(part.lines[0]?.before)} ${String(part.lines[0]?.after)}`} part={part} />
      ))}
    </div>
  );
}

function Part({ part }: { readonly part: DiffPart }) {
  const t = useTranslations('plan');
  const [isShown, setShown] = useState(!part.isQuiet);
  return isShown ? (
    part.lines.map((line) => <Line key={`${String(line.before)} ${String(line.after)}`} line={line} />)
  ) : (
    <button
      type="button"
      className="my-0.5 block w-full bg-raised px-3 py-1 text-left font-sans text-xs text-muted hover:text-text focus-visible:outline-offset-[-2px]"
      onClick={() => {
        setShown(true);
      }}
    >
      {t('unchangedLines', { count: part.lines.length })}
    </button>
  );
}

function Line({ line: { op, text, before, after } }: { readonly line: DiffLine }) {
  const t = useTranslations('plan');
  const { sign, background, tone } = LINE_STYLES[op];
  const number = 'w-(--digits) shrink-0 text-right text-muted select-none max-sm:hidden';
  const content = <span className="min-w-0 flex-1 break-words whitespace-pre-wrap">{text}</span>;
  return (
    <div className={clsx('flex gap-2 px-2', background)}>
      <span aria-hidden="true" className={number}>
        {before}
      </span>
      <span aria-hidden="true" className={number}>
        {after}
      </span>
      <span aria-hidden="true" className={clsx('w-3 shrink-0 text-center font-bold select-none', tone)}>
        {sign}
      </span>
      {op === 'same' ? null : (
        <span className="sr-only">{t(op === 'added' ? 'lineAdded' : 'lineRemoved')}</span>
      )}
      {content}
    </div>
  );
}
