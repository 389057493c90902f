'use client';

import { principalName } from '@skep/reasons';
import { GitCompare, History } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { Plan, ServiceRevisionView } from '@skep/contract';

import { call, useSyncedCall } from '../../api/call.ts';
import { currentData, useMutation, useQuery } from '../../api/use-request.ts';
import { ChangeLine } from '../../components/changes/change-line.tsx';
import { PlanDuration } from '../../components/changes/plan-duration.tsx';
import { PlanPanel } from '../../components/changes/plan-panel.tsx';
import { PlanRegion } from '../../components/changes/plan-region.tsx';
import { ImageName } from '../../components/cluster/service-cells.tsx';
import { specChanges } from '../../edit/changes/patch.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { Button } from '../../ui/controls/button.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { toProblem } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { useBlocked } from '../session/blocked.ts';
import { CompareVersions } from './compare-versions.tsx';
import { revisionNumber } from './revision-number.ts';
import { useRevisions } from './use-revisions.ts';

export const REVISIONS_MAX = 50;
const CHANGES_SHOWN = 3;

/** Tab that lists a service's revisions with their authors and changes, and offers a rollback to each. */
export function ServiceVersions({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('versions');
  const [rollbackTarget, setRollbackTarget] = useState<ServiceRevisionView>();
  const [compared, setCompared] = useState<ServiceRevisionView>();
  const query = useRevisions(service, REVISIONS_MAX);
  if (query.data === undefined) {
    return toProblem(query.error).code === 'unavailable' ? (
      <div className="px-4 py-4 sm:px-6">
        <Banner tone="warn" role="status" actions={<Button onClick={query.reload}>{t('retry')}</Button>}>
          <p className="font-semibold">{t('databaseDown')}</p>
          <p className="text-muted">{t('databaseDownText')}</p>
        </Banner>
      </div>
    ) : (
      <Pending query={query} errorTitle={t('failed')} />
    );
  }
  const revisions = query.data.items;
  const [current, previous] = revisions;
  return (
    <>
      <ol aria-label={t('title')} className="divide-y divide-line/60 border-b border-line bg-surface">
        {revisions.map((revision, at) => (
          <VersionLine
            key={revision.revision}
            revision={revision}
            before={revisions[at + 1]}
            isFirst={at === revisions.length - 1 && query.data?.next === undefined}
            isCurrent={at === 0}
            onRollback={() => {
              setRollbackTarget(revision);
            }}
            onCompare={
              previous === undefined
                ? undefined
                : () => {
                    setCompared(revision);
                  }
            }
          />
        ))}
      </ol>
      {revisions.length > 0 ? null : <p className="px-4 py-8 text-muted sm:px-6">{t('empty')}</p>}
      {compared === undefined || current === undefined || previous === undefined ? null : (
        <CompareVersions
          name={service.spec.name}
          revisions={revisions}
          from={compared.revision === current.revision ? previous : compared}
          to={current}
          onClose={() => {
            setCompared(undefined);
          }}
        />
      )}
      {rollbackTarget === undefined ? null : (
        <RollbackDialog
          service={service}
          revision={rollbackTarget}
          onClose={() => {
            setRollbackTarget(undefined);
          }}
        />
      )}
    </>
  );
}

interface VersionLineProps {
  readonly revision: ServiceRevisionView;
  readonly before: ServiceRevisionView | undefined;
  readonly isFirst: boolean;
  readonly isCurrent: boolean;
  readonly onRollback: () => void;
  /** Undefined if there is only one revision. */
  readonly onCompare: (() => void) | undefined;
}

function VersionLine({ revision, before, isFirst, isCurrent, onRollback, onCompare }: VersionLineProps) {
  const t = useTranslations('versions');
  const operate = useBlocked('service.operate');
  const changes = before === undefined ? [] : specChanges(before.spec, revision.spec);
  return (
    <li className="grid grid-cols-[auto_minmax(0,1fr)] items-start gap-x-4 gap-y-1 px-4 py-2.5 sm:grid-cols-[4rem_minmax(0,1fr)_auto] sm:px-6">
      <span className="mono pt-0.5 font-semibold">#{revisionNumber(revision)}</span>
      <div className="min-w-0 space-y-1">
        <p className="flex flex-wrap items-baseline gap-x-3">
          <ImageName image={revision.spec.task.container.image} max={48} />
          <span className="text-xs text-muted">
            {t('by', { who: principalName(revision.actor.name), via: revision.actor.via })}{' '}
            <RelTime atMs={revision.atMs} />
          </span>
        </p>
        {revision.message === undefined ? null : <p className="text-muted">{revision.message}</p>}
        {isFirst ? <p className="text-xs text-muted">{t('created')}</p> : null}
        {changes.length === 0 ? null : (
          <ul className="text-xs">
            {changes.slice(0, CHANGES_SHOWN).map((change) => (
              <ChangeLine key={change.path} {...change} />
            ))}
          </ul>
        )}
        {changes.length <= CHANGES_SHOWN ? null : (
          <details className="text-xs">
            <summary className="inline-block rounded-sm text-muted underline-offset-2 hover:underline">
              {t('more', { count: changes.length - CHANGES_SHOWN })}
            </summary>
            <ul>
              {changes.slice(CHANGES_SHOWN).map((change) => (
                <ChangeLine key={change.path} {...change} />
              ))}
            </ul>
          </details>
        )}
      </div>
      <span className="flex flex-wrap items-center gap-2 max-sm:col-start-2">
        {onCompare === undefined ? null : (
          <Button
            tone="ghost"
            aria-label={t('compareWith', { version: revisionNumber(revision) })}
            icon={<GitCompare size={14} strokeWidth={1.75} />}
            onClick={onCompare}
          >
            {t('compare')}
          </Button>
        )}
        {isCurrent ? (
          <span className="inline-flex h-7 items-center gap-1.5 text-ok">
            <StateGlyph glyph="running" family="ok" />
            {t('current')}
          </span>
        ) : (
          <Button
            aria-label={t('rollbackTo', { version: revisionNumber(revision) })}
            icon={<History size={14} strokeWidth={1.75} />}
            blocked={operate}
            onClick={onRollback}
          >
            {t('rollback')}
          </Button>
        )}
      </span>
    </li>
  );
}

interface RollbackDialogProps {
  readonly service: ServiceRow;
  readonly revision: ServiceRevisionView;
  readonly onClose: () => void;
}

/** Dialog that previews and starts a rollback to a revision in the history. */
export function RollbackDialog({ service, revision, onClose }: RollbackDialogProps) {
  const t = useTranslations('versions');
  const p = useTranslations('plan');
  const syncedCall = useSyncedCall();
  const plan = useQuery<Plan>(`${String(revision.revision)} ${String(service.version)}`, (signal) =>
    call('createPlan', {
      body: { kind: 'service', service: service.id, spec: revision.spec },
      signal,
    }),
  );
  const action = useMutation(async () => {
    await syncedCall('rollbackService', {
      params: { service: service.id },
      query: { version: service.version },
      body: { revision: revision.revision },
    });
    onClose();
  });
  // The service can change while the dialog is open, which invalidates the plan.
  const planned = currentData(plan);
  const isBlocked = planned === undefined || planned.blockers.length > 0;
  return (
    <ActionDialog
      width="wide"
      title={t('dialog', { name: service.spec.name, version: revisionNumber(revision) })}
      description={t('dialogText')}
      confirm={t('rollbackTo', { version: revisionNumber(revision) })}
      blocked={isBlocked ? (plan.isLoading ? p('planning') : t('planFailed')) : undefined}
      action={{ ...action, error: plan.error ?? action.error }}
      command={`swarm service rollback --revision ${String(revision.revision)} ${service.spec.name}`}
      onClose={onClose}
    >
      {plan.data === undefined || plan.error !== undefined ? null : (
        <PlanRegion isLoading={plan.isLoading}>
          <PlanPanel plan={plan.data} />
          <PlanDuration plan={plan.data} />
        </PlanRegion>
      )}
    </ActionDialog>
  );
}
