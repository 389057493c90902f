'use client';

import type { ReactNode } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import { useBytesText } from '../../ui/format/quantity.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { STEP_FILL } from './task-tile.tsx';
import { LEGEND, OFF_VERSION, ON_VERSION, SCALES, type ColourBy, type Step } from './tiles.ts';

function Sample({ step, children }: { readonly step: Step; readonly children: ReactNode }) {
  return (
    <li className="inline-flex items-center gap-1.5">
      <span aria-hidden="true" className={`size-3 rounded-[3px] ${STEP_FILL[step]}`} />
      {children}
    </li>
  );
}

function Scale({ by }: { readonly by: 'cpu' | 'memory' }) {
  const t = useTranslations('map');
  const format = useFormatter();
  const bytes = useBytesText();
  const amount = (value: number) => (by === 'cpu' ? format.number(value) : bytes(value));
  const [, ...bounds] = SCALES[by];
  return (
    <>
      <Sample step={0}>{t('below', { amount: amount(bounds[0]) })}</Sample>
      {bounds.map((from, at) => (
        <Sample key={from} step={(at + 1) as Step}>
          {t(`from.${by}`, { amount: amount(from) })}
        </Sample>
      ))}
    </>
  );
}

export function Legend({ by }: { readonly by: ColourBy }) {
  const t = useTranslations('map');
  const states = useTranslations('states');
  return (
    <ul
      aria-label={t('legend')}
      className="no-pulse flex flex-wrap items-center gap-x-4 gap-y-1 px-4 pb-3 text-xs text-muted sm:px-6"
    >
      {by === 'state'
        ? LEGEND.map(([glyph, family, label]) => (
            <li key={label} className="inline-flex items-center gap-1.5">
              <StateGlyph glyph={glyph} family={family} size={11} />
              {states(label)}
            </li>
          ))
        : null}
      {by === 'cpu' || by === 'memory' ? <Scale by={by} /> : null}
      {by === 'version' ? (
        <>
          <Sample step={ON_VERSION}>{t('currentRevision')}</Sample>
          <Sample step={OFF_VERSION}>{t('earlierRevision')}</Sample>
        </>
      ) : null}
      {by === 'service' ? <li>{t('byService')}</li> : null}
      <li className="inline-flex items-center gap-1.5">
        <span aria-hidden="true" className="h-3 w-0.5 rounded-full bg-text" />
        {t('reserved')}
      </li>
    </ul>
  );
}
