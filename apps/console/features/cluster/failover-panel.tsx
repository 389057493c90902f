'use client';

import { useTranslations } from 'use-intl';

import type { FailoverSettings } from '@skep/model';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { DELAY_FIELDS } from './failover-form.ts';
import { SettingsPanel } from './settings-panel.tsx';

const FailoverSettingsDialog = lazyDialog(
  async () => (await import('./failover-settings-dialog.tsx')).FailoverSettingsDialog,
);

/** Shows how the cluster reacts to nodes that miss their heartbeats. */
export function FailoverPanel({ settings }: { readonly settings: FailoverSettings }) {
  const t = useTranslations('cluster.failover');
  const duration = useDuration();
  return (
    <SettingsPanel
      title={t('title')}
      editLabel={t('edit')}
      dialog={(onClose) => <FailoverSettingsDialog settings={settings} onClose={onClose} />}
    >
      <Facts>
        {DELAY_FIELDS.map((name) => (
          <Fact key={name} name={t(name)}>
            {settings[name] === 0 ? t('off') : duration(settings[name])}
          </Fact>
        ))}
        <Fact name={t('networkVolumes')}>
          {t(settings.networkVolumes ? 'writerReplaced' : 'writerWaits')}
        </Fact>
      </Facts>
    </SettingsPanel>
  );
}
