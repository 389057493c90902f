'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { nodeState, recordedCause } from '@skep/reasons';

import { ServiceLink } from '../../components/cluster/entity-links.tsx';
import {
  useServiceHeadline,
  useTaskExplanation,
  useExplainFinding,
} from '../../components/cluster/use-explanations.ts';
import { nodeName } from '../../live/rows.ts';
import { routes, taskHref } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { useStateLabel } from '../../ui/status/state-badge.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';
import type { AttentionItem } from './attention.ts';

const SHOWN_MAX = 50;

interface CellsProps {
  readonly children: ReactNode;
  readonly reason?: ReactNode;
  readonly atMs?: number | undefined;
  readonly action?: ReactNode;
}

/** The columns of a problem after its glyph: the subject and the reason, the age, and the action. */
function Cells({ children, reason, atMs, action }: CellsProps) {
  return (
    <>
      <div className="min-w-0 break-words max-sm:col-span-2">
        <p>{children}</p>
        {reason === undefined ? null : <p className="text-xs text-muted">{reason}</p>}
      </div>
      <span className="self-center text-xs text-muted max-sm:col-start-2 sm:min-w-16 sm:text-right">
        {atMs === undefined ? null : <RelTime atMs={atMs} />}
      </span>
      <span className="grid self-center">{action}</span>
    </>
  );
}

function ProblemCells({ problem }: { readonly problem: AttentionItem }) {
  const t = useTranslations('overview');
  const label = useStateLabel();
  const headline = useServiceHeadline();
  const explainTask = useTaskExplanation();
  const describe = useExplainFinding();
  switch (problem.kind) {
    case 'quorum':
      return (
        <Cells>
          <span className="font-medium">{describe(problem.cause).headline}</span>
        </Cells>
      );
    case 'hold':
      return (
        <Cells
          atMs={problem.cause.sinceMs}
          action={<LinkButton href={routes.nodes()}>{t('openNodes')}</LinkButton>}
        >
          <span className="font-medium">{describe(problem.cause).headline}</span>
        </Cells>
      );
    case 'manager':
    case 'node': {
      const { node, cause } = problem;
      const href = routes.node({ name: nodeName(node), id: node.id });
      return (
        <Cells
          reason={describe(cause).headline}
          atMs={cause.sinceMs}
          action={<LinkButton href={href}>{t('openNode')}</LinkButton>}
        >
          <EntityLink href={href}>{nodeName(node)}</EntityLink>{' '}
          <span className={FAMILY_TEXT[problem.family]}>{label(nodeState(node))}</span>
        </Cells>
      );
    }
    case 'sync': {
      const href = routes.stack({ name: problem.key, tab: 'git' });
      return (
        <Cells
          reason={
            <span lang="en" className="line-clamp-2">
              {problem.error.message}
            </span>
          }
          atMs={problem.error.sinceMs}
          action={<LinkButton href={href}>{t('openStack')}</LinkButton>}
        >
          <EntityLink href={href}>{problem.key}</EntityLink>{' '}
          <span className={FAMILY_TEXT[problem.family]}>{t('syncFailed')}</span>
        </Cells>
      );
    }
    case 'service': {
      const { culprit, service } = problem;
      const recorded = recordedCause(service);
      return (
        <Cells
          reason={culprit === undefined ? recorded && describe(recorded).headline : headline(problem)}
          atMs={culprit && explainTask(culprit).sinceMs}
          action={
            culprit === undefined ? (
              <LinkButton href={routes.service({ name: service.spec.name })}>{t('openService')}</LinkButton>
            ) : (
              <LinkButton href={taskHref(culprit)}>{t('explain')}</LinkButton>
            )
          }
        >
          <ServiceLink name={service.spec.name} />{' '}
          <span className={FAMILY_TEXT[problem.family]}>{label(problem.state)}</span>
        </Cells>
      );
    }
  }
}

/** Lists the cluster's problems with one action each. */
export function ProblemList({ problems }: { readonly problems: readonly AttentionItem[] }) {
  const t = useTranslations('overview');
  return (
    <ul className="grid grid-cols-[auto_minmax(0,1fr)_auto] gap-x-3 divide-y divide-line/60 sm:grid-cols-[auto_minmax(0,1fr)_auto_auto]">
      {problems.slice(0, SHOWN_MAX).map((problem) => (
        <li
          key={`${problem.kind} ${problem.key}`}
          className="col-span-full grid grid-cols-subgrid gap-y-1 px-4 py-2"
        >
          <StateGlyph
            glyph={problem.family === 'bad' ? 'failed' : 'attention'}
            family={problem.family}
            className="mt-1"
          />
          <ProblemCells problem={problem} />
        </li>
      ))}
      {problems.length > SHOWN_MAX ? (
        <li className="col-span-full px-4 py-2 text-muted">
          {t('moreProblems', { count: problems.length - SHOWN_MAX })}
        </li>
      ) : null}
    </ul>
  );
}
