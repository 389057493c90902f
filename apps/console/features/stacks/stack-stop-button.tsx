'use client';

import { Play, Square } from 'lucide-react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { StackSummary } from './stacks-screen.tsx';

/** Stops a stack, or starts it if it has a stopped service. */
export function StackStopButton({ summary: { name, services } }: { readonly summary: StackSummary }) {
  const t = useTranslations('stacks');
  const syncedCall = useSyncedCall();
  const blocked = useBlocked('stack.write');
  const isStopped = services.some(({ service }) => service.stopped !== undefined);
  const confirmation = useConfirmation((verb: 'start' | 'stop') => ({
    title: t(verb === 'stop' ? 'stopTitle' : 'startTitle', { name }),
    text: t(verb === 'stop' ? 'stopText' : 'startText'),
    confirm: t(verb),
    tone: verb === 'stop' ? 'danger' : 'primary',
    command: `swarm stack ${verb} ${name}`,
    act: async () => {
      await syncedCall(`${verb}Stack`, { params: { stack: name } });
    },
  }));
  const verb = isStopped ? 'start' : 'stop';
  const Icon = isStopped ? Play : Square;
  return services.length === 0 ? null : (
    <>
      <Button
        className="max-sm:grow-0!"
        icon={<Icon size={14} strokeWidth={1.75} />}
        blocked={blocked}
        onClick={() => confirmation.open(verb)}
      >
        {t(verb)}
      </Button>
      {confirmation.dialog}
    </>
  );
}
