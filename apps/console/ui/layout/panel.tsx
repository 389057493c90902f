'use client';

import clsx from 'clsx';
import type { ReactNode } from 'react';

import { ServerText } from '../controls/problem-scope.tsx';
import { StateGlyph } from '../status/state-glyph.tsx';

interface PanelProps {
  readonly title?: ReactNode;
  readonly actions?: ReactNode;
  readonly children: ReactNode;
  readonly className?: string;
  readonly isFlush?: boolean;
  /** Adds vertical space between the children. */
  readonly isSpaced?: boolean;
}

export function Panel({
  title,
  actions,
  children,
  className,
  isFlush = false,
  isSpaced = false,
}: PanelProps) {
  return (
    <section className={clsx('min-w-0 rounded-md border border-line bg-surface', className)}>
      {title === undefined ? null : (
        <header className="flex min-h-10 items-center gap-2 border-b border-line py-1 pr-2 pl-4">
          <h2 className="min-w-0 flex-1 truncate font-semibold">{title}</h2>
          {actions}
        </header>
      )}
      {/* `--edge` aligns flush content, such as tables, with the title. */}
      <div className={clsx('[--edge:1rem]', !isFlush && 'px-4 py-3', isSpaced && 'space-y-3')}>
        {children}
      </div>
    </section>
  );
}

interface BannerProps {
  readonly tone: 'bad' | 'warn' | 'go' | 'wait' | 'off' | 'ok';
  /** The code of the finding that it shows. */
  readonly finding?: string | undefined;
  readonly children: ReactNode;
  readonly actions?: ReactNode;
  readonly role?: 'status' | 'alert';
}

const BANNER_TONES = {
  bad: 'tone-bad',
  warn: 'tone-warn',
  go: 'tone-go',
  wait: 'tone-off',
  off: 'tone-off',
  ok: 'tone-ok',
} as const;
const BANNER_GLYPHS = {
  bad: 'failed',
  warn: 'attention',
  go: 'starting',
  wait: 'unknown',
  off: 'stopped',
  ok: 'complete',
} as const;

export function Banner({ tone, children, actions, role, finding }: BannerProps) {
  return (
    <div
      role={role}
      data-finding={finding}
      className={clsx(
        'tinted flex items-start gap-3 rounded-md border px-4 py-2.5 max-sm:flex-wrap',
        BANNER_TONES[tone],
      )}
    >
      <StateGlyph glyph={BANNER_GLYPHS[tone]} family={tone} className="mt-1" />
      <div className="min-w-0 flex-1 max-sm:basis-4/5">
        {typeof children === 'string' ? <ServerText text={children} /> : children}
      </div>
      {actions === undefined ? null : (
        <div className="flex shrink-0 flex-wrap gap-2 empty:hidden max-sm:ml-6 max-sm:shrink sm:-my-1 sm:comfortable:-my-1.5">
          {actions}
        </div>
      )}
    </div>
  );
}

/** Shows a description list of names and values. */
export function Facts({ children }: { readonly children: ReactNode }) {
  return <dl className="grid grid-cols-[minmax(96px,auto)_1fr] gap-x-6 gap-y-1.5">{children}</dl>;
}

export function Fact({ name, children }: { readonly name: ReactNode; readonly children: ReactNode }) {
  return (
    <>
      <dt>{name}</dt>
      <dd className="min-w-0 break-words">{children}</dd>
    </>
  );
}

/** A panel whose children are {@link Fact} entries. */
export function FactsPanel({ children, ...panel }: PanelProps) {
  return (
    <Panel {...panel}>
      <Facts>{children}</Facts>
    </Panel>
  );
}

/** Shows the warnings of a response. */
export function Warnings({ warnings }: { readonly warnings: readonly string[] | undefined }) {
  return [...new Set(warnings)].map((warning) => (
    <Banner key={warning} tone="warn">
      {warning}
    </Banner>
  ));
}
