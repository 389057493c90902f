'use client';

import clsx from 'clsx';
import { useEffect, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { commandInProject } from '../../api/http.ts';
import { Button } from '../controls/button.tsx';
import { CopyButton, CopyField } from '../controls/copy.tsx';
import { ServerText } from '../controls/problem-scope.tsx';
import { toProblem, useProblemText } from '../status/problem.tsx';
import { StateGlyph } from '../status/state-glyph.tsx';

interface EmptyProps {
  readonly title: string;
  readonly children?: ReactNode;
  readonly action?: ReactNode;
  /** The CLI equivalent of the action. */
  readonly command?: string;
}

/** Shows an empty state with an explanation, an action and a command. */
export function Empty({ title, children, action, command }: EmptyProps) {
  const t = useTranslations('common');
  return (
    <div className="mx-auto flex w-full max-w-lg flex-col items-start gap-3 px-4 py-12">
      <span aria-hidden="true" className="flex h-3 w-28 gap-0.5">
        {[0, 1, 2, 3, 4, 5].map((index) => (
          <span key={index} className="flex-1 rounded-[1px] border border-dashed border-control" />
        ))}
      </span>
      <h2 className="text-md font-semibold">{title}</h2>
      {children === undefined ? null : <div className="text-muted">{children}</div>}
      {action}
      {command === undefined ? null : (
        <div className="w-full">
          <CopyField label={t('copyCommand')} text={commandInProject(command)} />
        </div>
      )}
    </div>
  );
}

interface NoMatchProps {
  readonly filter: string;
  readonly onClear: () => void;
}

export function NoMatch({ filter, onClear }: NoMatchProps) {
  const t = useTranslations('common');
  return (
    <div className="flex flex-wrap items-center gap-3 px-4 py-8 text-muted">
      <p>{t.rich('noMatch', { filter, code: (chunks) => <code className="text-text">{chunks}</code> })}</p>
      <Button onClick={onClear}>{t('clearFilter')}</Button>
    </div>
  );
}

interface ErrorStateProps {
  readonly error: unknown;
  readonly title: string;
  readonly onRetry: () => void;
}

/** Shows an error in place, with its request ID and a retry button. */
export function ErrorState({ error, title, onRetry }: ErrorStateProps) {
  const problem = toProblem(error);
  const t = useTranslations('common');
  const text = useProblemText();
  return (
    <div role="alert" className="tinted tone-bad m-4 flex gap-3 rounded-md border p-4">
      <StateGlyph glyph="failed" family="bad" className="mt-1" />
      <div className="min-w-0 flex-1 space-y-2">
        <h2 className="font-semibold">{title}</h2>
        <p>
          <ServerText text={text(problem)} />
        </p>
        <div className="flex flex-wrap items-center gap-2">
          <Button onClick={onRetry}>{t('retry')}</Button>
          {problem.requestId === undefined ? null : (
            <span className="inline-flex items-center gap-1 text-xs text-muted">
              {t('requestId')} <code>{problem.requestId}</code>
              <CopyButton text={problem.requestId} label={t('copyRequestId')} />
            </span>
          )}
        </div>
      </div>
    </div>
  );
}

const SLOW_MS = 3_000;
const WIDTHS = ['w-40', 'w-56', 'w-32', 'w-48', 'w-36', 'w-52', 'w-44', 'w-28'];

/** Shows skeleton rows while loading. After three seconds it names the host that it is waiting for. */
export function Loading({ rows = 8 }: { readonly rows?: number | undefined }) {
  const t = useTranslations('common');
  const [isSlow, setSlow] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => {
      setSlow(true);
    }, SLOW_MS);
    return () => {
      clearTimeout(timer);
    };
  }, []);
  return (
    <div className="px-4 py-2">
      <p role="status" className={clsx('text-muted', isSlow ? 'py-2' : 'sr-only')}>
        {isSlow ? t('stillWaiting', { host: window.location.host }) : t('loading')}
      </p>
      <div aria-hidden="true">
        {Array.from({ length: rows }, (_, index) => (
          <div key={index} className="flex h-8 items-center gap-6">
            <span className="skeleton h-3 w-16" />
            <span className={clsx('skeleton h-3', WIDTHS[index % WIDTHS.length])} />
            <span className="skeleton h-3 w-24 max-sm:hidden" />
          </div>
        ))}
      </div>
    </div>
  );
}

interface PendingProps {
  readonly query: { readonly error: unknown; readonly reload: () => void };
  readonly errorTitle: string;
  /** The number of skeleton rows. */
  readonly rows?: number | undefined;
}

/** Shows a skeleton while data loads, or the error with a retry button. */
export function Pending({ query: { error, reload }, errorTitle, rows }: PendingProps) {
  return error === undefined ? (
    <Loading rows={rows} />
  ) : (
    <ErrorState title={errorTitle} error={error} onRetry={reload} />
  );
}

interface QueryFrameProps extends PendingProps {
  readonly query: PendingProps['query'] & { readonly data: unknown };
  readonly isEmpty: boolean;
  readonly empty: ReactNode;
  readonly children: ReactNode;
}

/** Shows a query's pending state, empty state or content. Loaded data stays visible if a reload fails. */
export function QueryFrame({ isEmpty, empty, children, ...pending }: QueryFrameProps) {
  if (pending.query.data === undefined) {
    return <Pending {...pending} />;
  }
  return isEmpty ? empty : children;
}
