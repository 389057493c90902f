'use client';

import { History, Pause, Play } from 'lucide-react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useServiceDialog } from '../../services/service-actions.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { offerUndo } from '../../undo/offer.ts';

interface RolloutControlsProps {
  readonly service: ServiceRow;
  readonly isRunning: boolean;
}

/** Buttons that pause, resume or roll back an update. Pausing needs no confirmation, because resuming undoes it. */
export function RolloutControls({ service, isRunning }: RolloutControlsProps) {
  const t = useTranslations('service');
  const s = useTranslations('services');
  const openDialog = useServiceDialog();
  const operate = useBlocked('service.operate');
  const syncedCall = useSyncedCall();
  const state = service.updateStatus?.state ?? '';
  const verb = state.endsWith('paused') ? 'resume' : 'pause';
  const { name } = service.spec;
  const action = useMutation(async () => {
    await syncedCall(verb === 'pause' ? 'pauseRollout' : 'resumeRollout', {
      params: { service: service.id },
    });
    offerUndo({ name, change: { kind: 'rollout', id: service.id, verb } });
  });
  return (
    <span className="flex flex-wrap items-center gap-2">
      <InlineProblem error={action.error} />
      {isRunning ? (
        <Button
          tone={verb === 'resume' ? 'primary' : 'plain'}
          icon={
            verb === 'pause' ? <Pause size={14} strokeWidth={1.75} /> : <Play size={14} strokeWidth={1.75} />
          }
          blocked={operate}
          busy={action.isBusy}
          onClick={() => void action.run()}
        >
          {t(`rolloutVerbs.${verb}`)}
        </Button>
      ) : null}
      {service.previousSpec === undefined || state.startsWith('rollback') ? null : (
        <Button
          icon={<History size={14} strokeWidth={1.75} />}
          blocked={operate}
          onClick={() => {
            openDialog('rollback', service);
          }}
        >
          {s('rollback')}
        </Button>
      )}
    </span>
  );
}
