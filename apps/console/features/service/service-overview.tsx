'use client';

import clsx from 'clsx';
import { Suspense } from 'react';
import { useTranslations } from 'use-intl';

import { taskState, type ServiceSummary, type Slot } from '@skep/reasons';

import { routeLabelsOf, type Domains } from '../../api/use-domains.ts';
import { useServiceUsage } from '../../api/use-usage.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { ImageName } from '../../components/cluster/service-cells.tsx';
import { ContainerGauges } from '../../components/cluster/usage-gauges.tsx';
import { useServiceExplanation, useTaskHeadline } from '../../components/cluster/use-explanations.ts';
import { TaskActions } from '../../components/tasks/task-actions.tsx';
import { useNodeOf } from '../../live/live.tsx';
import { nodeName, taskName, type ServiceRow, type TaskRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyNamed } from '../../ui/browser/lazy.tsx';
import { LinkButton } from '../../ui/controls/button.tsx';
import { CopyButton } from '../../ui/controls/copy.tsx';
import { Bytes, Cpus, RelTime, useDuration } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Banner, Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { useStateLabel } from '../../ui/status/state-badge.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';
import { Remedies } from '../task/remedies.tsx';
import { WhyDetails } from '../task/why-card.tsx';
import { RolloutStrip } from './rollout/rollout-strip.tsx';
import { UpdatePolicy } from './rollout/update-policy.tsx';

const ServiceDrift = lazyNamed(async () => (await import('./service-drift.tsx')).ServiceDrift);
const ServiceDomains = lazyNamed(async () => (await import('../domains/service-domains.tsx')).ServiceDomains);
const ServiceAutoscale = lazyNamed(
  async () => (await import('./autoscale/service-autoscale.tsx')).ServiceAutoscale,
);
const ServiceRedeploy = lazyNamed(
  async () => (await import('./redeploy/service-redeploy.tsx')).ServiceRedeploy,
);

const ServiceSchedule = lazyNamed(
  async () => (await import('./schedule/service-schedule.tsx')).ServiceSchedule,
);

const HISTORY_DOTS = 5;
const SLOTS_MAX = 120;

interface ServiceOverviewProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
}

interface OverviewTabProps extends ServiceOverviewProps {
  readonly domains: Domains;
  readonly isRemoved: boolean;
}

/** Tab that shows a service's problems, update, domains, usage, slots and main settings. */
export function ServiceOverview({ service, summary, domains, isRemoved }: OverviewTabProps) {
  const t = useTranslations('service');
  const s = useTranslations('services');
  const usage = useServiceUsage(service.id);
  const measured = usage.of(service.id);
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <Culprit summary={summary} />
      <RolloutStrip service={service} summary={summary} />
      {summary.healthy === 0 || (usage.isSettled && measured?.usage === undefined) ? null : (
        <ContainerGauges
          usage={measured?.usage}
          resources={service.spec.task.resources}
          tasks={measured?.tasksMeasured ?? summary.healthy}
        />
      )}
      {isRemoved || routeLabelsOf(service).length === 0 ? null : (
        <Suspense>
          <ServiceDomains serviceId={service.id} query={domains} />
        </Suspense>
      )}
      {isRemoved || !summary.isJob ? null : (
        <Suspense>
          <ServiceSchedule key={service.id} service={service} summary={summary} />
        </Suspense>
      )}
      <div className="grid items-start gap-4 lg:grid-cols-[minmax(0,3fr)_minmax(0,2fr)]">
        <div className="min-w-0 space-y-4">
          <Panel
            title={t('slots')}
            isFlush
            actions={
              <span className="flex items-center gap-3 pr-2">
                <SlotBar
                  slots={summary.bar}
                  label={s('tasksOf', { healthy: summary.healthy, desired: summary.desired })}
                  className="w-32"
                />
                <span className="figures">
                  {summary.healthy}
                  <span className="text-muted">/{summary.desired}</span>
                </span>
              </span>
            }
          >
            <Slots summary={summary} />
          </Panel>
          {isRemoved ? null : (
            <Suspense>
              <ServiceAutoscale key={`autoscale ${service.id}`} service={service} />
              <ServiceRedeploy key={service.id} service={service} />
            </Suspense>
          )}
        </div>
        <div className="min-w-0 space-y-4">
          <Panel title={t('details')}>
            <RunFacts service={service} summary={summary} />
          </Panel>
          {summary.stack === undefined ? null : (
            <Suspense>
              <ServiceDrift service={service} stack={summary.stack} />
            </Suspense>
          )}
        </div>
      </div>
    </div>
  );
}

