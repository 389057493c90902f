'use client';

import { Crown, Trash2 } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { RaftView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useMutation } from '../../api/use-request.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { FindingBanners } from '../../components/cluster/findings.tsx';
import { useHealth } from '../../live/use-health.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Pending } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { lagOf, logsOf, memberState, quorumStatusOf, type LogStats, type Member } from './manager-state.ts';

const Recovery = lazyNamed(async () => (await import('../session/recovery.tsx')).Recovery);

const POLL_INTERVAL_MS = 2_000;

interface Managers extends RaftView {
  readonly logs: ReadonlyMap<string, LogStats>;
}

/** Fetches this manager's Raft status, and the members' progress, which only the leader tracks. */
async function fetchRaftStatus(signal: AbortSignal): Promise<Managers> {
  const local = await call('getRaft', { signal });
  if (local.isLeader || !local.hasQuorum) {
    return { ...local, logs: logsOf([local]) };
  }
  // Fall back to the local view if the leader was just lost.
  const leader = await call('getRaftProgress', { signal }).catch(() => local);
  const { members, commitIndex } = leader;
  return { ...local, members, commitIndex, logs: logsOf([local, leader]) };
}

/** Page that shows the leader, the members, the fault tolerance and the steps to recover from a lost quorum. */
export function ManagersScreen() {
  const t = useTranslations('managers');
  const { data: raft, error, reload } = usePolling('raft', fetchRaftStatus, POLL_INTERVAL_MS);
  if (raft === undefined) {
    return (
      <SectionPage page="managers">
        <Pending query={{ error, reload }} errorTitle={t('failed')} rows={3} />
      </SectionPage>
    );
  }
  const isQuorumLost = !raft.hasQuorum && raft.isStalled !== true;
  return (
    <SectionPage page="managers">
      <div className="space-y-4 py-4">
        <div className="space-y-3 px-4 sm:px-6">
          <QuorumSummary raft={raft} />
          <ManagerFindings />
          {raft.members.length === 1 ? <Banner tone="warn">{t('single')}</Banner> : null}
          {isQuorumLost ? (
            <LazyBoundary>
              <Recovery raft={raft} />
            </LazyBoundary>
          ) : null}
        </div>
        <Members raft={raft} onChanged={reload} />
        {isQuorumLost ? null : <RecoveryToggle raft={raft} />}
      </div>
    </SectionPage>
  );
}

function QuorumSummary({ raft }: { readonly raft: RaftView }) {
  const t = useTranslations('managers');
  const quorum = quorumStatusOf(raft);
  return (
    <p className="text-md font-medium">
      {raft.hasQuorum ? t('quorumSummary', { ...quorum }) : t('quorumLost', { ...quorum })}
    </p>
  );
}

/** Omits the lost quorum, which the summary and the recovery steps describe. */
function ManagerFindings() {
  const { findings } = useHealth();
  return (
    <FindingBanners
      findings={findings.filter(({ check, code }) => check === 'managers' && code !== 'cluster.quorum')}
    />
  );
}

/** Shows the recovery steps on request, so that operators can read them before an incident. */
function RecoveryToggle({ raft }: { readonly raft: RaftView }) {
  const t = useTranslations('managers');
  const [isOpen, setOpen] = useState(false);
  return (
    <div className="space-y-3 px-4 sm:px-6">
      <Button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {t('showRecovery')}
      </Button>
      {isOpen ? (
        <LazyBoundary>
          <Recovery raft={raft} />
        </LazyBoundary>
      ) : null}
    </div>
  );
}

