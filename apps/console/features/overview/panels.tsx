'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';

import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { MoreFindings } from '../../components/cluster/findings.tsx';
import { NodeBadge } from '../../components/cluster/node-badge.tsx';
import { isProblem } from '../../live/health.ts';
import { useRows } from '../../live/live.tsx';
import { nodeName, type NodeRow } from '../../live/rows.ts';
import { useHealth } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { FindingList } from '../health/finding-list.tsx';
import { RecentEvents } from '../history/recent-events.tsx';
import { useCan } from '../session/session.tsx';

/** More would push the applications out of the first screen. */
const PROBLEMS_MAX = 4;
const NODES_MAX = 8;

function MoreLink(props: { readonly href: string; readonly children: ReactNode }) {
  return <LinkButton {...props} tone="ghost" />;
}

/** Lists the problems that no row of an application shows. */
export function Problems({ findings }: { readonly findings: readonly FindingView[] }) {
  const t = useTranslations('overview');
  return (
    <Panel
      title={t('attention')}
      actions={<MoreLink href={routes.health()}>{t('allChecks')}</MoreLink>}
      isFlush
    >
      <FindingList findings={findings.slice(0, PROBLEMS_MAX)} />
      <MoreFindings count={findings.length - PROBLEMS_MAX} />
    </Panel>
  );
}

/** Lists the first nodes by name. Those with a problem come first. */
function NodeList({ nodes }: { readonly nodes: readonly NodeRow[] }) {
  const health = useHealth();
  const rank = ({ id }: NodeRow) => (health.of('node', id).findings.some(isProblem) ? 0 : 1);
  const sorted = nodes.toSorted((a, b) => rank(a) - rank(b) || (nodeName(a) < nodeName(b) ? -1 : 1));
  return (
    <ul className="py-1">
      {sorted.slice(0, NODES_MAX).map((node) => (
        <li key={node.id} className="flex min-h-7 items-center justify-between gap-3 px-4">
          <NodeLink name={nodeName(node)} id={node.id} className="min-w-6 truncate leading-6" />
          <NodeBadge node={node} />
        </li>
      ))}
    </ul>
  );
}

/** Shows the recent events, and the nodes to users who may see them. */
export function Activity() {
  const t = useTranslations('overview');
  const nodes = useRows('nodes');
  const canSeeNodes = useCan('node.read');
  const canJoin = useCan('joinToken.read');
  return (
    <div className="grid grid-cols-1 items-start gap-4 px-4 pt-4 *:only:col-span-full sm:px-6 lg:grid-cols-[3fr_2fr]">
      <RecentEvents
        title={t('events')}
        actions={<MoreLink href={routes.events()}>{t('allEvents')}</MoreLink>}
      />
      {canSeeNodes ? (
        <Panel
          title={t('nodes', { count: nodes.length })}
          actions={canJoin ? <MoreLink href={routes.addNode()}>{t('addNode')}</MoreLink> : null}
          isFlush
        >
          <NodeList nodes={nodes} />
        </Panel>
      ) : null}
    </div>
  );
}
