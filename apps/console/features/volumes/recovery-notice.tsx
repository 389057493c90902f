'use client';

import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';

import { usePlacements } from '../../api/use-volumes.ts';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

const NAMES_MAX = 5;

interface RecoveryBannerProps {
  readonly placements: Pick<ResponseOf<'listVolumePlacements'>, 'items' | 'recoverySinceMs'> | undefined;
  /** Limits the banner to the volumes of this node. */
  readonly nodeId?: string | undefined;
}

/** Links to the recovery page while volumes are unavailable or the cluster is in recovery. */
export function RecoveryBanner({ placements, nodeId }: RecoveryBannerProps) {
  const t = useTranslations('storage');
  const lost = placements?.items.filter(({ state }) => state === 'unavailable') ?? [];
  const isRecovering = nodeId === undefined && placements?.recoverySinceMs !== undefined;
  if (lost.length === 0 && !isRecovering) {
    return null;
  }
  const names = lost.slice(0, NAMES_MAX).map(({ name, node }) => `${name} (${node})`);
  return (
    <Banner
      tone={lost.length === 0 ? 'warn' : 'bad'}
      role="status"
      actions={<LinkButton href={routes.recovery({ node: nodeId })}>{t('recover')}</LinkButton>}
    >
      <p className="font-semibold">
        {lost.length === 0 ? t('inRecovery') : t('lostCount', { count: lost.length })}
      </p>
      <p className="break-words text-muted">
        {[...names, ...(lost.length > NAMES_MAX ? ['…'] : [])].join(', ')}
      </p>
      {isRecovering ? <p className="text-muted">{t('inRecoveryText')}</p> : null}
    </Banner>
  );
}

/** Links to the volumes whose data is missing, outdated or diverged. */
export function ProblemBanner({ placements }: Pick<RecoveryBannerProps, 'placements'>) {
  const t = useTranslations('storage');
  const names = [
    ...new Set(placements?.items.filter(({ problem }) => problem !== undefined).map(({ name }) => name)),
  ];
  return names.length === 0 ? null : (
    <Banner tone="bad" role="status">
      <p className="font-semibold">{t('problemCount', { count: names.length })}</p>
      <p className="flex flex-wrap gap-x-3">
        {names.slice(0, NAMES_MAX).map((name) => (
          <EntityLink key={name} href={routes.volume({ name })} className="py-0.5 font-normal! break-all">
            {name}
          </EntityLink>
        ))}
        {names.length > NAMES_MAX ? '…' : null}
      </p>
    </Banner>
  );
}

/** The banner for a page that does not load the placements itself. */
export function RecoveryNotice() {
  return <RecoveryBanner placements={usePlacements().data} />;
}
