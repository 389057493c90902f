'use client';

import { useTranslations } from 'use-intl';

import type { PoolSettings } from '@skep/model/address-pools';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { SettingsPanel } from './settings-panel.tsx';

const PoolsDialog = lazyDialog(async () => (await import('./pools-dialog.tsx')).PoolsDialog);

/** Shows the ranges from which overlay networks get their subnets. */
export function PoolsPanel({ cluster }: { readonly cluster: PoolSettings }) {
  const t = useTranslations('cluster.addressPools');
  return (
    <SettingsPanel
      title={t('title')}
      editLabel={t('edit')}
      dialog={(onClose) => <PoolsDialog current={cluster} onClose={onClose} />}
    >
      <p className="text-muted">{t('text')}</p>
      <Facts>
        <Fact name={t('pools')}>{cluster.addressPools.join(', ')}</Fact>
        <Fact name={t('length')}>{cluster.subnetPrefixLength}</Fact>
      </Facts>
    </SettingsPanel>
  );
}