function Culprit({ summary }: { readonly summary: ServiceSummary }) {
  const t = useTranslations('service');
  const why = useServiceExplanation()(summary);
  const { culprit } = summary;
  return culprit === undefined ? null : (
    <Banner
      tone={summary.state.family === 'bad' ? 'bad' : 'warn'}
      actions={
        <>
          <Remedies task={culprit} />
          <LinkButton href={routes.task({ id: culprit.id })}>{t('explain')}</LinkButton>
        </>
      }
    >
      <p className="font-semibold break-words">{why?.headline}</p>
      <p className="text-muted">
        {t('culprit', { slot: culprit.slot })} <RelTime atMs={culprit.status.atMs} />
      </p>
      {why === undefined ? null : <WhyDetails task={culprit} why={why} />}
    </Banner>
  );
}

function Slots({ summary }: { readonly summary: ServiceSummary }) {
  const t = useTranslations('service');
  const nodeOf = useNodeOf();
  if (summary.slots.length === 0) {
    return <p className="px-4 py-6 text-muted">{t('noTasks')}</p>;
  }
  return (
    <ul className="divide-y divide-line/60">
      {summary.slots.slice(0, SLOTS_MAX).map((slot) => (
        <SlotLine key={slot.key} slot={slot} nodeOf={nodeOf} />
      ))}
      {summary.slots.length > SLOTS_MAX ? (
        <li className="px-4 py-2 text-muted">
          {t('moreSlots', { count: summary.slots.length - SLOTS_MAX })}
        </li>
      ) : null}
    </ul>
  );
}

interface SlotLineProps {
  readonly slot: Slot;
  readonly nodeOf: ReturnType<typeof useNodeOf>;
}

function SlotLine({ slot, nodeOf }: SlotLineProps) {
  const label = useStateLabel();
  const why = useTaskHeadline();
  const stateOf = useTaskState();
  const t = useTranslations('service');
  const task = slot.current ?? slot.history[0];
  if (task === undefined) {
    return null;
  }
  const node = task.nodeId === undefined ? undefined : nodeOf(task.nodeId);
  const state = stateOf(task, node);
  const isExplained = state.family === 'bad' || (state.family !== 'ok' && task.status.reason !== undefined);
  return (
    <li className="grid min-h-8 grid-cols-[3rem_11rem_minmax(0,1fr)_auto] items-center gap-x-3 px-4 py-1 max-sm:grid-cols-[2.25rem_1fr_auto]">
      <EntityLink href={routes.task({ id: task.id })} className="mono py-0.5">
        {slot.slot > 0 ? `.${String(slot.slot)}` : t('task')}
      </EntityLink>
      <span className={clsx('inline-flex items-center gap-1.5 font-medium', FAMILY_TEXT[state.family])}>
        <StateGlyph glyph={state.glyph} family={state.family} />
        {label(state)}
      </span>
      <span className="min-w-0 truncate max-sm:hidden">
        {node === undefined ? (
          <span className="text-muted">{t('noNode')}</span>
        ) : (
          <NodeLink name={nodeName(node)} id={node.id} className="font-normal!" />
        )}
      </span>
      <span className="flex items-center gap-3 text-xs text-muted">
        <HistoryDots history={slot.history} />
        <RelTime atMs={task.status.atMs} />
        <span className="-my-1">
          <TaskActions task={task} name={taskName(task, node)} />
        </span>
      </span>
      {!isExplained ? null : (
        <p className="col-span-full text-xs break-words text-muted">
          <span aria-hidden="true">└ </span>
          {why(task)}
        </p>
      )}
    </li>
  );
}

