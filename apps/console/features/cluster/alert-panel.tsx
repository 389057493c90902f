'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';
import { PERCENT_FIELDS } from './alert-form.ts';

const AlertDialog = lazyDialog(async () => (await import('./alert-dialog.tsx')).AlertDialog);

/** Shows the usage at which resource alerts fire. */
export function AlertPanel({ cluster }: { readonly cluster: Pick<ClusterView, 'alertThresholds'> }) {
  const t = useTranslations('cluster.alerts');
  const duration = useDuration();
  const blocked = useBlocked('cluster.write');
  const [isChanging, setChanging] = useState(false);
  const { alertThresholds: thresholds = DEFAULT_ALERT_THRESHOLDS } = cluster;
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
        {PERCENT_FIELDS.map((name) => (
          <Fact key={name} name={t(name)}>
            {thresholds[name] === 0 ? t('off') : t('percent', { value: thresholds[name] })}
          </Fact>
        ))}
        <Fact name={t('durationMs')}>{duration(thresholds.durationMs)}</Fact>
      </Facts>
      {isChanging ? <AlertDialog thresholds={thresholds} onClose={() => setChanging(false)} /> : null}
    </Panel>
  );
}
