'use client';

import clsx from 'clsx';
import { useFormatter, useTranslations } from 'use-intl';

import type { StagedUpdateView } from '@skep/contract';
import type { StagedUpdate } from '@skep/model';
import { isUpdatePaused } from '@skep/model/service-revisions';
import { FULL_WEIGHT } from '@skep/model/staged-update';
import { updateStrategyOf } from '@skep/model/update-strategy';
import { pausedBy, type ServiceSummary } from '@skep/reasons';

import { call, useSyncedCall } from '../../../api/call.ts';
import type { Domains } from '../../../api/use-domains.ts';
import { usePolling } from '../../../api/use-polling.ts';
import { isAsleep, type ServiceRow } from '../../../live/rows.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { useConfirmation } from '../../../ui/dialogs/use-confirmation.tsx';
import { Clock, useDuration } from '../../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../../ui/layout/panel.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { StateBadge } from '../../../ui/status/state-badge.tsx';
import { StateGlyph } from '../../../ui/status/state-glyph.tsx';
import { DomainLink } from '../../domains/domain-cells.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { PauseButton } from '../rollout/rollout-controls.tsx';
import { stepsOf } from './stage.ts';

const POLL_MS = 2_000;

const STEP_STYLES = {
  done: { glyph: 'complete', family: 'ok' },
  current: { glyph: 'updating', family: 'go' },
  next: { glyph: 'pending', family: 'off' },
} as const;

interface StageProps {
  readonly service: ServiceRow;
  readonly stage: StagedUpdate;
}

interface StageStripProps extends StageProps {
  readonly summary: ServiceSummary;
  readonly domains: Domains;
}

/** Shows a canary or blue-green update: its steps, the traffic of both revisions, and its controls. */
export function StageStrip({ summary, domains, ...props }: StageStripProps) {
  const t = useTranslations('traffic');
  const { strategy, weight, keepUntilMs = 0 } = props.stage;
  const title = t(`titles.${strategy}`);
  const isSwitched = weight === FULL_WEIGHT;
  return (
    <section aria-label={title} className="rounded-md border border-line bg-surface">
      <header className="flex flex-wrap items-center gap-x-4 gap-y-2 px-4 py-2">
        <h2 className="font-semibold">{title}</h2>
        <StateBadge
          state={isSwitched ? { family: 'ok', glyph: 'complete', label: 'rollout.completed' } : summary.state}
        />
        <span className="flex-1" />
        <Controls {...props} />
      </header>
      <div className="border-t border-line px-4 py-3">
        {isSwitched ? (
          <p role="status">{t.rich('switched', { time: () => <Clock atMs={keepUntilMs} /> })}</p>
        ) : (
          <Progress {...props} domains={domains} />
        )}
      </div>
    </section>
  );
}

function Controls({ service, stage }: StageProps) {
  const t = useTranslations('traffic');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.operate');
  const { name } = service.spec;
  // The version is that of the click, so a confirmation cannot apply to a later revision.
  const confirmation = useConfirmation((verb: 'promote' | 'abort' | 'rollback', version: number) => ({
    title: t(`actions.${verb}.title`, { name }),
    text: t(`actions.${verb}.text`),
    confirm: t(`actions.${verb}.confirm`),
    tone: verb === 'promote' ? 'primary' : 'danger',
    command: `swarm service ${verb === 'promote' ? verb : 'rollback'} ${name}`,
    act: async () => {
      const request = { params: { service: service.id }, query: { version } };
      await (verb === 'promote'
        ? syncedCall('promoteRollout', request)
        : syncedCall('rollbackService', { ...request, body: {} }));
    },
  }));
  const isSwitched = stage.weight === FULL_WEIGHT;
  const back = isSwitched ? 'rollback' : 'abort';
  return (
    <span className="flex flex-wrap items-center gap-2 max-sm:basis-full max-sm:*:grow">
      {isSwitched ? null : <PauseButton service={service} />}
      <Button blocked={blocked} onClick={() => confirmation.open(back, service.version)}>
        {t(`actions.${back}.confirm`)}
      </Button>
      {isSwitched ? null : (
        <Button
          tone={stage.waitsFor === 'promotion' ? 'primary' : 'plain'}
          blocked={
            blocked ?? (stage.promotedBy === undefined ? undefined : t('promoted', { by: stage.promotedBy }))
          }
          onClick={() => confirmation.open('promote', service.version)}
        >
          {t('actions.promote.confirm')}
        </Button>
      )}
      {confirmation.dialog}
    </span>
  );
}