/** Shows the states of a slot's last five tasks, oldest first. Hidden on a phone to leave space for the actions. */
function HistoryDots({ history }: { readonly history: readonly TaskRow[] }) {
  const t = useTranslations('service');
  const label = useStateLabel();
  const shown = history.slice(0, HISTORY_DOTS).toReversed();
  if (shown.length === 0) {
    return null;
  }
  return (
    <span
      role="img"
      aria-label={t('attempts', { list: shown.map((task) => label(taskState(task))).join(', ') })}
      className="flex items-center gap-1 max-sm:hidden"
    >
      {shown.map((task) => {
        const state = taskState(task);
        return <StateGlyph key={task.id} glyph={state.glyph} family={state.family} size={9} />;
      })}
    </span>
  );
}

function RunFacts({ service, summary }: ServiceOverviewProps) {
  const t = useTranslations('service');
  const duration = useDuration();
  const { spec } = service;
  const { container, resources, restart, placement } = spec.task;
  const digest = container.image.split('@')[1];
  return (
    <Facts>
      <Fact name={t('image')}>
        <span className="inline-flex max-w-full items-center gap-1">
          <span className="min-w-0 break-all *:whitespace-normal">
            <ImageName image={container.image} max={38} />
          </span>
          <CopyButton text={container.image} label={t('copyImage')} className="-my-1" />
        </span>
      </Fact>
      {digest === undefined ? null : (
        <Fact name={t('digest')}>
          <code className="text-muted">{digest.slice(0, 19)}…</code>
        </Fact>
      )}
      <Fact name={t('mode')}>
        {spec.mode.type === 'replicated'
          ? t('modeReplicated', { count: spec.mode.replicas })
          : t(`modes.${spec.mode.type}`)}
      </Fact>
      {summary.stack === undefined ? null : (
        <Fact name={t('stack')}>
          <EntityLink href={routes.stack({ name: summary.stack })}>{summary.stack}</EntityLink>
        </Fact>
      )}
      <Fact name={t('reserved')}>
        <Amounts {...resources?.reservations} none={t('none')} />
      </Fact>
      <Fact name={t('limits')}>
        <Amounts {...resources?.limits} none={t('noLimit')} />
      </Fact>
      <Fact name={t('restart')}>
        {t(`restartOn.${restart?.condition ?? (summary.isJob ? 'on-failure' : 'any')}`, {
          delay: duration((restart?.delayNs ?? 5e9) / 1e6),
        })}
      </Fact>
      {(placement?.constraints ?? []).length === 0 ? null : (
        <Fact name={t('constraints')}>
          {(placement?.constraints ?? []).map((constraint) => (
            <code key={constraint} className="block">
              {constraint}
            </code>
          ))}
        </Fact>
      )}
      {summary.isJob ? null : (
        <Fact name={t('update')}>
          <UpdatePolicy spec={spec} policy={spec.update} />
        </Fact>
      )}
      <Fact name={t('created')}>
        <RelTime atMs={service.createdAtMs} />
      </Fact>
      <Fact name={t('changed')}>
        <RelTime atMs={service.updatedAtMs} />
      </Fact>
    </Facts>
  );
}

interface AmountsProps {
  readonly nanoCpus?: number | undefined;
  readonly memoryBytes?: number | undefined;
  readonly none: string;
}

function Amounts({ nanoCpus, memoryBytes, none }: AmountsProps) {
  if (nanoCpus === undefined && memoryBytes === undefined) {
    return <span className="text-muted">{none}</span>;
  }
  return (
    <span className="space-x-2">
      {nanoCpus === undefined ? null : <Cpus nanos={nanoCpus} />}
      {memoryBytes === undefined ? null : <Bytes value={memoryBytes} />}
    </span>
  );
}
