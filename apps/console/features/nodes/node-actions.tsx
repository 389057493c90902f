'use client';

import {
  ArrowDown,
  ArrowUp,
  Crown,
  Ellipsis,
  PauseCircle,
  PlayCircle,
  PowerOff,
  ScrollText,
  Shuffle,
  Trash2,
  Waves,
} from 'lucide-react';
import { useSearchParams } from 'next/navigation';
import {
  createContext,
  useCallback,
  useContext,
  useEffect,
  useEffectEvent,
  useState,
  type ReactNode,
} from 'react';
import { useTranslations } from 'use-intl';

import { isHeldNode } from '@skep/reasons';

import { nodeName, type NodeRow } from '../../live/rows.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import { replaceQuery } from '../../ui/browser/query-state.ts';
import { IconButton } from '../../ui/controls/button.tsx';
import { PageActions } from '../../ui/layout/page-actions.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { NodeAction } from './node-dialog.tsx';

const NodeDialog = lazyDialog(async () => (await import('./node-dialog.tsx')).NodeDialog);

interface OpenDialog {
  readonly verb: NodeAction;
  readonly node: NodeRow;
}

const OpenDialogContext = createContext<(verb: NodeAction, node: NodeRow) => void>(() => undefined);

export function NodeActions({ children }: { readonly children: ReactNode }) {
  const [dialog, setDialog] = useState<OpenDialog>();
  const openDialog = useCallback((verb: NodeAction, node: NodeRow) => setDialog({ verb, node }), []);
  return (
    <OpenDialogContext value={openDialog}>
      {children}
      {dialog === undefined ? null : (
        <NodeDialog
          {...dialog}
          onClose={() => {
            setDialog(undefined);
          }}
        />
      )}
    </OpenDialogContext>
  );
}

/** Opens the drain dialog once if the URL asks for it. The command palette links to it. */
export function useLinkedDrain(node: NodeRow): void {
  const openDialog = useContext(OpenDialogContext);
  const isLinked = useSearchParams().get('dialog') === 'drain';
  const open = useEffectEvent(() => openDialog('drain', node));
  useEffect(() => {
    if (isLinked) {
      replaceQuery({ dialog: '' });
      open();
    }
  }, [isLinked]);
}

export function RoleName({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  return (
    <span className="inline-flex items-center gap-1.5 whitespace-nowrap">
      {node.manager?.isLeader === true ? (
        <>
          <Crown size={13} strokeWidth={1.75} aria-hidden="true" />
          {t('leader')}
        </>
      ) : (
        t(`roles.${node.spec.role}`)
      )}
    </span>
  );
}

/** Returns the actions on a node. The first is the most common one. */
function useNodeEntries(node: NodeRow) {
  const t = useTranslations('nodes');
  const openDialog = useContext(OpenDialogContext);
  const operate = useBlocked('node.operate');
  const write = useBlocked('node.write');
  const { availability, role } = node.spec;
  const { state, isPoweredOff = false } = node.status;
  const entry = (verb: NodeAction, icon: ReactNode, blocked: string | undefined) => ({
    key: verb,
    label: t(`verbs.${verb}`),
    icon,
    blocked,
    tone: verb === 'remove' || verb === 'poweredOff' ? ('danger' as const) : ('plain' as const),
    onSelect: () => {
      openDialog(verb, node);
    },
  });
  return [
    availability === 'active'
      ? entry('drain', <Waves size={14} />, operate)
      : entry('active', <PlayCircle size={14} />, operate),
    ...(availability === 'active' ? [entry('pause', <PauseCircle size={14} />, operate)] : []),
    role === 'worker'
      ? entry('promote', <ArrowUp size={14} />, write)
      : entry('demote', <ArrowDown size={14} />, write),
    ...(state === 'disconnected' || isHeldNode(node)
      ? [entry('failover', <Shuffle size={14} />, operate)]
      : []),
    'line',
    ...(state === 'down' && !isPoweredOff ? [entry('poweredOff', <PowerOff size={14} />, write)] : []),
    ...(state === 'down' && (node.clones?.rejected.length ?? 0) > 0
      ? [entry('accept', <Shuffle size={14} />, write)]
      : []),
    entry('remove', <Trash2 size={14} />, write),
  ] as const;
}

export function NodeMenu({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  return (
    <Menu
      heading={nodeName(node)}
      trigger={
        <IconButton label={t('actionsOf', { name: nodeName(node) })}>
          <Ellipsis size={16} />
        </IconButton>
      }
      entries={useNodeEntries(node)}
    />
  );
}

export function NodePageActions({ node, logsHref }: { readonly node: NodeRow; readonly logsHref: string }) {
  const t = useTranslations();
  const navigate = useNavigate();
  const entries = useNodeEntries(node);
  const logs = {
    key: 'logs',
    label: t('task.tabs.logs'),
    icon: <ScrollText size={14} />,
    onSelect: () => navigate(logsHref),
  };
  return (
    <PageActions
      label={t('nodes.actionsOf', { name: nodeName(node) })}
      primary={entries[0]}
      entries={[logs, ...entries]}
    />
  );
}
