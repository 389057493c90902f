'use client';

import { useState } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { AutoscaleStatus } from '@skep/model';
import { AUTOSCALE_METRICS, hasAutoscaleLabels } from '@skep/model/autoscale-labels';
import { autoscaleReason } from '@skep/reasons';

import { call, useSyncedCall } from '../../../api/call.ts';
import { usePolling } from '../../../api/use-polling.ts';
import { useExplainFinding } from '../../../components/cluster/use-explanations.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { RelTime, useBytesText, useDuration } from '../../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { autoscalePatch } from './autoscale-form.ts';

const AutoscaleDialog = lazyDialog(async () => (await import('./autoscale-dialog.tsx')).AutoscaleDialog);

/** The autoscaler's own interval. */
const POLL_MS = 5000;

interface ServiceProps {
  readonly service: ServiceRow;
}

/** Panel with the autoscaling status of a service, and the buttons that configure it. */
export function ServiceAutoscale({ service }: ServiceProps) {
  const { id, spec } = service;
  const t = useTranslations('autoscale');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.write');
  const [isEditing, setEditing] = useState(false);
  const isOn = hasAutoscaleLabels(spec);
  const removal = useConfirmation(() => ({
    title: t('offTitle', { name: spec.name }),
    text: t('offText'),
    confirm: t('confirmOff'),
    command: `swarm service autoscale rm ${spec.name}`,
    act: async () => {
      await syncedCall('patchService', { params: { service: id }, body: autoscalePatch(spec) });
    },
  }));
  if (!isOn && spec.mode.type !== 'replicated') {
    return null;
  }
  return (
    <Panel
      title={t('title')}
      isSpaced
      actions={
        <>
          <Button blocked={blocked} onClick={() => setEditing(true)}>
            {t(isOn ? 'edit' : 'turnOn')}
          </Button>
          {isOn ? (
            <Button blocked={blocked} onClick={() => removal.open()}>
              {t('turnOff')}
            </Button>
          ) : null}
        </>
      }
    >
      {isOn ? <LiveStatus service={service} /> : <p className="text-muted">{t('off')}</p>}
      {isEditing ? <AutoscaleDialog service={service} onClose={() => setEditing(false)} /> : null}
      {removal.dialog}
    </Panel>
  );
}

/** Shows the error instead of the last response, because an outdated status would be untrue. */
function LiveStatus({ service: { id, spec } }: ServiceProps) {
  const t = useTranslations('autoscale');
  const { data, error } = usePolling(
    JSON.stringify([id, spec.labels, spec.mode]),
    (signal) => call('getAutoscaler', { params: { service: id }, signal }),
    POLL_MS,
  );
  if (error !== undefined) {
    return <InlineProblem error={error} />;
  }
  return data === undefined ? <p className="text-muted">{t('loading')}</p> : <Status status={data} />;
}

function useValueText(): (metric: string, value: number) => string {
  const t = useTranslations('autoscale');
  const format = useFormatter();
  const bytesText = useBytesText();
  return (metric, value) =>
    metric === 'memory'
      ? bytesText(value)
      : t(metric === 'cpu' ? 'cpus' : 'rate', { value: format.number(value, { maximumFractionDigits: 2 }) });
}

function Status({ status }: { readonly status: AutoscaleStatus }) {
  const { replicas, min, max = 0, upWindowMs = 0, downWindowMs = 0, metrics, lastDecision: last } = status;
  const t = useTranslations('autoscale');
  const duration = useDuration();
  const valueText = useValueText();
  const { headline } = useExplainFinding()(autoscaleReason(status));
  const usageText = (metric: string, observed: number | undefined, target = 0): string =>
    t('usage', {
      observed: observed === undefined ? t('unknown') : valueText(metric, observed),
      target: valueText(metric, target),
    });
  return (
    <>
      <p>{headline}</p>
      {min === undefined ? null : (
        <Facts>
          <Fact name={t('replicas')}>{t('range', { replicas, min, max })}</Fact>
          {metrics.map(({ metric, observed, target, isComplete }) => {
            const known = AUTOSCALE_METRICS.find((each) => each === metric);
            return (
              <Fact key={metric} name={known === undefined ? metric : t(`metrics.${known}`)}>
                {usageText(metric, observed, target)}
                {isComplete || observed === undefined ? null : (
                  <span className="text-muted"> {t('partial')}</span>
                )}
              </Fact>
            );
          })}
          <Fact name={t('windows')}>
            {t('windowValues', { up: duration(upWindowMs), down: duration(downWindowMs) })}
          </Fact>
          <Fact name={t('lastDecision')}>
            {last === undefined
              ? t('noDecision')
              : t.rich('decision', {
                  from: last.from,
                  to: last.to,
                  cause:
                    last.metric === undefined
                      ? t('outOfRange')
                      : usageText(last.metric, last.observed, last.target),
                  time: () => <RelTime atMs={last.atMs} />,
                })}
          </Fact>
        </Facts>
      )}
    </>
  );
}
