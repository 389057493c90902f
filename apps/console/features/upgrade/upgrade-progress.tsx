'use client';

import { useFormatter, useTranslations } from 'use-intl';

import type { UpgradeView } from '@skep/contract';

import { RelTime } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { stepState } from './upgrade-state.ts';

/** Shows an upgrade's progress and, if it is paused, the failed node, the error and the options. */
export function UpgradeProgress({ upgrade }: { readonly upgrade: UpgradeView }) {
  const t = useTranslations('upgrade');
  const { nodes, packages, state, startedAtMs } = upgrade;
  const done = nodes.filter(({ step }) => step === 'done').length;
  const label = t('progress', { done, total: nodes.length });
  return (
    <section aria-label={t('upgrade')} className="space-y-4">
      <div className="rounded-md border border-line bg-surface px-4 py-3">
        <div className="flex flex-wrap items-baseline justify-between gap-x-6 gap-y-1">
          <h2 className="text-md font-semibold">
            {t(state === 'paused' ? 'stoppedTitle' : 'upgradingTo', { version: packages[0]?.version ?? '' })}
          </h2>
          <span className="text-muted">
            <span role="status" className="text-text figures">
              {label}
            </span>
            {' · '}
            {t('started')} <RelTime atMs={startedAtMs} />
          </span>
        </div>
        <SlotBar
          size="large"
          slots={nodes.map((node) => stepState(node).family)}
          label={label}
          className="my-2.5"
        />
        <CurrentStep upgrade={upgrade} />
      </div>
      {state === 'paused' ? <PausedBanner upgrade={upgrade} /> : null}
    </section>
  );
}

/** Describes the current step. */
function CurrentStep({ upgrade: { nodes, state } }: { readonly upgrade: UpgradeView }) {
  const t = useTranslations('upgrade');
  const format = useFormatter();
  const preparing = nodes.filter(({ step }) => step === 'waiting' || step === 'fetching').length;
  const busy = nodes.filter(
    ({ step, failure }) => failure === undefined && (step === 'installing' || step === 'watching'),
  );
  const names = format.list(busy.map(({ name }) => name));
  return (
    <p className="text-muted">
      {state === 'paused'
        ? t('pausedText')
        : preparing > 0
          ? t('preparing', { count: nodes.length - preparing, total: nodes.length })
          : names === ''
            ? t('waitingForHealth')
            : t('inProgress', { names })}
    </p>
  );
}

function PausedBanner({ upgrade: { nodes } }: { readonly upgrade: UpgradeView }) {
  const t = useTranslations('upgrade');
  const hasStarted = nodes.some(
    ({ step }) => step === 'installing' || step === 'watching' || step === 'done',
  );
  return (
    <Banner tone="bad" role="alert">
      {nodes.map(({ nodeId, name, failure }) =>
        failure === undefined ? null : (
          <div key={nodeId} className="mb-2">
            <p className="font-semibold">{t('stoppedAt', { name })}</p>
            <p className="break-words whitespace-pre-wrap">{failure}</p>
          </div>
        ),
      )}
      <p className="text-muted">{t(hasStarted ? 'mixedVersions' : 'nothingChanged')}</p>
      <p className="text-muted">{t(hasStarted ? 'nextStepsPartial' : 'nextSteps')}</p>
    </Banner>
  );
}
