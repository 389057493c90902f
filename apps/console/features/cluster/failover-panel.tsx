'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { FailoverSettings } from '@skep/model';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';
import { DELAY_FIELDS } from './failover-form.ts';

const FailoverSettingsDialog = lazyDialog(
  async () => (await import('./failover-settings-dialog.tsx')).FailoverSettingsDialog,
);

/** Shows how the cluster reacts to nodes that miss their heartbeats. */
export function FailoverPanel({ settings }: { readonly settings: FailoverSettings }) {
  const t = useTranslations('cluster.failover');
  const duration = useDuration();
  const blocked = useBlocked('cluster.write');
  const [isChanging, setChanging] = useState(false);
  return (
    <Panel
      title={t('title')}
      actions={
        <Button blocked={blocked} onClick={() => setChanging(true)}>
          {t('edit')}
        </Button>
      }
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
      {isChanging ? <FailoverSettingsDialog settings={settings} onClose={() => setChanging(false)} /> : null}
    </Panel>
  );
}
