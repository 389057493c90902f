'use client';

import { History, Pause, Play } from 'lucide-react';
import { useTranslations } from 'use-intl';

import { rollbackTarget } from '@skep/model/service-revisions';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import type { ServiceRow } from '../../../live/rows.ts';
import { Button } from '../../../ui/controls/button.tsx';
import { InlineProblem } from '../../../ui/status/problem.tsx';
import { useServiceDialog } from '../../services/service-actions.tsx';
import { useBlocked } from '../../session/blocked.ts';
import { offerUndo } from '../../undo/offer.ts';
import { hasFailed, type RolloutReport } from './rollout-report.ts';

interface RolloutControlsProps {
  readonly service: ServiceRow;
  readonly report: RolloutReport;
}

/** Buttons that pause, resume or roll back an update. */
export function RolloutControls({ service, report }: RolloutControlsProps) {
  const s = useTranslations('services');
  const openDialog = useServiceDialog();
  const operate = useBlocked('service.operate');
  // A rollback to a revision is stored as an update: it can fail and be rolled back like one.
  const isUpdate = service.updateStatus?.state.startsWith('rollback') !== true;
  // Resuming a failed update replaces more working tasks. Resuming a rollback is safe.
  const isRisky = isUpdate && hasFailed(report);
  return (
    <span className="flex flex-wrap items-center gap-2 max-sm:basis-full max-sm:*:grow">
      {rollbackTarget(service) === undefined || !isUpdate ? null : (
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
      {report.isFinished ? null : <PauseButton service={service} isSafe={!isRisky} />}
    </span>
  );
}

interface PauseButtonProps {
  readonly service: ServiceRow;
  /** Whether resuming is the recommended action. */
  readonly isSafe?: boolean;
}

/** Pauses or resumes an update. Pausing needs no confirmation, because resuming undoes it. */
export function PauseButton({ service, isSafe = false }: PauseButtonProps) {
  const t = useTranslations('service');
  const operate = useBlocked('service.operate');
  const syncedCall = useSyncedCall();
  const verb = service.updateStatus?.state.endsWith('paused') === true ? 'resume' : 'pause';
  const { name } = service.spec;
  const action = useMutation(async () => {
    await syncedCall(verb === 'pause' ? 'pauseRollout' : 'resumeRollout', {
      params: { service: service.id },
    });
    offerUndo({ name, change: { kind: 'rollout', id: service.id, verb } });
  });
  return (
    <>
      <InlineProblem error={action.error} />
      <Button
        tone={verb === 'resume' && isSafe ? 'primary' : 'plain'}
        icon={
          verb === 'pause' ? <Pause size={14} strokeWidth={1.75} /> : <Play size={14} strokeWidth={1.75} />
        }
        blocked={operate}
        busy={action.isBusy}
        onClick={() => void action.run()}
      >
        {t(`rolloutVerbs.${verb}`)}
      </Button>
    </>
  );
}