function Members({ raft, onChanged }: { readonly raft: Managers; readonly onChanged: () => void }) {
  const t = useTranslations('managers');
  const n = useTranslations('nodes');
  const transferBlocked = useBlocked('cluster.write');
  const removeBlocked = useBlocked('node.write');
  const transferMutation = useMutation(async (member: Member) => {
    await call('transferLeadership', { body: { node: member.nodeId } });
    onChanged();
  });
  const columns = useColumns(raft);
  const { managers, mayFail } = quorumStatusOf(raft);
  const removal = useConfirmation((target: Member) => ({
    title: t('removeOf', { name: target.name }),
    text: t('removeText', {
      tolerance: n('tolerance', {
        before: managers,
        after: managers - 1,
        mayBefore: mayFail,
        mayAfter: quorumStatusOf({ members: raft.members.filter((member) => member !== target) }).mayFail,
      }),
    }),
    command: `swarm node rm --force ${target.name}`,
    act: async () => {
      await call('removeNode', { params: { node: target.nodeId }, query: { force: true } });
      onChanged();
    },
  }));
  const rowActions = (member: Member) =>
    member.reachability === 'unreachable' ? (
      <Button
        tone="ghost"
        aria-label={t('removeOf', { name: member.name })}
        blocked={removeBlocked}
        icon={<Trash2 size={14} />}
        onClick={() => removal.open(member)}
      >
        {t('remove')}
      </Button>
    ) : member.isLeader ? null : (
      <Button
        tone="ghost"
        aria-label={t('makeLeaderOf', { name: member.name })}
        blocked={transferBlocked ?? (member.role === 'learner' ? t('stillLearner') : undefined)}
        busy={transferMutation.isBusy}
        icon={<Crown size={14} />}
        onClick={() => void transferMutation.run(member)}
      >
        {t('makeLeader')}
      </Button>
    );
  const logLine = ({ nodeId }: Member) => {
    const log = raft.logs.get(nodeId);
    return log === undefined ? null : <LogLine log={log} />;
  };
  return (
    <>
      <InlineProblem error={transferMutation.error} padding="px-4 sm:px-6" />
      <DataTable
        label={t('title')}
        columns={columns}
        rows={raft.members}
        rowKey={({ nodeId }) => nodeId}
        initialSort="name"
        note={logLine}
        actions={rowActions}
        card={(member) => (
          <RowCard actions={rowActions(member)}>
            <p className="flex flex-wrap items-baseline gap-x-3 text-base">
              <NodeLink name={member.name} id={member.nodeId} />
              <StateBadge state={memberState(member, raft)} />
            </p>
            <p className="text-xs text-muted">
              <MemberRole member={member} /> · <Lag member={member} raft={raft} />
            </p>
            {logLine(member)}
          </RowCard>
        )}
      />
      {removal.dialog}
    </>
  );
}

function MemberRole({ member }: { readonly member: Member }) {
  const t = useTranslations('managers');
  return t(member.isLeader ? 'leader' : member.role === 'learner' ? 'learner' : 'follower');
}

function Lag({ member, raft }: { readonly member: Member; readonly raft: RaftView }) {
  const t = useTranslations('managers');
  const lag = lagOf(member, raft);
  return lag === undefined ? '–' : t('lag', { count: lag });
}

/** Shows the length of a manager's Raft log and its slowest disk write. */
function LogLine({ log }: { readonly log: LogStats }) {
  const t = useTranslations('managers');
  const duration = useDuration();
  return (
    <span className="block text-xs text-muted figures">
      {t('log', { count: log.entries })}
      {log.slowestWriteMs === undefined
        ? null
        : ` ${t('write', { time: duration(Math.max(1, log.slowestWriteMs)) })}`}
    </span>
  );
}

function useColumns(raft: RaftView): readonly Column<Member>[] {
  const t = useTranslations('managers');
  const c = useTranslations('common');
  const n = useTranslations('nodes');
  return useMemo(
    () => [
      {
        key: 'name',
        header: c('name'),
        cell: (member) => <NodeLink name={member.name} id={member.nodeId} />,
        sort: ({ name }) => name,
      },
      {
        key: 'role',
        header: n('role'),
        width: '180px',
        cell: (member) => <MemberRole member={member} />,
        sort: ({ isLeader, role }) => (isLeader ? '0' : role),
      },
      {
        key: 'state',
        header: n('state'),
        width: '170px',
        cell: (member) => <StateBadge state={memberState(member, raft)} />,
        sort: ({ reachability }) => reachability,
      },
      {
        key: 'lag',
        header: t('behind'),
        width: '170px',
        cell: (member) => (
          <span className="text-muted figures">
            <Lag member={member} raft={raft} />
          </span>
        ),
        sort: (member) => lagOf(member, raft) ?? -1,
      },
      {
        key: 'address',
        header: n('address'),
        width: '200px',
        hideBelow: 'lg',
        cell: ({ addr }) => <code>{addr}</code>,
        sort: ({ addr }) => addr,
      },
    ],
    [t, c, n, raft],
  );
}
