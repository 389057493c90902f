'use client';

import clsx from 'clsx';
import { ChevronDown, Pencil, X } from 'lucide-react';
import { useLayoutEffect, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { DOCK_KEY, onDockRequest, takeDockRequests } from '../../components/dock/dock-requests.ts';
import {
  TABS_MAX,
  applyDockRequest,
  closeTab,
  isNew,
  recordShellState,
  parseDockState,
  renameTab,
  type DockTab,
  type DockState,
} from '../../components/dock/dock-tabs.ts';
import type { ShellState } from '../../terminal/exec-session.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { ConfirmDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { ShellHandle } from '../task/use-shell.ts';
import { DockHandle } from './dock-handle.tsx';
import { DockTabList } from './dock-tab-list.tsx';
import { TypeAheadBuffer } from './type-ahead-buffer.tsx';
import { useDockFocus } from './use-dock-focus.ts';

const TaskShell = lazyNamed(async () => (await import('../task/task-shell.tsx')).TaskShell);
const PinnedLogs = lazyNamed(async () => (await import('../logs/pinned-logs.tsx')).PinnedLogs);

/** Holds the dock state. It persists across reloads and applies queued open requests. */
function useDock(): readonly [DockState, (change: (dock: DockState) => DockState) => void] {
  const [dock, setDock] = useState(() => parseDockState(sessionStorage.getItem(DOCK_KEY)));
  // A layout effect, because a key pressed before the first tab mounts would trigger a page shortcut.
  useLayoutEffect(() => {
    const applyRequests = () => {
      const requests = takeDockRequests();
      setDock((previous) => requests.reduce(applyDockRequest, previous));
    };
    applyRequests();
    return onDockRequest(applyRequests);
  }, []);
  // Stored in the same task that renders it: a passive effect may not run before a reload.
  useLayoutEffect(() => {
    if (dock.tabs.length === 0) {
      sessionStorage.removeItem(DOCK_KEY);
    } else {
      sessionStorage.setItem(DOCK_KEY, JSON.stringify(dock));
    }
  }, [dock]);
  return [dock, setDock];
}

/** Bottom panel with shells and logs that persist across navigation. It is full-screen on a phone. */
export function Dock() {
  const t = useTranslations('terminal');
  const [dock, change] = useDock();
  const shells = useRef(new Map<number, ShellHandle>());
  const [closingTab, setClosingTab] = useState<DockTab>();
  const [isRenaming, setRenaming] = useState(false);
  const current = dock.tabs.find(({ key }) => key === dock.current);
  const frame = useRef<HTMLElement>(null);
  useDockFocus(frame, dock);
  const close = ({ key }: DockTab) => {
    shells.current.get(key)?.end();
    change((previous) => closeTab(previous, key));
    setClosingTab(undefined);
  };
  return (
    <section
      ref={frame}
      aria-label={t('dock.name')}
      hidden={!dock.isOpen}
      style={{ height: dock.heightPx }}
      className={clsx(
        'relative max-h-[80%] shrink-0 flex-col border-t border-line bg-bg',
        'max-sm:fixed max-sm:inset-0 max-sm:z-30 max-sm:h-dvh! max-sm:max-h-none',
        dock.isOpen && 'flex',
      )}
    >
      <DockHandle
        heightPx={dock.heightPx}
        onHeight={(heightPx) => {
          change((previous) => ({ ...previous, heightPx }));
        }}
      />
      <div className="flex items-center gap-1 border-b border-line bg-surface px-2">
        <DockTabList
          dock={dock}
          isRenaming={isRenaming}
          onSelect={(key) => {
            setRenaming(false);
            change((previous) => ({ ...previous, current: key }));
          }}
          onRename={(name) => {
            setRenaming(false);
            change((previous) => renameTab(previous, previous.current, name));
          }}
        />
        {current === undefined ? null : (
          <>
            <IconButton
              label={t('dock.rename')}
              onClick={() => {
                setRenaming(true);
              }}
            >
              <Pencil size={14} />
            </IconButton>
            <IconButton
              label={t('dock.close')}
              onClick={() => {
                if (shells.current.get(current.key)?.isLive() === true) {
                  setClosingTab(current);
                } else {
                  close(current);
                }
              }}
            >
              <X size={14} />
            </IconButton>
          </>
        )}
        <IconButton
          label={t('dock.hide')}
          onClick={() => {
            change((previous) => ({ ...previous, isOpen: false }));
          }}
        >
          <ChevronDown size={16} />
        </IconButton>
      </div>
      {dock.tabs.length === 0 ? <p className="px-4 py-6 text-muted sm:px-6">{t('dock.empty')}</p> : null}
      {dock.tabs.map((tab) => (
        <div
          key={tab.key}
          role="tabpanel"
          aria-label={tab.name}
          hidden={tab.key !== dock.current}
          className={clsx('min-h-0 flex-1 flex-col', tab.key === dock.current && 'flex')}
        >
          <LazyBoundary
            fallback={
              <>
                <Loading rows={3} />
                {dock.isOpen && tab.key === dock.current && isNew(tab) ? <TypeAheadBuffer /> : null}
              </>
            }
          >
            {tab.kind === 'logs' ? (
              <PinnedLogs select={tab.select} name={tab.name} view={tab.view} />
            ) : (
              <DockShell
                tab={tab}
                isFront={tab.key === dock.current}
                onHandle={(handle) => {
                  if (handle === null) {
                    shells.current.delete(tab.key);
                  } else {
                    shells.current.set(tab.key, handle);
                  }
                }}
                onState={(state, session) => {
                  change((previous) => recordShellState(previous, tab.key, { state, session }));
                }}
              />
            )}
          </LazyBoundary>
        </div>
      ))}
      {dock.refused === undefined ? null : (
        <TabLimitDialog
          name={dock.refused}
          onClose={() => {
            change((previous) => ({ ...previous, refused: undefined }));
          }}
        />
      )}
      {closingTab === undefined ? null : (
        <ConfirmDialog
          title={t('dock.endTitle', { name: closingTab.name })}
          confirm={t('dock.end')}
          tone="danger"
          onConfirm={() => close(closingTab)}
          onClose={() => setClosingTab(undefined)}
        >
          {t('dock.endText')}
        </ConfirmDialog>
      )}
    </section>
  );
}

interface DockShellProps {
  readonly tab: Extract<DockTab, { kind: 'shell' }>;
  readonly isFront: boolean;
  readonly onHandle: (handle: ShellHandle | null) => void;
  readonly onState: (state: ShellState, session: string | undefined) => void;
}

function DockShell({ tab, isFront, onHandle, onState }: DockShellProps) {
  const execPermission = 'taskId' in tab ? 'task.exec' : 'container.exec';
  const blocked = useBlocked('serviceId' in tab ? 'service.run' : execPermission);
  return (
    <TaskShell
      target={tab}
      name={tab.name}
      blocked={blocked}
      dock={{ ref: onHandle, session: tab.session, isFront, over: tab.over, onState }}
    />
  );
}

interface TabLimitDialogProps {
  /** Name of the tab that could not be opened. */
  readonly name: string;
  readonly onClose: () => void;
}

/** Reports that the tab limit is reached. It is a dialog so that it captures keys meant for the missing shell. */
function TabLimitDialog({ name, onClose }: TabLimitDialogProps) {
  const t = useTranslations('terminal');
  const c = useTranslations('common');
  return (
    <Dialog
      onClose={onClose}
      title={t('dock.fullTitle', { count: TABS_MAX })}
      footer={
        <Button tone="primary" onClick={onClose}>
          {c('close')}
        </Button>
      }
    >
      {t('dock.fullText', { name })}
    </Dialog>
  );
}
