'use client';

import { ArrowUp } from 'lucide-react';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { activeStageOf } from '@skep/model/staged-update';

import { useSyncedCall } from '../../api/call.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import type { MenuEntry } from '../../ui/popups/menu-list.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { StackSummary } from './use-stacks.ts';

interface Promotion {
  /** Undefined unless a service waits for its promotion. */
  readonly entry: MenuEntry | undefined;
  readonly dialog: ReactNode;
}

/** Returns the action that promotes the waiting blue-green updates of a stack. */
export function usePromotion({ name, services }: StackSummary): Promotion {
  const t = useTranslations('stacks');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('service.operate');
  const waiting = services
    .map(({ service }) => service)
    .filter((service) => activeStageOf(service)?.waitsFor === 'promotion');
  // The versions are those of the click, so a confirmation cannot apply to a later revision.
  const promotion = useConfirmation((targets: readonly ServiceRow[]) => ({
    title: t('promoteTitle', { name }),
    text: t('promoteText', { services: targets.map(({ spec }) => spec.name).join(', ') }),
    confirm: t('promote'),
    tone: 'primary',
    command: targets.map(({ spec }) => `swarm service promote ${spec.name}`).join(' && '),
    act: async () => {
      for (const { id, version } of targets) {
        await syncedCall('promoteRollout', { params: { service: id }, query: { version } });
      }
    },
  }));
  const entry = {
    key: 'promote',
    label: t('promote'),
    icon: <ArrowUp size={14} strokeWidth={1.75} />,
    blocked,
    onSelect: () => promotion.open(waiting),
  };
  return { entry: waiting.length === 0 ? undefined : entry, dialog: promotion.dialog };
}
