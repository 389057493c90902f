'use client';

import { runsInProgress } from '@skep/model/schedule-labels';
import { useTranslations } from 'use-intl';

import type { ResponseOf } from '@skep/contract';
import { principalName, type ServiceSummary } from '@skep/reasons';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { routes } from '../../../navigation/routes.ts';
import { Button, LinkButton } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { DateTime, RelTime, useDuration } from '../../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../../ui/layout/panel.tsx';
import { Pending } from '../../../ui/layout/states.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { RunHistory } from './run-history.tsx';
import type { ScheduleQuery } from './use-schedule.ts';

interface ScheduleProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
}

/** Panel with the schedule of a job, its next runs and its history. */
export function ServiceSchedule({
  service,
  summary,
  query,
}: ScheduleProps & { readonly query: ScheduleQuery }) {
  const t = useTranslations('jobSchedule');
  const hasSchedule = service.schedule !== undefined;
  return (
    <Panel title={t('title')} isFlush>
      <div className="flex flex-wrap items-center gap-2 px-4 py-3">
        {hasSchedule ? (
          <Operations service={service} summary={summary} />
        ) : (
          <p className="flex-1 text-muted">{t('none')}</p>
        )}
        <LinkButton href={routes.service({ name: service.spec.name, tab: 'schedule' })}>
          {t(hasSchedule ? 'edit' : 'add')}
        </LinkButton>
      </div>
      {hasSchedule ? <Details name={service.spec.name} query={query} /> : null}
    </Panel>
  );
}

function Operations({ service: { id, spec, schedule }, summary }: ScheduleProps) {
  const t = useTranslations('jobSchedule');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.operate');
  const params = { service: id };
  const isStopped = schedule?.suspended !== undefined || summary.state.label === 'service.clockBehind';
  const toggle = useMutation(() => syncedCall(isStopped ? 'resumeSchedule' : 'suspendSchedule', { params }));
  const run = useConfirmation(() => ({
    title: t('runTitle', { name: spec.name }),
    text: t('runText'),
    confirm: t('runNow'),
    command: `swarm schedule run ${spec.name}`,
    act: async () => {
      await syncedCall('runSchedule', { params });
    },
  }));
  const cancel = useConfirmation((number: number) => ({
    title: t('cancelTitle', { name: spec.name, run: number }),
    text: t('cancelText'),
    confirm: t('cancelConfirm'),
    command: `swarm schedule cancel --run ${String(number)} ${spec.name}`,
    act: async () => {
      await syncedCall('cancelSchedule', { params, query: { run: number } });
    },
  }));
  return (
    <>
      <Button blocked={blocked} onClick={() => run.open()}>
        {t('runNow')}
      </Button>
      {runsInProgress(schedule).map(({ number }) => (
        <Button key={number} blocked={blocked} onClick={() => cancel.open(number)}>
          {t('cancelRun', { run: number })}
        </Button>
      ))}
      <Button busy={toggle.isBusy} blocked={blocked} onClick={() => void toggle.run()}>
        {t(isStopped ? 'resume' : 'suspend')}
      </Button>
      <InlineProblem error={toggle.error} />
      {run.dialog}
      {cancel.dialog}
    </>
  );
}

function Details({ name, query }: { readonly name: string; readonly query: ScheduleQuery }) {
  const t = useTranslations('jobSchedule');
  if (query.data === undefined || query.error !== undefined) {
    return <Pending query={query} errorTitle={t('failed')} rows={3} />;
  }
  const { runs } = query.data;
  return (
    <>
      <Settings schedule={query.data} />
      <div className="border-t border-line/60">
        {runs.length === 0 ? (
          <p className="px-4 py-3 text-muted">{t('noRuns')}</p>
        ) : (
          <RunHistory name={name} runs={runs} />
        )}
      </div>
    </>
  );
}

function Settings({ schedule }: { readonly schedule: ResponseOf<'getSchedule'> }) {
  const t = useTranslations('jobSchedule');
  const duration = useDuration();
  const { cron, timeZone, concurrency, deadlineMs, timeoutMs, suspended, nextTicksMs } = schedule;
  return (
    <div className="grid items-start gap-4 px-4 pb-3 lg:grid-cols-2">
      <Facts>
        <Fact name={t('cron')}>
          <code className="font-mono">{cron}</code>
        </Fact>
        <Fact name={t('timeZone')}>{timeZone}</Fact>
        <Fact name={t('concurrency')}>{t(`policies.${concurrency}`)}</Fact>
        <Fact name={t('deadline')}>{duration(deadlineMs)}</Fact>
        <Fact name={t('timeout')}>{timeoutMs === undefined ? t('noTimeout') : duration(timeoutMs)}</Fact>
      </Facts>
      <Facts>
        <Fact name={t('next')}>
          {suspended === undefined
            ? null
            : t.rich('suspendedBy', {
                name: principalName(suspended.by),
                time: () => <RelTime atMs={suspended.sinceMs} />,
              })}
          {suspended === undefined && nextTicksMs.length === 0 ? t('onRequest') : null}
          {nextTicksMs.map((atMs) => (
            <p key={atMs}>
              <DateTime atMs={atMs} />
            </p>
          ))}
        </Fact>
      </Facts>
    </div>
  );
}
