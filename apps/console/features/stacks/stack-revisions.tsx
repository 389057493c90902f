'use client';

import { principalName } from '@skep/reasons';
import clsx from 'clsx';
import { ChevronRight, History } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { StackRevisionView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useHistoryCaughtUp } from '../../api/use-history-caught-up.ts';
import { useQuery } from '../../api/use-request.ts';
import { useConnection, useRows } from '../../live/live.tsx';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Button } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Empty, ErrorState, Loading } from '../../ui/layout/states.tsx';
import { toProblem } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { useBlocked, useForbidden } from '../session/blocked.ts';
import { DeployRevision } from './deploy-revision.tsx';
import { RevisionText } from './revision-text.tsx';

const PAGE_SIZE = 50;
/** The API's maximum page size. */
const SHOWN_MAX = 1_000;

interface StackRevisionsProps {
  readonly name: string;
  /** The deployed revision. Undefined for a stack without a Compose file. */
  readonly current: number | undefined;
}

/** Tab that lists a stack's revisions. Each can be viewed, compared with the deployed one or rolled back to. */
export function StackRevisions({ name, current }: StackRevisionsProps) {
  const t = useTranslations('revisions');
  const { deps } = useConnection();
  const stack = useRows('stacks').find((each) => each.name === name);
  const target = stack?.rollbackRevision ?? undefined;
  const [limit, setLimit] = useState(PAGE_SIZE);
  const [rollbackTarget, setRollbackTarget] = useState<number>();
  const [opened, setOpened] = useQueryState('revision');
  const isWritten = useHistoryCaughtUp(current);
  const query = useQuery(
    current === undefined ? undefined : [name, current, limit, deps.db, isWritten].join(' '),
    (signal) => call('listStackRevisions', { params: { stack: name }, query: { limit }, signal }),
  );
  if (current === undefined) {
    return <Empty title={t('none')}>{t('noneText')}</Empty>;
  }
  const dialog =
    rollbackTarget === undefined ? null : (
      <DeployRevision
        name={name}
        revision={rollbackTarget}
        current={current}
        isRollback
        onClose={() => {
          setRollbackTarget(undefined);
        }}
      />
    );
  if (query.data === undefined) {
    return query.error === undefined ? (
      <Loading />
    ) : (
      <>
        <HistoryUnavailable
          error={query.error}
          isOff={deps.db === 'off'}
          onRetry={query.reload}
          before={target}
          onRollback={setRollbackTarget}
        />
        {dialog}
      </>
    );
  }
  const { items, next } = query.data;
  return (
    <>
      <ol aria-label={t('title')} className="divide-y divide-line/60 border-b border-line bg-surface">
        {items.map((revision) => (
          <RevisionLine
            key={revision.revision}
            revision={revision}
            current={current}
            isLastGood={revision.revision === target && stack?.lastGoodRevision !== undefined}
            isLive={revision.revision === stack?.lastGoodRevision}
            hasFailed={stack?.failedRevisions?.includes(revision.revision) === true}
            isOpen={opened === String(revision.revision)}
            onOpen={(isOpen) => {
              setOpened(isOpen ? String(revision.revision) : '');
            }}
            onRollback={() => {
              setRollbackTarget(revision.revision);
            }}
          />
        ))}
      </ol>
      {items.length > 0 ? null : <p className="px-4 py-8 text-muted sm:px-6">{t('empty')}</p>}
      {next === undefined || limit >= SHOWN_MAX ? null : (
        <p className="px-4 py-3 sm:px-6">
          <Button
            busy={query.isLoading}
            onClick={() => {
              setLimit(Math.min(SHOWN_MAX, limit * 4));
            }}
          >
            {t('older')}
          </Button>
        </p>
      )}
      {dialog}
    </>
  );
}

interface HistoryUnavailableProps {
  readonly error: unknown;
  readonly isOff: boolean;
  readonly onRetry: () => void;
  /** The default target of a rollback. */
  readonly before: number | undefined;
  readonly onRollback: (revision: number) => void;
}

