'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';
import type { SubjectKind } from '@skep/model';
import type { ViewState } from '@skep/reasons';

import { needsExplanation, SEVERITY_STATES, withHealth } from '../../live/health.ts';
import { useHealthOf } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { CommandLine } from '../../ui/controls/copy.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';

/** A failure of the network between the nodes can affect one object hundreds of times. */
const BANNERS_MAX = 5;

interface HealthBadgeProps {
  readonly kind: SubjectKind;
  readonly id: string;
  readonly observed: ViewState;
  readonly className?: string | undefined;
}

export function HealthBadge({ kind, id, observed, className }: HealthBadgeProps) {
  return <StateBadge state={withHealth(observed, useHealthOf(kind, id))} className={className} />;
}

/** Names the service that a finding of a stack is about. */
function Subject({ finding: { subject } }: { readonly finding: FindingView }) {
  return subject.kind === 'service' ? (
    <EntityLink href={routes.service({ name: subject.name })} className="mr-2">
      {subject.name}
    </EntityLink>
  ) : null;
}

/** Returns the line below a row of a list, or null if the row needs none. */
export function findingNote(
  finding: FindingView | undefined,
  { hasRemedy = false, hasSubject = false } = {},
): ReactNode {
  return finding === undefined || !needsExplanation(finding) ? null : (
    <p data-finding={finding.code} className="flex gap-1.5 text-xs text-muted">
      <span aria-hidden="true">└</span>
      <span className={`min-w-0 break-words text-text ${hasRemedy ? '' : 'sm:truncate'}`}>
        {hasSubject ? <Subject finding={finding} /> : null}
        {finding.headline} {hasRemedy ? finding.next : null}
      </span>
      <span className="max-sm:hidden">
        <RelTime atMs={finding.sinceMs} />
      </span>
    </p>
  );
}

/** Shows the recommended action and its command. */
export function NextStep({ why }: { readonly why: Pick<FindingView, 'next' | 'command'> }) {
  return (
    <div className="mt-1">
      <p className="break-words">{why.next}</p>
      {why.command === undefined ? null : <CommandLine command={why.command} />}
    </div>
  );
}

interface FindingBannersProps {
  readonly findings: readonly FindingView[];
  readonly actions?: (finding: FindingView) => ReactNode;
  readonly details?: (finding: FindingView) => ReactNode;
  readonly hasSubject?: boolean;
}

/** Shows the findings of a detail page with their remedies. */
export function FindingBanners({ findings, actions, details, hasSubject = false }: FindingBannersProps) {
  const shown = findings.filter(needsExplanation);
  return (
    <>
      {shown.slice(0, BANNERS_MAX).map((finding) => (
        <Banner
          key={finding.id}
          finding={finding.code}
          tone={SEVERITY_STATES[finding.severity].family}
          actions={actions?.(finding)}
        >
          <p className="break-words">
            {hasSubject ? <Subject finding={finding} /> : null}
            <span className="font-semibold">{finding.headline}</span>{' '}
            <span className="ml-1 text-xs text-muted">
              <RelTime atMs={finding.sinceMs} />
            </span>
          </p>
          <NextStep why={finding} />
          {details?.(finding)}
        </Banner>
      ))}
      <MoreFindings count={shown.length - BANNERS_MAX} />
    </>
  );
}

/** Links to the findings that a page omits. */
export function MoreFindings({ count }: { readonly count: number }) {
  const t = useTranslations('health');
  return count <= 0 ? null : (
    <p className="px-4 py-2">
      <EntityLink href={routes.health()}>{t('more', { count })}</EntityLink>
    </p>
  );
}
