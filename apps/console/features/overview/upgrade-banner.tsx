'use client';

import { useTranslations } from 'use-intl';

import { useUpgrade } from '../../api/use-upgrade.ts';
import { routes } from '../../navigation/routes.ts';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { isUpgradeActive, upgradeState } from '../upgrade/upgrade-state.ts';

/** Shows the progress of a cluster upgrade, which concerns every user. */
export function UpgradeBanner() {
  const t = useTranslations('upgrade');
  const upgrade = useUpgrade().data?.upgrade;
  if (!isUpgradeActive(upgrade)) {
    return null;
  }
  const { nodes, state, packages } = upgrade;
  const done = nodes.filter(({ step }) => step === 'done').length;
  return (
    <Banner tone="go">
      <EntityLink href={routes.upgrade()} className="mr-3">
        {t('upgradingTo', { version: packages[0]?.version ?? '' })}
      </EntityLink>
      <StateBadge state={upgradeState(state, { done, total: nodes.length })} />
    </Banner>
  );
}
