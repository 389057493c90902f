'use client';

import {
  ArrowDown,
  ArrowUp,
  Crown,
  Ellipsis,
  PauseCircle,
  PlayCircle,
  PowerOff,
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
import { replaceQuery } from '../../ui/browser/query-state.ts';
import { Button, IconButton } from '../../ui/controls/button.tsx';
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

export function NodeActionButton({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  const openDialog = useContext(OpenDialogContext);
  const operate = useBlocked('node.operate');
  const verb = node.spec.availability === 'active' ? 'drain' : 'active';
  return (
    <Button
      icon={
        verb === 'drain' ? (
          <Waves size={14} strokeWidth={1.75} />
        ) : (
          <PlayCircle size={14} strokeWidth={1.75} />
        )
      }
      blocked={operate}
      onClick={() => {
        openDialog(verb, node);
      }}
    >
      {t(`verbs.${verb}`)}
    </Button>
  );
}

export function NodeMenu({ node, isPlain = false }: { readonly node: NodeRow; readonly isPlain?: boolean }) {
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
  return (
    <Menu
      heading={nodeName(node)}
      trigger={
        <IconButton label={t('actionsOf', { name: nodeName(node) })} tone={isPlain ? 'plain' : 'ghost'}>
          <Ellipsis size={16} />
        </IconButton>
      }
      entries={[
        ...(availability === 'active'
          ? [entry('drain', <Waves size={14} />, operate), entry('pause', <PauseCircle size={14} />, operate)]
          : [entry('active', <PlayCircle size={14} />, operate)]),
        role === 'worker'
          ? entry('promote', <ArrowUp size={14} />, write)
          : entry('demote', <ArrowDown size={14} />, write),
        ...(state === 'disconnected' || isHeldNode(node)
          ? [entry('failover', <Shuffle size={14} />, operate)]
          : []),
        'line' as const,
        ...(state === 'down' && !isPoweredOff ? [entry('poweredOff', <PowerOff size={14} />, write)] : []),
        entry('remove', <Trash2 size={14} />, write),
      ]}
    />
  );
}
