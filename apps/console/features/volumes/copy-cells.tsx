'use client';

import { useTranslations } from 'use-intl';

import { NodeLink, ServiceLink } from '../../components/cluster/entity-links.tsx';
import { routes } from '../../navigation/routes.ts';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Banner, Fact } from '../../ui/layout/panel.tsx';
import { HostUsers } from '../hosts/host-users.tsx';
import { isNodeLost, type VolumeCopy } from './copies.ts';

interface CellProps {
  readonly copy: VolumeCopy;
}

/** Shows a copy's node, with its state unless it is ready. */
export function CopyNode({ copy: { node, nodeId, placement } }: CellProps) {
  const t = useTranslations('storage');
  const state = placement?.nodeState ?? 'ready';
  return (
    <span className="whitespace-nowrap">
      {state === 'removed' ? node : <NodeLink name={node} id={nodeId} className="font-normal!" />}
      {state === 'ready' ? null : (
        <span className={isNodeLost(placement) ? 'text-bad' : 'text-muted'}> {t(`nodeStates.${state}`)}</span>
      )}
    </span>
  );
}

/** Lists the services that are bound to a copy, and the other containers that mount it. */
export function CopyUsers({
  copy: { host, placement, nodeId },
  isExpanded = false,
}: CellProps & { readonly isExpanded?: boolean }) {
  const t = useTranslations('storage');
  const services = new Map(placement?.users.map(({ service, serviceId }) => [service, serviceId]));
  const containers = (host?.usedBy ?? []).filter(({ serviceName = '' }) => !services.has(serviceName));
  return (
    <span className={isExpanded ? 'flex flex-wrap gap-x-3' : 'flex gap-2 overflow-hidden whitespace-nowrap'}>
      {[...services].map(([name, id]) =>
        id === undefined ? (
          <span key={name} className="text-muted">
            {t('removedService', { name })}
          </span>
        ) : (
          <ServiceLink key={name} name={name} className="font-normal!" />
        ),
      )}
      {services.size > 0 && containers.length === 0 ? null : (
        <HostUsers
          users={containers.map((user) => ({ ...user, nodeId }))}
          isExpanded={isExpanded}
          unused="–"
        />
      )}
    </span>
  );
}

/** Marks a copy that is replicated, or that a failover has set aside. */
export function ReplicationMark({ copy: { placement } }: CellProps) {
  const t = useTranslations('storage');
  if (placement?.divergedFrom !== undefined) {
    return <span className="text-muted"> · {t('divergedMark', { name: placement.divergedFrom })}</span>;
  }
  return placement?.standbys === undefined ? null : <span className="text-muted"> · {t('replicated')}</span>;
}

export function LastBackup({ copy: { placement } }: CellProps) {
  const t = useTranslations('common');
  return placement?.lastBackup === undefined ? (
    <span className="text-muted">{placement === undefined ? '–' : t('never')}</span>
  ) : (
    <RelTime atMs={placement.lastBackup.atMs} />
  );
}

/** Explains why no task starts on a copy, and what the user can do. */
export function CopyWarning({ copy: { placement, node } }: CellProps) {
  const t = useTranslations('storage');
  if (placement?.problem !== undefined) {
    return <Banner tone="bad">{t(`problems.${placement.problem}`, { node })}</Banner>;
  }
  if (placement?.divergedFrom !== undefined) {
    return <Banner tone="warn">{t('divergedText', { name: placement.divergedFrom, node })}</Banner>;
  }
  return placement?.stale === undefined ? null : (
    <Banner tone="warn">{t(`stale.${placement.stale.reason}`)}</Banner>
  );
}

/** The facts that identify the data of a copy: its owner, its generation and its last backup. */
export function DataFacts({ copy }: CellProps) {
  const t = useTranslations('storage');
  if (copy.placement === undefined) {
    return null;
  }
  const { owner, generation, lastBackup } = copy.placement;
  return (
    <>
      {owner === undefined ? null : (
        <Fact name={t('owner')}>
          <EntityLink href={routes.stack({ name: owner.stack })}>{owner.stack}</EntityLink>{' '}
          <code className="text-muted">{owner.path}</code>
        </Fact>
      )}
      {generation === undefined ? null : <Fact name={t('generation')}>{generation}</Fact>}
      <Fact name={t('lastBackup')}>
        <LastBackup copy={copy} />
        {lastBackup?.generation === undefined ? null : (
          <span className="text-muted"> {t('ofGeneration', { generation: lastBackup.generation })}</span>
        )}
      </Fact>
    </>
  );
}
