'use client';

import clsx from 'clsx';
import { ChevronRight } from 'lucide-react';
import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { DeploymentView } from '@skep/contract';
import { principalName } from '@skep/reasons';

import { call } from '../../api/call.ts';
import { currentData, useQuery } from '../../api/use-request.ts';
import { ChangeLine, FieldName } from '../../components/changes/change-line.tsx';
import { useRows } from '../../live/live.tsx';
import { useQueryState } from '../../ui/browser/query-state.ts';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { SHORT_COMMIT } from '../builds/stack-builds.tsx';
import { FailureText } from './failure-text.tsx';
import { outcomeState } from './outcome.tsx';
import { Elapsed, Phase } from './phases.tsx';

const PAGE_SIZE = 25;
const RECENT = 4;
/** The selection with no open deployment. Without a selection, the newest one is open. */
const NONE = 'none';

interface TimelineProps {
  /** A stack's name, or a service's ID. */
  readonly of: { readonly stack: string } | { readonly service: string };
  /** Returns the rollback button of a deployment, if it has one. */
  readonly actionOf?: (deployment: DeploymentView, isNewest: boolean) => ReactNode;
  /** Shows only the latest ones, all closed, for a panel. */
  readonly isRecent?: boolean;
}

/** Lists the deployments of a stack or service, newest first, with the details of one of them. */
export function DeploymentTimeline({ of, actionOf, isRecent = false }: TimelineProps) {
  const t = useTranslations('deployments');
  const [limit, setLimit] = useState(isRecent ? RECENT : PAGE_SIZE);
  const [selected, setSelected] = useQueryState('deployment');
  // The stream has neither changes nor logs, so it only triggers the request.
  const versions = useRows('deployments')
    .filter(({ stack, serviceIds }) => ('stack' in of ? stack === of.stack : serviceIds.includes(of.service)))
    .map(({ version }) => version);
  const query = useQuery(JSON.stringify([of, limit, versions]), (signal) =>
    call('listDeployments', { query: { ...of, limit }, signal }),
  );
  const listed = query.data?.items ?? [];
  // A link, such as a mark of a chart, can name a deployment that is older than the loaded ones.
  const isOlder = query.data !== undefined && !['', NONE, ...listed.map(({ id }) => id)].includes(selected);
  const older = useQuery(isOlder ? selected : undefined, (signal) =>
    call('getDeployment', { params: { deployment: selected }, signal }),
  );
  const linked = isOlder ? currentData(older) : undefined;
  const isOwn =
    'stack' in of
      ? linked?.stack === of.stack
      : linked?.changes.some((each) => each.serviceId === of.service);
  const items = linked !== undefined && isOwn === true ? [...listed, linked] : listed;
  const open = isRecent || selected !== '' ? selected : items[0]?.id;
  // A later deployment of its stack does not supersede a service that it leaves unchanged.
  const serving = listed.find(({ changes }) =>
    changes.some(({ serviceId, state }) => 'service' in of && serviceId === of.service && state === 'live'),
  );
  return (
    <QueryFrame
      query={query}
      errorTitle={t('loadFailed')}
      rows={isRecent ? 2 * Math.min(RECENT, versions.length || 1) : undefined}
      isEmpty={items.length === 0}
      empty={<Empty title={t('empty')}>{t('emptyText')}</Empty>}
    >
      <InlineProblem
        error={query.error ?? (isOlder ? older.error : undefined)}
        messages={{ not_found: t('expired') }}
        padding="px-4 py-3"
      />
      <ol
        aria-label={t('title')}
        className={clsx('divide-y divide-line/60', !isRecent && 'border-b border-line bg-surface')}
      >
        {items.map((deployment, at) => (
          <Entry
            key={deployment.id}
            deployment={
              deployment === serving && serving.state === 'superseded'
                ? { ...serving, state: 'live' }
                : deployment
            }
            isOpen={deployment.id === open}
            onToggle={() => setSelected(deployment.id === open ? NONE : deployment.id)}
            action={actionOf?.(deployment, at === 0)}
          />
        ))}
      </ol>
      {isRecent || query.data?.next === undefined ? null : (
        <div className="px-4 py-3 sm:px-6">
          <Button onClick={() => setLimit(limit + PAGE_SIZE)}>{t('older')}</Button>
        </div>
      )}
    </QueryFrame>
  );
}