/** Shown without the history database. It still offers a rollback, because the managers store the latest revisions. */
function HistoryUnavailable({ error, isOff, onRetry, before, onRollback }: HistoryUnavailableProps) {
  const t = useTranslations('revisions');
  const blocked = useBlocked('stack.write');
  const problem = toProblem(error);
  const rollbackButton =
    before === undefined ? null : (
      <Button
        icon={<History size={14} strokeWidth={1.75} />}
        blocked={blocked}
        onClick={() => {
          onRollback(before);
        }}
      >
        {t('rollbackTo', { revision: before })}
      </Button>
    );
  if (isOff) {
    return (
      <Empty title={t('off')} action={rollbackButton}>
        {t('offText')}
      </Empty>
    );
  }
  return problem.code === 'unavailable' ? (
    <div className="px-4 py-4 sm:px-6">
      <Banner
        tone="warn"
        role="status"
        actions={
          <>
            {rollbackButton}
            <Button onClick={onRetry}>{t('retry')}</Button>
          </>
        }
      >
        <p className="font-semibold">{t('databaseDown')}</p>
        <p className="text-muted">{t('databaseDownText')}</p>
      </Banner>
    </div>
  ) : (
    <ErrorState title={t('failed')} error={error} onRetry={onRetry} />
  );
}

interface RevisionLineProps {
  readonly revision: StackRevisionView;
  readonly current: number;
  readonly isLastGood: boolean;
  readonly isLive: boolean;
  readonly hasFailed: boolean;
  readonly isOpen: boolean;
  readonly onOpen: (isOpen: boolean) => void;
  readonly onRollback: () => void;
}

function RevisionLine({
  revision: view,
  current,
  isLastGood,
  isLive,
  hasFailed,
  isOpen,
  onOpen,
  onRollback,
}: RevisionLineProps) {
  const t = useTranslations('revisions');
  const { name, revision, message, deployedBy, deployedAtMs } = view;
  const blocked = useBlocked('stack.write');
  const forbidden = useForbidden('stack.write');
  const isCurrent = revision === current;
  return (
    <li className="px-4 py-2.5 sm:px-6">
      <div className="grid grid-cols-[3rem_minmax(0,1fr)_auto] items-start gap-x-4 gap-y-1">
        <span className="mono pt-1 font-semibold">#{revision}</span>
        <div className="min-w-0 pt-1">
          <p>
            {t('by', { name: principalName(deployedBy) })} · <RelTime atMs={deployedAtMs} />
            {isLastGood ? <span className="text-ok"> · {t('lastGood')}</span> : null}
            {hasFailed ? <span className="text-bad"> · {t('releaseFailed')}</span> : null}
          </p>
          {message === undefined ? null : <p className="break-words text-muted">{message}</p>}
        </div>
        <span className="flex flex-wrap items-center justify-end gap-2 max-sm:col-span-full max-sm:justify-start max-sm:pl-16">
          <Button
            tone="ghost"
            aria-expanded={isOpen}
            aria-label={t(isCurrent ? 'textOf' : 'changesOf', { revision })}
            blocked={forbidden}
            icon={
              <ChevronRight
                size={14}
                strokeWidth={1.75}
                className={isOpen ? 'rotate-90 transition-transform' : 'transition-transform'}
              />
            }
            onClick={() => {
              onOpen(!isOpen);
            }}
          >
            {t(isCurrent ? 'text' : 'changes')}
          </Button>
          {isCurrent ? (
            <span className={clsx('inline-flex items-center gap-1.5 px-1', isLive && 'text-ok')}>
              {isLive ? <StateGlyph glyph="running" family="ok" /> : null}
              {t('current')}
            </span>
          ) : (
            <Button
              aria-label={t('rollbackTo', { revision })}
              icon={<History size={14} strokeWidth={1.75} />}
              blocked={blocked}
              onClick={onRollback}
            >
              {t('rollback')}
            </Button>
          )}
        </span>
      </div>
      {isOpen && forbidden === undefined ? (
        <RevisionText name={name} revision={revision} current={current} />
      ) : null}
    </li>
  );
}
