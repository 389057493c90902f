'use client';

import { useTranslations } from 'use-intl';

import type { FindingView } from '@skep/contract';

import { NextStep } from '../../components/cluster/findings.tsx';
import { SEVERITY_STATES } from '../../live/health.ts';
import { useRow } from '../../live/live.tsx';
import { routes, taskHref } from '../../navigation/routes.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { RelTime, DateTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { SilenceButton } from '../notifications/silence-button.tsx';

const CLUSTER_PAGES: Readonly<Record<string, () => string>> = {
  managers: routes.managers,
  nodes: routes.nodes,
  'data path': routes.nodes,
  rebalance: routes.nodes,
  domains: routes.domains,
  volumes: routes.volumes,
  backups: routes.backups,
  upgrade: routes.upgrade,
  notifications: routes.notifications,
  heartbeat: routes.notifications,
  'audit forwarding': routes.audit,
  'DNS provider': () => routes.domains({ tab: 'acme' }),
  'Docker API': routes.dockerClients,
};

/** Returns the page of a finding's subject, or else that of its feature. */
function subjectHref({ subject: { kind, id, name }, check }: FindingView): string {
  switch (kind) {
    case 'service':
    case 'stack':
    case 'network':
    case 'volume':
      return routes[kind]({ name });
    case 'node':
      return routes.node({ name, id });
    case 'domain':
      return routes.domains({ q: name });
    default:
      return check === 'certificates'
        ? routes.domains({ tab: 'certificates', q: name })
        : (CLUSTER_PAGES[check] ?? routes.cluster)();
  }
}

function Evidence({ finding: { evidence } }: { readonly finding: FindingView }) {
  const t = useTranslations('health');
  const lines = evidence.flatMap(({ code, params }) => [
    code,
    ...Object.entries(params).map(([name, value]) => `  ${name}: ${value}`),
  ]);
  return (
    <details className="mt-1 text-xs">
      <summary className="w-fit rounded-sm py-1 text-muted">{t('evidence')}</summary>
      <pre className="break-words whitespace-pre-wrap">{lines.join('\n')}</pre>
    </details>
  );
}

function FindingItem({
  finding,
  isDetailed,
}: {
  readonly finding: FindingView;
  readonly isDetailed: boolean;
}) {
  const t = useTranslations('health');
  const {
    subject: { kind, name },
    code,
    severity,
    headline,
    sinceMs,
    silence,
  } = finding;
  const task = useRow('tasks', finding.taskId);
  const detailsHref = isDetailed ? undefined : routes.health({ q: `code:${code}` });
  const explainHref = task === undefined ? detailsHref : taskHref(task);
  return (
    <li data-finding={code} className="flex items-start gap-x-3 gap-y-1 px-4 py-2 max-sm:flex-col">
      <div className="w-full min-w-0 break-words">
        <p className="flex flex-wrap items-center gap-x-3">
          <StateBadge state={SEVERITY_STATES[severity]} />
          <EntityLink href={subjectHref(finding)} className="min-w-0">
            {kind === 'cluster' || kind === 'backup' ? t(kind) : name}
          </EntityLink>
        </p>
        <p className={isDetailed ? 'font-medium' : 'line-clamp-3 text-xs text-muted'}>{headline}</p>
        {silence === undefined ? null : (
          <p className="text-xs text-muted">
            {t.rich('silenced', {
              reason: silence.reason,
              time: () => <DateTime atMs={silence.expiresAtMs} />,
            })}
          </p>
        )}
        {isDetailed ? (
          <>
            <NextStep why={finding} />
            <Evidence finding={finding} />
          </>
        ) : null}
      </div>
      <div className="flex shrink-0 items-center gap-3">
        <span className="text-xs text-muted">
          <RelTime atMs={sinceMs} />
        </span>
        {isDetailed ? <SilenceButton finding={finding} /> : null}
        {explainHref === undefined ? null : <LinkButton href={explainHref}>{t('explain')}</LinkButton>}
      </div>
    </li>
  );
}

interface FindingListProps {
  readonly findings: readonly FindingView[];
  /** Adds the remedy and the evidence. */
  readonly isDetailed?: boolean;
}

export function FindingList({ findings, isDetailed = false }: FindingListProps) {
  return (
    <ul className="divide-y divide-line/60">
      {findings.map((finding) => (
        <FindingItem key={finding.id} finding={finding} isDetailed={isDetailed} />
      ))}
    </ul>
  );
}
