'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';

import { MoreFindings } from '../../components/cluster/findings.tsx';
import { useRows } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { FindingList } from '../health/finding-list.tsx';
import { RecentEvents } from '../history/recent-events.tsx';
import { PartialTasks } from '../session/partial-tasks.tsx';
import { useCan } from '../session/session.tsx';
import { NodeTiles } from './node-tiles.tsx';

/** More would push the applications out of the first screen. */
const PROBLEMS_MAX = 4;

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
          title={t('nodes')}
          actions={canJoin ? <MoreLink href={routes.addNode()}>{t('addNode')}</MoreLink> : null}
          isFlush
        >
          <div className="relative max-h-72 overflow-x-hidden overflow-y-auto">
            <NodeTiles nodes={nodes} />
          </div>
          <PartialTasks className="px-4 py-2" />
        </Panel>
      ) : null}
    </div>
  );
}
