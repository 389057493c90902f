'use client';

import clsx from 'clsx';
import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';

import { isProblem, SEVERITY_STATES, type Health } from '../../live/health.ts';
import { useHealth } from '../../live/use-health.ts';
import type { EntryKey } from '../../navigation/sidebar.ts';
import { FAMILY_FILL, StateGlyph } from '../../ui/status/state-glyph.tsx';

const KINDS: Partial<Record<EntryKey, string>> = {
  stacks: 'stack',
  services: 'service',
  domains: 'domain',
  nodes: 'node',
  volumes: 'volume',
  backups: 'backup',
  notifications: 'channel',
};

/** Returns the worst problem of each object that an entry lists. The Health page lists the problems themselves. */
function problemsOf(entry: EntryKey, { findings, subjects }: Health): FindingView[] {
  const kind = KINDS[entry];
  if (kind === undefined) {
    return entry === 'health' ? findings.filter(isProblem) : [];
  }
  return [...subjects]
    .filter(([key]) => key.startsWith(`${kind}/`))
    .flatMap(([, subject]) => subject.findings.find(isProblem) ?? []);
}

/** Shows the number of problems next to an entry of the navigation. */
export function ProblemCount({
  entry,
  className = '',
}: {
  readonly entry: EntryKey;
  readonly className?: string;
}) {
  const t = useTranslations('shell');
  const health = useHealth();
  const problems = problemsOf(entry, health);
  const [worst] = problems;
  if (worst === undefined) {
    return entry === 'health' && health.status !== 'current' ? (
      <StateGlyph glyph="unknown" family="wait" className={className} />
    ) : null;
  }
  return (
    <span
      data-finding={worst.code}
      className={clsx(
        'rounded-full px-1.5 text-2xs leading-4 font-semibold text-bg figures',
        FAMILY_FILL[SEVERITY_STATES[worst.severity].family],
        className,
      )}
    >
      {problems.length}
      <span className="sr-only"> {t('badge')}</span>
    </span>
  );
}
