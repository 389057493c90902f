'use client';

import { useTranslations } from 'use-intl';

import type { UpgradeView } from '@skep/contract';

import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import type { SummarisedService } from '../../live/summaries.ts';
import { routes } from '../../navigation/routes.ts';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { stepState, upgradeState } from '../upgrade/upgrade-state.ts';

/** Shows the progress of a cluster upgrade, which concerns every user. */
function UpgradeLine({ upgrade }: { readonly upgrade: UpgradeView }) {
  const t = useTranslations('upgrade');
  const { nodes, state, packages, startedAtMs } = upgrade;
  const done = nodes.filter(({ step }) => step === 'done').length;
  const label = t('progress', { done, total: nodes.length });
  return (
    <li className="space-y-1.5 px-4 py-2.5">
      <div className="flex items-baseline justify-between gap-3">
        <EntityLink href={routes.upgrade()}>
          {t('upgradingTo', { version: packages[0]?.version ?? '' })}
        </EntityLink>
        <StateBadge state={upgradeState(state, { done, total: nodes.length })} />
      </div>
      <SlotBar slots={nodes.map((node) => stepState(node).family)} label={label} />
      <p className="text-xs text-muted">
        <RelTime atMs={startedAtMs} />
      </p>
    </li>
  );
}

interface RolloutsProps {
  readonly rollouts: readonly SummarisedService[];
  /** The cluster upgrade, if one is active. */
  readonly upgrade: UpgradeView | undefined;
}

export function Rollouts({ rollouts, upgrade }: RolloutsProps) {
  const s = useTranslations('services');
  return (
    <ul className="divide-y divide-line/60">
      {upgrade === undefined ? null : <UpgradeLine upgrade={upgrade} />}
      {rollouts.map(({ service, summary }) => (
        <li key={service.id} className="space-y-1.5 px-4 py-2.5">
          <div className="flex items-baseline justify-between gap-3">
            <ServiceLink name={service.spec.name} />
            <StateBadge state={summary.state} />
          </div>
          <SlotBar
            slots={summary.bar}
            label={s('tasksOf', { healthy: summary.healthy, desired: summary.desired })}
          />
          {service.updateStatus === undefined ? null : (
            <p className="text-xs text-muted">
              <RelTime atMs={service.updateStatus.startedAtMs} />
            </p>
          )}
        </li>
      ))}
    </ul>
  );
}
