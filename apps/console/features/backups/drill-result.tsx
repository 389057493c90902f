'use client';

import { useTranslations } from 'use-intl';

import type { ViewState } from '@skep/reasons';

import { RelTime } from '../../ui/format/quantity.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import type { Backup } from './backup-state.ts';

type Drill = NonNullable<Backup['drill']>;

const OUTCOMES = {
  passed: { family: 'ok', glyph: 'complete', label: 'drill.passed' },
  failed: { family: 'bad', glyph: 'failed', label: 'drill.failed' },
  inconclusive: { family: 'warn', glyph: 'attention', label: 'drill.inconclusive' },
} as const satisfies Record<Drill['outcome'], ViewState>;

export function DrillResult({ drill }: { readonly drill: Pick<Drill, 'atMs' | 'outcome'> }) {
  return (
    <span className="flex flex-wrap items-center gap-x-2">
      <StateBadge state={OUTCOMES[drill.outcome]} />
      <span className="text-muted">
        <RelTime atMs={drill.atMs} />
      </span>
    </span>
  );
}

/** Lists the outcome for each volume, and whether a check command tested its files. */
export function DrilledVolumes({ drill }: { readonly drill: Drill }) {
  const t = useTranslations('backups');
  return (
    <ul className="mt-1 space-y-1">
      {drill.volumes.map(({ node, name, outcome, isChecked, error }) => (
        <li key={`${node}/${name}`} className="flex flex-wrap items-center gap-x-3">
          <StateBadge state={OUTCOMES[outcome]} />
          <span className="break-all">
            {name} ({node})
          </span>
          <span className="min-w-0 break-words text-muted">
            {error ?? (isChecked === true ? t('drillChecked') : t('drillUnchecked'))}
          </span>
        </li>
      ))}
    </ul>
  );
}
