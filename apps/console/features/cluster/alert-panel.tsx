'use client';

import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { PERCENT_FIELDS } from './alert-form.ts';
import { SettingsPanel } from './settings-panel.tsx';

const AlertDialog = lazyDialog(async () => (await import('./alert-dialog.tsx')).AlertDialog);

/** Shows the usage at which resource alerts fire. */
export function AlertPanel({ cluster }: { readonly cluster: Pick<ClusterView, 'alertThresholds'> }) {
  const t = useTranslations('cluster.alerts');
  const duration = useDuration();
  const { alertThresholds: thresholds = DEFAULT_ALERT_THRESHOLDS } = cluster;
  return (
    <SettingsPanel
      title={t('title')}
      editLabel={t('edit')}
      dialog={(onClose) => <AlertDialog thresholds={thresholds} onClose={onClose} />}
    >
      <Facts>
        {PERCENT_FIELDS.map((name) => (
          <Fact key={name} name={t(name)}>
            {thresholds[name] === 0 ? t('off') : t('percent', { value: thresholds[name] })}
          </Fact>
        ))}
        <Fact name={t('durationMs')}>{duration(thresholds.durationMs)}</Fact>
      </Facts>
    </SettingsPanel>
  );
}