function Progress({ service, stage, domains }: StageProps & Pick<StageStripProps, 'domains'>) {
  const t = useTranslations('traffic');
  const c = useTranslations('common');
  const { data, error } = usePolling(
    [service.id, stage.specVersion, stage.weight, stage.target].join(),
    (signal) => call('getRollout', { params: { service: service.id }, signal }),
    POLL_MS,
  );
  // Outdated measurements would be misleading.
  const { tasks, analysis } = (error === undefined ? data?.stage : undefined) ?? {};
  const { steps = [], testDomain } = updateStrategyOf(service.spec) ?? {};
  const link = domains.data?.find(({ host }) => host === testDomain);
  return (
    <div className="grid items-start gap-x-8 gap-y-3 lg:grid-cols-2">
      <div className="min-w-0 space-y-3">
        <Steps weights={steps} stage={stage} />
        <Wait service={service} stage={stage} />
        <InlineProblem error={error} />
        <Facts>
          {error === undefined ? (
            <Fact name={t('newTasks')}>{tasks === undefined ? c('loading') : t('ready', tasks)}</Fact>
          ) : null}
          {analysis === undefined ? null : <StepFacts analysis={analysis} />}
          {testDomain === undefined ? null : (
            <Fact name={t('fields.testDomain.label')}>
              {link === undefined ? <code>{testDomain}</code> : <DomainLink item={link} />}
            </Fact>
          )}
        </Facts>
      </div>
      {analysis === undefined ? null : <Comparison analysis={analysis} weight={stage.weight} />}
    </div>
  );
}

function Steps({ weights, stage }: Pick<StageProps, 'stage'> & { readonly weights: readonly number[] }) {
  const t = useTranslations('traffic');
  return (
    <ol aria-label={t('fields.steps.label')} className="flex flex-wrap gap-2">
      {stepsOf(weights, stage).map(({ weight, state }) => (
        <li
          key={weight}
          aria-current={state === 'current' ? 'step' : undefined}
          className={clsx(
            'inline-flex h-7 items-center gap-1.5 rounded-sm border px-2.5 figures',
            state === 'current' ? 'border-accent font-semibold' : 'border-line text-muted',
          )}
        >
          <StateGlyph {...STEP_STYLES[state]} />
          {weight === FULL_WEIGHT ? t('switch') : t('percent', { weight })}
          {state === 'done' ? <span className="sr-only">{t('stepDone')}</span> : null}
        </li>
      ))}
    </ol>
  );
}

function Wait({ service, stage: { waitsFor, weight } }: StageProps) {
  const t = useTranslations('traffic');
  const s = useTranslations('service.rolloutWait');
  const by = pausedBy(service);
  const paused = by === undefined ? s('paused') : s('pausedBy', { by });
  const wait = isAsleep(service) || waitsFor === 'cleanup' ? undefined : t(`waits.${waitsFor}`);
  return (
    <p role="status">
      {t('share', { weight })} {isUpdatePaused(service) ? paused : wait}
    </p>
  );
}

interface AnalysisProps {
  readonly analysis: NonNullable<StagedUpdateView['analysis']>;
}

function StepFacts({ analysis: { remainingMs, minRequests, canary } }: AnalysisProps) {
  const t = useTranslations('traffic');
  const duration = useDuration();
  return (
    <>
      {remainingMs === 0 ? null : (
        <Fact name={t('remaining')}>{duration(Math.ceil(remainingMs / 1_000) * 1_000)}</Fact>
      )}
      {canary.responses >= minRequests ? null : (
        <Fact name={t('responses')}>{t('needed', { count: canary.responses, minRequests })}</Fact>
      )}
    </>
  );
}

function Comparison({ analysis: { lastGood, canary }, weight }: AnalysisProps & { readonly weight: number }) {
  const t = useTranslations('traffic');
  const format = useFormatter();
  const row = (name: string, text: (traffic: typeof canary) => string) => (
    <tr className="border-t border-line/60">
      <th scope="row" className="py-1.5 text-left font-normal text-muted">
        {name}
      </th>
      <td>{text(lastGood)}</td>
      <td>{text(canary)}</td>
    </tr>
  );
  return (
    <table className="w-full text-right figures">
      <caption className="sr-only">{t('comparison')}</caption>
      <thead>
        <tr className="*:pb-1.5 *:font-medium">
          <th scope="col" className="text-left">
            {t('thisStep')}
          </th>
          <th scope="col">{t('lastGood', { weight: FULL_WEIGHT - weight })}</th>
          <th scope="col">{t('canary', { weight })}</th>
        </tr>
      </thead>
      <tbody>
        {row(t('responses'), ({ responses }) => format.number(responses))}
        {row(t('errors'), ({ responses, errors }) =>
          t('errorCount', { errors, percent: (100 * errors) / Math.max(1, responses) }),
        )}
        {row(t('latency'), ({ latencyP95Ms: ms }) =>
          ms === undefined ? t('noData') : t('latencyMs', { ms }),
        )}
      </tbody>
    </table>
  );
}
