'use client';

import clsx from 'clsx';
import { ChevronRight } from 'lucide-react';
import { useRef } from 'react';
import { useTranslations } from 'use-intl';

import type { BuildView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useMutation } from '../../api/use-request.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { MissingBanner } from '../../components/cluster/missing-nodes.tsx';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { Button } from '../../ui/controls/button.tsx';
import { ServerText } from '../../ui/controls/problem-scope.tsx';
import { RelTime, useDuration } from '../../ui/format/quantity.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { useBlocked, useForbidden } from '../session/blocked.ts';
import { BuildLog } from './build-log.tsx';
import { buildState } from './build-output.ts';

const POLL_INTERVAL_MS = 10_000;
const RECENT_COUNT = 10;
export const SHORT_COMMIT = 10;
/** The selection with no open log. */
export const NO_BUILD = 'none';

interface StackBuildsProps {
  readonly stack: string;
  /** Shows only these builds, instead of the most recent ones. */
  readonly ids?: readonly string[];
  /** The list reloads when this value changes. */
  readonly version: string;
  /** The ID of the build whose log is open. Empty selects the newest build. */
  readonly selected: string;
  readonly onSelect: (id: string) => void;
}

/** Panel that lists the builds of a stack, newest first, with the log of one of them. */
export function StackBuilds({ stack, ids, version, selected, onSelect }: StackBuildsProps) {
  const t = useTranslations('builds');
  const forbidden = useForbidden('image.build');
  const limit = Math.max(RECENT_COUNT, ids?.length ?? 0);
  const query = usePolling(
    forbidden === undefined ? `${stack} ${version}` : undefined,
    (signal) => call('listBuilds', { query: { stack, limit }, signal }),
    POLL_INTERVAL_MS,
  );
  const page = useLastKnown(query.data, stack);
  if (page === undefined) {
    return (
      <Panel title={t('title')} isFlush={forbidden === undefined}>
        {forbidden === undefined ? (
          <Pending query={query} errorTitle={t('failed')} rows={2} />
        ) : (
          <p className="text-muted">{forbidden}</p>
        )}
      </Panel>
    );
  }
  const builds = page.items.filter(({ id }) => ids?.includes(id) ?? true);
  const newest = builds[0]?.id;
  const open = selected === NO_BUILD || builds.some(({ id }) => id === selected) ? selected : newest;
  return (
    <Panel title={t('title')} isFlush>
      <InlineProblem error={query.error} padding="px-4 py-3" />
      {page.missing.length === 0 ? null : (
        <div className="px-4 py-3">
          <MissingBanner missing={page.missing} />
        </div>
      )}
      {builds.length === 0 && page.missing.length === 0 ? (
        <p className="px-4 py-3 text-muted">{t(ids === undefined ? 'empty' : 'notStarted')}</p>
      ) : (
        <ul className="divide-y divide-line/60">
          {builds.map((build) => (
            <BuildLine
              key={build.id}
              build={build}
              isOpen={build.id === open}
              onToggle={() => onSelect(build.id === open ? NO_BUILD : build.id === newest ? '' : build.id)}
              onChanged={query.reload}
            />
          ))}
        </ul>
      )}
    </Panel>
  );
}

interface BuildLineProps {
  readonly build: BuildView;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
  readonly onChanged: () => void;
}

function BuildLine({ build, isOpen, onToggle, onChanged }: BuildLineProps) {
  const t = useTranslations('builds');
  const duration = useDuration();
  const blocked = useBlocked('image.build');
  const { id, tags, commit, state, startedAtMs, finishedAtMs, error } = build;
  const toggle = useRef<HTMLButtonElement>(null);
  const cancellation = useMutation(async () => {
    await call('cancelBuild', { params: { build: id } });
    // The focused button is about to disappear.
    toggle.current?.focus();
    onChanged();
  });
  return (
    <li className="space-y-2 px-4 py-1.5">
      <div className="flex flex-wrap items-center gap-x-4 gap-y-1">
        <button
          ref={toggle}
          type="button"
          aria-expanded={isOpen}
          onClick={onToggle}
          className="flex min-h-7 min-w-0 flex-1 basis-64 items-center gap-x-2 rounded-sm text-left hover:text-accent max-sm:flex-wrap"
        >
          <ChevronRight size={14} className={clsx('shrink-0 text-muted', isOpen && 'rotate-90')} />
          <StateBadge state={buildState(build)} className="w-24 shrink-0" />
          <span className="mono min-w-0 font-medium break-all">
            {tags.length === 0 ? id : tags.join(', ')}
          </span>
        </button>
        <span className="flex flex-wrap items-center gap-x-4 text-xs text-muted figures">
          {commit === undefined ? null : <code title={commit}>{commit.slice(0, SHORT_COMMIT)}</code>}
          <NodeLink name={build.node} id={build.nodeId} className="py-1 font-normal!" />
          <RelTime atMs={startedAtMs} />
          {finishedAtMs === undefined ? null : (
            <span>{t('took', { duration: duration(finishedAtMs - startedAtMs) })}</span>
          )}
        </span>
        {state === 'running' ? (
          <Button
            tone="danger"
            busy={cancellation.isBusy}
            blocked={blocked}
            onClick={() => void cancellation.run()}
          >
            {t('cancel')}
          </Button>
        ) : null}
      </div>
      <InlineProblem error={cancellation.error} />
      {isOpen ? (
        <div className="space-y-2 pb-1.5">
          {error === undefined ? null : (
            <p lang="en" className={clsx('break-words', state === 'failed' ? 'text-bad' : 'text-muted')}>
              <ServerText text={error.message} />
            </p>
          )}
          <BuildLog id={id} onFinished={() => state === 'running' && onChanged()} />
        </div>
      ) : null}
    </li>
  );
}
