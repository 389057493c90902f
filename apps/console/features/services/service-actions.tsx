'use client';

import {
  FilePen,
  History,
  ImageUp,
  RefreshCw,
  RotateCw,
  Scaling,
  SquareTerminal,
  Trash2,
  type LucideIcon,
} from 'lucide-react';
import { createContext, useCallback, useContext, useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { rollbackTarget } from '@skep/model/service-revisions';

import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { useNavigate } from '../../ui/browser/navigate.tsx';
import type { MenuEntry } from '../../ui/popups/menu-list.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { ServiceAction } from './service-dialogs.tsx';

const ServiceDialog = lazyDialog(async () => (await import('./service-dialogs.tsx')).ServiceDialog);

interface OpenDialog {
  readonly verb: ServiceAction;
  readonly service: ServiceRow;
}

const OpenDialogContext = createContext<(verb: ServiceAction, service: ServiceRow) => void>(() => undefined);

/** Returns the function that opens an action's dialog. The list, the detail page and the shortcuts share it. */
export function useServiceDialog(): (verb: ServiceAction, service: ServiceRow) => void {
  return useContext(OpenDialogContext);
}

export function ServiceActions({ children }: { readonly children: ReactNode }) {
  const [dialog, setDialog] = useState<OpenDialog>();
  const openDialog = useCallback(
    (verb: ServiceAction, service: ServiceRow) => setDialog({ verb, service }),
    [],
  );
  return (
    <OpenDialogContext value={openDialog}>
      {children}
      {dialog === undefined ? null : (
        <ServiceDialog
          {...dialog}
          onClose={() => {
            setDialog(undefined);
          }}
        />
      )}
    </OpenDialogContext>
  );
}

/** Returns the menu entries that a service's row and its page have in common. */
export function useServiceEntries(service: ServiceRow): Readonly<Record<ServiceAction | 'edit', MenuEntry>> {
  const t = useTranslations('services');
  const navigate = useNavigate();
  const openDialog = useServiceDialog();
  const operate = useBlocked('service.operate');
  const write = useBlocked('service.write');
  const run = useBlocked('service.run');
  const { spec } = service;
  const scaleBlocked = spec.mode.type === 'replicated' ? operate : t('notScalable');
  const rollbackBlocked = rollbackTarget(service) === undefined ? t('rollbackNone') : operate;
  const entry = (key: ServiceAction | 'edit', Icon: LucideIcon, blocked: string | undefined) => ({
    key,
    label: t(key === 'image' ? 'imageNew' : key),
    icon: <Icon size={14} />,
    blocked,
    onSelect: () =>
      key === 'edit' ? navigate(routes.deploy({ service: spec.name })) : openDialog(key, service),
  });
  return {
    scale: { ...entry('scale', Scaling, scaleBlocked), shortcut: 's' },
    image: entry('image', ImageUp, write),
    pull: entry('pull', RefreshCw, write),
    edit: { ...entry('edit', FilePen, write), shortcut: 'e' },
    restart: { ...entry('restart', RotateCw, operate), shortcut: 'r' },
    rollback: { ...entry('rollback', History, rollbackBlocked), shortcut: 'b' },
    run: entry('run', SquareTerminal, run),
    remove: { ...entry('remove', Trash2, write), tone: 'danger' },
  };
}
