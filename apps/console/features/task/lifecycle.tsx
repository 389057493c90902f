'use client';

import clsx from 'clsx';
import { useTranslations } from 'use-intl';

import { isEnded, type ViewState } from '@skep/reasons';

import { useNow } from '../../live/clock.ts';
import type { TaskRow } from '../../live/rows.ts';
import { Clock, RelTime, useDuration } from '../../ui/format/quantity.tsx';
import { useStateLabel } from '../../ui/status/state-badge.tsx';
import { FAMILY_FILL, FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';
import { STEPS, lifecycleOf } from './lifecycle-steps.ts';

/** Shows a task's lifecycle as a progress bar with its run time. Phones label only the current step. */
export function Lifecycle({ task, state }: { readonly task: TaskRow; readonly state: ViewState }) {
  const t = useTranslations('states.task');
  const label = useStateLabel();
  const l = useTranslations('task');
  const duration = useDuration();
  const { step: reached, untilRunningMs, runningMs } = lifecycleOf(task, useNow(1_000));
  const at = STEPS.indexOf(reached);
  const hasEnded = isEnded(task);
  return (
    <div>
      <ol className="relative flex overflow-x-auto" aria-label={l('lifecycle')}>
        {STEPS.map((step, index) => {
          const isPast = index < at || (index === at && hasEnded && state.family !== 'bad');
          const isCurrent = index === at && !hasEnded;
          const isEnd = index === at && hasEnded && state.family === 'bad';
          return (
            <li
              key={step}
              aria-current={isCurrent ? 'step' : undefined}
              className={clsx('min-w-20 flex-1', isCurrent ? 'max-sm:min-w-max' : 'max-sm:min-w-0')}
            >
              <span
                aria-hidden="true"
                className={clsx(
                  'block h-1.5 border-r-2 border-surface',
                  isEnd ? 'bg-bad' : isCurrent ? FAMILY_FILL[state.family] : isPast ? 'bg-ok/60' : 'bg-line',
                )}
              />
              <span
                className={clsx(
                  'mt-1.5 flex items-center gap-1.5 text-xs',
                  isCurrent
                    ? clsx('font-semibold', FAMILY_TEXT[state.family])
                    : clsx('max-sm:sr-only', !isPast && !isEnd && 'text-muted'),
                )}
              >
                {isCurrent ? <StateGlyph glyph={state.glyph} family={state.family} size={10} /> : null}
                {t(step)}
                {step !== 'running' || runningMs === undefined ? null : (
                  <span className="font-normal text-muted figures">{duration(runningMs)}</span>
                )}
              </span>
            </li>
          );
        })}
        {hasEnded ? (
          <li aria-current="step" className="min-w-24 flex-1 max-sm:min-w-max">
            <span aria-hidden="true" className={clsx('block h-1.5', FAMILY_FILL[state.family])} />
            <span
              className={clsx(
                'mt-1.5 flex items-center gap-1.5 text-xs font-semibold',
                FAMILY_TEXT[state.family],
              )}
            >
              <StateGlyph glyph={state.glyph} family={state.family} size={10} />
              {label(state)}
            </span>
          </li>
        ) : null}
      </ol>
      <p className="mt-3 text-xs text-muted">
        {l('createdAt')} <Clock atMs={task.createdAtMs} />
        {untilRunningMs === undefined
          ? null
          : ` · ${l(runningMs === undefined ? 'endedAfter' : 'startedAfter', { time: duration(untilRunningMs) })}`}{' '}
        · {l('lastChange')} <Clock atMs={task.status.atMs} /> (
        <RelTime atMs={task.status.atMs} />)
      </p>
    </div>
  );
}
