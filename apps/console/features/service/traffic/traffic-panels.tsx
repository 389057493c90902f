'use client';

import { useState } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { settingValue } from '@skep/model/settings';
import { SLEEP_TIMEOUT_LABEL, sleepAfterMsOf } from '@skep/model/sleep';
import { updateStrategyOf, type UpdateStrategy } from '@skep/model/update-strategy';

import { useSyncedCall } from '../../../api/call.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { useDuration } from '../../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../../ui/layout/panel.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { SLEEP_LABELS, changesOf, commandOf, formOf } from './label-form.ts';

const StrategyDialog = lazyDialog(async () => (await import('./traffic-dialogs.tsx')).StrategyDialog);
const SleepDialog = lazyDialog(async () => (await import('./traffic-dialogs.tsx')).SleepDialog);

interface ServiceProps {
  readonly service: ServiceRow;
}

/** The panels of the update strategy and of sleep, which only a replicated service has. */
export function TrafficPanels({ service }: ServiceProps) {
  return service.spec.mode.type === 'replicated' ? (
    <>
      <StrategyPanel service={service} />
      <SleepPanel service={service} />
    </>
  ) : null;
}

function StrategyPanel({ service }: ServiceProps) {
  const t = useTranslations('traffic');
  const blocked = useBlocked('service.write');
  const [isEditing, setEditing] = useState(false);
  const strategy = updateStrategyOf(service.spec);
  return (
    <Panel
      title={t('strategyPanel')}
      actions={
        <Button blocked={blocked} onClick={() => setEditing(true)}>
          {t('editStrategy')}
        </Button>
      }
    >
      {strategy === undefined ? (
        <p className="text-muted">{t('rolling')}</p>
      ) : (
        <StrategyFacts strategy={strategy} />
      )}
      {isEditing ? <StrategyDialog service={service} onClose={() => setEditing(false)} /> : null}
    </Panel>
  );
}

function StrategyFacts({ strategy }: { readonly strategy: UpdateStrategy }) {
  const { type, steps, stepDurationMs, minRequests, maxErrorPoints, maxLatencyRatio } = strategy;
  const { isManual, testDomain, keepMs } = strategy;
  const t = useTranslations('traffic');
  const format = useFormatter();
  const duration = useDuration();
  return (
    <Facts>
      <Fact name={t('strategy')}>{t(`strategies.${type}`)}</Fact>
      {type === 'canary' ? (
        <>
          <Fact name={t('fields.steps.label')}>
            {t('stepValues', {
              steps: steps.map((step) => format.number(step / 100, { style: 'percent' })).join(' → '),
              duration: duration(stepDurationMs),
              count: minRequests,
            })}
          </Fact>
          <Fact name={t('abortsAt')}>
            <p>{t('errorLimit', { points: maxErrorPoints })}</p>
            {maxLatencyRatio === undefined ? null : <p>{t('latencyLimit', { ratio: maxLatencyRatio })}</p>}
          </Fact>
        </>
      ) : null}
      <Fact name={t('promotion')}>{t(`promotions.${isManual ? 'manual' : 'automatic'}`)}</Fact>
      {testDomain === undefined ? null : (
        <Fact name={t('fields.testDomain.label')}>
          <code>{testDomain}</code>
        </Fact>
      )}
      {keepMs === 0 ? null : <Fact name={t('fields.keep.label')}>{duration(keepMs)}</Fact>}
    </Facts>
  );
}

function SleepPanel({ service }: ServiceProps) {
  const { id, spec } = service;
  const t = useTranslations('traffic');
  const duration = useDuration();
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.write');
  const [isEditing, setEditing] = useState(false);
  const afterMs = sleepAfterMsOf(spec);
  const removal = useConfirmation(() => {
    const labels = changesOf(spec, formOf(spec, SLEEP_LABELS), []);
    return {
      title: t('sleepOffTitle', { name: spec.name }),
      text: t('sleepOffText'),
      confirm: t('confirmOff'),
      command: commandOf(spec, labels),
      act: async () => {
        await syncedCall('patchService', { params: { service: id }, body: { labels } });
      },
    };
  });
  return (
    <Panel
      title={t('sleepPanel')}
      actions={
        <>
          <Button blocked={blocked} onClick={() => setEditing(true)}>
            {t(afterMs === undefined ? 'enableSleep' : 'editSleep')}
          </Button>
          {afterMs === undefined ? null : (
            <Button blocked={blocked} onClick={() => removal.open()}>
              {t('disableSleep')}
            </Button>
          )}
        </>
      }
    >
      {afterMs === undefined ? (
        <p className="text-muted">{t('sleepOff')}</p>
      ) : (
        t('sleepOn', {
          idle: duration(afterMs),
          timeout: duration(settingValue(spec.labels, SLEEP_TIMEOUT_LABEL)),
        })
      )}
      {isEditing ? <SleepDialog service={service} onClose={() => setEditing(false)} /> : null}
      {removal.dialog}
    </Panel>
  );
}
