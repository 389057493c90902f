'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { VolumePlacementView } from '@skep/contract';
import { isNodeLocal } from '@skep/model/volume-storage';

import { usePlacements } from '../../../api/use-volumes.ts';
import { NodeLink } from '../../../components/cluster/entity-links.tsx';
import type { ServiceRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { EntityLink } from '../../../ui/layout/page.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';

const ReplicationDialog = lazyDialog(
  async () => (await import('./replication-dialog.tsx')).ReplicationDialog,
);

/** Lists the copies of a service's volumes and data directories, with their nodes and last backups. */
export function VolumesPanel({ service }: { readonly service: ServiceRow }) {
  const t = useTranslations('service.volumes');
  const query = usePlacements({ service: service.id });
  const copies = query.data?.items;
  const blocked = useBlocked('service.write');
  const [isEditing, setEditing] = useState(false);
  if (copies === undefined) {
    return (
      <Panel title={t('title')} isFlush>
        <Pending query={query} errorTitle={t('failed')} rows={1} />
      </Panel>
    );
  }
  const mounts = service.spec.task.container.mounts ?? [];
  // The name of a per-task volume is a template, which only its copies resolve.
  const unplaced = mounts.filter(
    ({ type, source = '' }) =>
      type === 'volume' && !copies.some(({ name }) => name === source || source.includes('{{')),
  );
  // A global service keeps a separate copy on each node.
  const canReplicate = !service.spec.mode.type.startsWith('global') && copies.some(isNodeLocal);
  return copies.length + unplaced.length === 0 ? null : (
    <Panel
      title={t('title')}
      isFlush
      actions={
        canReplicate ? (
          <Button tone="ghost" blocked={blocked} onClick={() => setEditing(true)}>
            {t('replication')}
          </Button>
        ) : null
      }
    >
      {isEditing ? (
        <ReplicationDialog service={service} onClose={() => setEditing(false)} onDone={query.reload} />
      ) : null}
      <InlineProblem error={query.error} padding="px-4 pt-2" />
      <ul className="max-h-60 divide-y divide-line/60 overflow-y-auto">
        {copies.map((copy) => (
          <CopyLine key={`${copy.nodeId}/${copy.name}`} copy={copy} />
        ))}
        {unplaced.map(({ source = '', target }) => (
          <li key={target} className="flex min-h-8 items-center justify-between gap-3 px-4">
            <span className="mono truncate">{source === '' ? target : source}</span>
            <span className="shrink-0 text-xs text-muted">
              {source === '' ? t('anonymous') : t('unplaced')}
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function CopyLine({
  copy: { name, node, nodeId, state, problem, lastBackup, standbys },
}: {
  readonly copy: VolumePlacementView;
}) {
  const t = useTranslations('service.volumes');
  const states = useTranslations('states.volume');
  return (
    <li className="flex min-h-8 flex-wrap items-center gap-x-3 px-4 py-1">
      <EntityLink href={routes.volume({ name, node })} className="mono truncate py-0.5">
        {name}
      </EntityLink>
      <NodeLink name={node} id={nodeId} className="py-0.5 font-normal! text-muted" />
      {standbys === undefined ? null : <span className="text-xs text-muted">{t('replicated')}</span>}
      {problem !== undefined || state === 'unavailable' || state === 'stale' ? (
        <span className="font-medium text-bad">{states(problem ?? state)}</span>
      ) : null}
      <span className="ml-auto text-xs text-muted">
        {lastBackup === undefined
          ? t('noBackup')
          : t.rich('backedUp', { time: () => <RelTime atMs={lastBackup.atMs} /> })}
      </span>
    </li>
  );
}
