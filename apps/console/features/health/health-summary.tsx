'use client';

import { useTranslations } from 'use-intl';

import { overallState } from '../../live/health.ts';
import { useHealth } from '../../live/use-health.ts';
import { Banner } from '../../ui/layout/panel.tsx';
import { toProblem, useProblemText } from '../../ui/status/problem.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';

const SEVERITIES = ['error', 'warning', 'unknown'] as const;

/** Shows the cluster's health in one line. */
export function HealthHeadline({ healthyText }: { readonly healthyText: string }) {
  const t = useTranslations('health');
  const health = useHealth();
  const { family, glyph } = overallState(health);
  const counts = SEVERITIES.flatMap((severity) => {
    const count = health.findings.filter((finding) => finding.severity === severity).length;
    return count === 0 ? [] : t(`counts.${severity}`, { count });
  });
  const parts = health.status === 'current' ? counts : [t(`status.${health.status}`), ...counts];
  return (
    <span className={`flex items-center gap-2.5 ${FAMILY_TEXT[family]}`}>
      <StateGlyph glyph={glyph} family={family} size={16} />
      {parts.length === 0 ? healthyText : parts.join(', ')}
    </span>
  );
}

/** Explains why the findings are outdated or incomplete. */
export function HealthNotice() {
  const t = useTranslations('health');
  const problemText = useProblemText();
  const { status, error } = useHealth();
  return status === 'current' || status === 'loading' ? null : (
    <Banner tone="wait" role="status">
      {t(`notices.${status}`)} {error === undefined ? null : problemText(toProblem(error))}
    </Banner>
  );
}