/** Panel with the latest deployments, and a link to the tab that has all of them. */
export function RecentDeployments({ of, href }: Pick<TimelineProps, 'of'> & { readonly href: string }) {
  const t = useTranslations('deployments');
  return (
    <Panel
      title={t('title')}
      isFlush
      actions={
        <LinkButton tone="ghost" href={href}>
          {t('all')}
        </LinkButton>
      }
    >
      <DeploymentTimeline of={of} isRecent />
    </Panel>
  );
}

interface EntryProps {
  readonly deployment: DeploymentView;
  readonly isOpen: boolean;
  readonly onToggle: () => void;
  readonly action: ReactNode;
}

function Entry({ deployment, isOpen, onToggle, action }: EntryProps) {
  const t = useTranslations('deployments');
  const { kind, name, revision, state, commit, message, trigger, by, createdAtMs, endedAtMs, phases } =
    deployment;
  return (
    <li className="px-4 py-2 sm:px-[var(--edge,1.5rem)]">
      <div className="flex flex-wrap items-center gap-x-4 gap-y-1">
        <button
          type="button"
          aria-expanded={isOpen}
          onClick={onToggle}
          className="flex min-h-7 min-w-0 flex-1 basis-64 flex-wrap items-center gap-x-2 rounded-sm text-left hover:text-accent"
        >
          <ChevronRight size={14} className={clsx('shrink-0 text-muted', isOpen && 'rotate-90')} />
          <StateBadge state={outcomeState(state)} className="sm:min-w-32" />
          <span className="mono font-semibold wrap-anywhere">
            {kind === 'stack' && revision !== undefined ? `${name} #${String(revision)}` : name}
          </span>
          {commit === undefined ? null : <code title={commit.id}>{commit.id.slice(0, SHORT_COMMIT)}</code>}
          <span className="min-w-0 wrap-anywhere">{commit?.subject ?? message}</span>
        </button>
        <div className="empty:hidden max-sm:mb-1.5 max-sm:ml-5.5">{action}</div>
      </div>
      <div className="space-y-1 pl-5.5">
        <p className="text-xs text-muted">
          {t(`triggers.${trigger}`)} · {principalName(by)} · <RelTime atMs={createdAtMs} /> · {t('duration')}{' '}
          <Elapsed startedAtMs={createdAtMs} endedAtMs={endedAtMs} />
        </p>
        <FailureText failure={deployment.failure} />
        {isOpen ? (
          <div className="mt-3 mb-1 max-w-5xl space-y-4 border-l-2 border-line pl-4">
            <Changes deployment={deployment} />
            {phases.map((phase) => (
              <Phase key={phase.name} phase={phase} deployment={deployment} />
            ))}
          </div>
        ) : null}
      </div>
    </li>
  );
}

function Changes({ deployment: { changes, omittedChanges } }: Pick<EntryProps, 'deployment'>) {
  const t = useTranslations('deployments');
  const p = useTranslations('plan');
  return (
    <div role="group" aria-label={t('changes')} className="space-y-1">
      <p className="font-semibold">{t('changes')}</p>
      {changes.length === 0 ? <p className="text-muted">{t('noChanges')}</p> : null}
      {changes.map(({ kind, op, name, state, fields = [], omittedFields }) => (
        <div key={`${kind} ${name}`}>
          <p className="flex flex-wrap items-center gap-x-2">
            {p(`op.${op}`)} <span className="text-muted">{p(`kind.${kind}`)}</span>
            <code className="wrap-anywhere">{name}</code>
            {state === undefined ? null : <StateBadge state={outcomeState(state)} className="text-xs" />}
          </p>
          <ul className="ml-4 text-xs empty:hidden">
            {fields.map((field) =>
              // A field that can hold a secret is recorded without values.
              (field.before ?? field.after) === undefined ? (
                <li key={field.path} className="py-0.5 break-words text-muted">
                  <FieldName path={field.path} />
                </li>
              ) : (
                <ChangeLine key={field.path} {...field} />
              ),
            )}
            {omittedFields === undefined ? null : (
              <li className="text-muted">{t('more', { count: omittedFields })}</li>
            )}
          </ul>
        </div>
      ))}
      {omittedChanges === undefined ? null : (
        <p className="text-muted">{t('more', { count: omittedChanges })}</p>
      )}
    </div>
  );
}
