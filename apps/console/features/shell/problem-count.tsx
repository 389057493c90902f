'use client';

import clsx from 'clsx';
import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';

import { isProblem, SEVERITY_STATES, type Health } from '../../live/health.ts';
import { useHealth } from '../../live/use-health.ts';
import type { PageEntry, PageName } from '../../navigation/pages.ts';
import { FAMILY_FILL, StateGlyph } from '../../ui/status/state-glyph.tsx';

const KINDS: Partial<Record<PageName, string>> = {
  overview: 'stack',
  services: 'service',
  domains: 'domain',
  nodes: 'node',
  volumes: 'volume',
  backups: 'backup',
  notifications: 'channel',
};

/** Returns the worst problem of each object that a page lists. The Health page lists the problems themselves. */
function problemsOf(page: PageName, { findings, subjects }: Health): FindingView[] {
  const kind = KINDS[page];
  if (kind === undefined) {
    return page === 'health' ? findings.filter(isProblem) : [];
  }
  return [...subjects]
    .filter(([key]) => key.startsWith(`${kind}/`))
    .flatMap(([, subject]) => subject.findings.find(isProblem) ?? []);
}

interface ProblemCountProps {
  readonly pages: readonly Pick<PageEntry, 'name'>[];
  readonly className?: string;
}

/** Shows the number of problems on some pages, next to their entry in the navigation. */
export function ProblemCount({ pages, className = '' }: ProblemCountProps) {
  const t = useTranslations('shell');
  const health = useHealth();
  // A stack has the problems of its services, and the Health page has all of them.
  const ids = new Set(pages.flatMap(({ name }) => problemsOf(name, health)).map(({ id }) => id));
  const problems = health.findings.filter(({ id }) => ids.has(id));
  const [worst] = problems;
  if (worst === undefined) {
    return pages.some(({ name }) => name === 'health') && health.status !== 'current' ? (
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
