'use client';

import {
  FilePen,
  FolderInput,
  History,
  List,
  Play,
  RefreshCw,
  ShieldOff,
  Square,
  Trash2,
  type LucideIcon,
} from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call, useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { PageActions } from '../../ui/layout/page-actions.tsx';
import type { MenuEntry } from '../../ui/popups/menu-list.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { useGitSync } from './git/use-git-sync.ts';
import type { StackMove } from './move/use-stack-move.ts';
import { usePromotion } from './use-promotion.tsx';
import type { StackSummary } from './use-stacks.ts';

const MoveDialog = lazyDialog(async () => (await import('./move/move-dialog.tsx')).MoveDialog);
const DeployRevision = lazyDialog(async () => (await import('./deploy-revision.tsx')).DeployRevision);

interface StackActionsProps {
  readonly summary: StackSummary;
  readonly move: StackMove;
}

/** Whether the release has failed, or the separate update of a service. */
const hasFailed = ({ stack }: StackSummary): boolean =>
  stack !== undefined && (stack.releaseState === 'failed' || stack.rollbackRevision === stack.revision);

/** The actions of a stack. The primary one starts a stopped stack, rolls back a failed release, promotes a waiting one, or deploys again. */
export function StackActions({ summary, move }: StackActionsProps) {
  const { name, stack, services } = summary;
  const t = useTranslations('stacks');
  const all = useTranslations();
  const navigate = useNavigate();
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const [isMoving, setMoving] = useState(false);
  const [target, setTarget] = useState<number>();
  const params = { stack: name };
  const { follow } = useGitSync(name);
  const sync = useMutation(() => follow(call('syncStackGit', { params })));
  const stopping = useConfirmation((verb: 'start' | 'stop') => ({
    title: t(verb === 'stop' ? 'stopTitle' : 'startTitle', { name }),
    text: t(verb === 'stop' ? 'stopText' : 'startText'),
    confirm: t(verb),
    tone: verb === 'stop' ? 'danger' : 'primary',
    command: `swarm stack ${verb} ${name}`,
    act: async () => {
      await syncedCall(`${verb}Stack`, { params });
    },
  }));
  const lifting = useConfirmation(() => ({
    title: t('unquarantineTitle', { name }),
    text: t('unquarantineText'),
    confirm: t('unquarantine'),
    tone: 'danger',
    command: `swarm stack unquarantine ${name}`,
    act: async () => {
      await syncedCall('unquarantineStack', { params });
    },
  }));
  const promotion = usePromotion(summary);
  const removal = useConfirmation(() => ({
    title: t('removeTitle', { name }),
    text: t('removeText', { count: services.length }),
    typeName: name,
    command: `swarm stack rm ${name}`,
    act: async () => {
      await syncedCall('removeStack', { params });
      navigate(routes.overview());
    },
  }));
  const entry = (
    Icon: LucideIcon,
    label: string,
    onSelect: () => void,
    other?: Partial<MenuEntry>,
  ): MenuEntry => ({
    key: label,
    label,
    icon: <Icon size={14} strokeWidth={1.75} />,
    blocked,
    onSelect,
    ...other,
  });
  // Users who may not deploy can still read the file in the editor.
  const edit = entry(FilePen, t('edit'), () => navigate(routes.newStack({ from: name })), {
    blocked: undefined,
  });
  const syncNow =
    stack?.git &&
    entry(
      RefreshCw,
      all('stackGit.syncNow'),
      () => void sync.run(),
      sync.isBusy ? { blocked: t('syncing') } : {},
    );
  const revision = stack?.rollbackRevision ?? undefined;
  const rollback =
    revision === undefined
      ? undefined
      : entry(History, all('revisions.rollbackTo', { revision }), () => setTarget(revision));
  const verb = services.some(({ service }) => service.stopped !== undefined) ? 'start' : 'stop';
  const toggle = entry(verb === 'stop' ? Square : Play, t(verb), () => stopping.open(verb));
  const isMoveActive = move.item !== undefined && move.item.endedAtMs === undefined;
  const moveEntry = entry(FolderInput, all('stackMove.open'), () => setMoving(true), {
    blocked: blocked ?? (isMoveActive ? all('stackMove.inProgress') : undefined),
  });
  return (
    <>
      <InlineProblem error={sync.error} />
      <PageActions
        label={all('services.actionsOf', { name })}
        primary={
          verb === 'start'
            ? toggle
            : ((hasFailed(summary) ? rollback : undefined) ?? promotion.entry ?? syncNow ?? edit)
        }
        entries={[
          promotion.entry,
          syncNow,
          edit,
          rollback,
          services.length === 0 ? undefined : toggle,
          stack?.isQuarantined === true
            ? entry(ShieldOff, t('unquarantine'), () => lifting.open())
            : undefined,
          entry(List, t('asList'), () => navigate(routes.services({ q: `stack:${name}` })), {
            blocked: undefined,
          }),
          move.isOffered ? moveEntry : undefined,
          'line',
          entry(Trash2, all('common.remove'), () => removal.open(), { tone: 'danger' }),
        ]}
      />
      {stopping.dialog}
      {lifting.dialog}
      {promotion.dialog}
      {removal.dialog}
      {isMoving ? (
        <MoveDialog stack={name} onStarted={move.onChanged} onClose={() => setMoving(false)} />
      ) : null}
      {target === undefined || stack === undefined ? null : (
        <DeployRevision
          name={name}
          revision={target}
          current={stack.revision}
          isRollback
          onClose={() => setTarget(undefined)}
        />
      )}
    </>
  );
}
