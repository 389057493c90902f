'use client';

import { useTranslations } from 'use-intl';

import { nodeState, type Problem } from '@skep/reasons';

import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import { useServiceHeadline, useExplainFinding } from '../../components/cluster/use-explanations.ts';
import { nodeName } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { useStateLabel } from '../../ui/status/state-badge.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';

const SHOWN_MAX = 8;

function NodeLine({ problem }: { readonly problem: Extract<Problem, { kind: 'manager' | 'node' }> }) {
  const t = useTranslations('overview');
  const label = useStateLabel();
  const describe = useExplainFinding();
  const { node, cause } = problem;
  const href = routes.node({ name: nodeName(node), id: node.id });
  return (
    <>
      <div className="min-w-0 flex-1">
        <p>
          <EntityLink href={href}>{nodeName(node)}</EntityLink>{' '}
          <span className={FAMILY_TEXT[problem.family]}>{label(nodeState(node))}</span>
        </p>
        <p className="text-xs break-words text-muted">
          {describe(cause).headline}
          {cause.sinceMs === undefined ? null : (
            <>
              {' '}
              · <RelTime atMs={cause.sinceMs} />
            </>
          )}
        </p>
      </div>
      <LinkButton href={href}>{t('openNode')}</LinkButton>
    </>
  );
}

function ProblemLine({ problem }: { readonly problem: Problem }) {
  const t = useTranslations('overview');
  const label = useStateLabel();
  const cause = useServiceHeadline();
  const describe = useExplainFinding();
  switch (problem.kind) {
    case 'quorum':
      return <p className="flex-1 font-medium">{describe(problem.cause).headline}</p>;
    case 'manager':
    case 'node':
      return <NodeLine problem={problem} />;
    case 'service':
      return (
        <>
          <div className="min-w-0 flex-1">
            <p>
              <ServiceLink name={problem.service.spec.name} />{' '}
              <span className={FAMILY_TEXT[problem.family]}>{label(problem.state)}</span>
            </p>
            {problem.culprit === undefined ? null : (
              <p className="text-xs break-words text-muted">
                {cause(problem)} · <RelTime atMs={problem.culprit.status.atMs} />
              </p>
            )}
          </div>
          {problem.culprit === undefined ? (
            <LinkButton href={routes.service({ name: problem.service.spec.name })}>
              {t('openService')}
            </LinkButton>
          ) : (
            <LinkButton href={routes.task({ id: problem.culprit.id })}>{t('explain')}</LinkButton>
          )}
        </>
      );
  }
}

/** Lists the cluster's problems with one action each, or reports that there are none. */
export function ProblemList({ problems }: { readonly problems: readonly Problem[] }) {
  const t = useTranslations('overview');
  if (problems.length === 0) {
    return (
      <p className="flex items-center gap-2 px-4 py-6 text-muted">
        <StateGlyph glyph="complete" family="ok" />
        {t('noProblems')}
      </p>
    );
  }
  return (
    <ul className="divide-y divide-line/60">
      {problems.slice(0, SHOWN_MAX).map((problem) => (
        <li key={`${problem.kind} ${problem.key}`} className="flex items-start gap-3 px-4 py-2.5">
          <StateGlyph
            glyph={problem.family === 'bad' ? 'failed' : 'attention'}
            family={problem.family}
            className="mt-1"
          />
          <ProblemLine problem={problem} />
        </li>
      ))}
      {problems.length > SHOWN_MAX ? (
        <li className="px-4 py-2 text-muted">{t('moreProblems', { count: problems.length - SHOWN_MAX })}</li>
      ) : null}
    </ul>
  );
}
