'use client';

import { useTranslations } from 'use-intl';

import type { JobRun } from '@skep/model';

import { LogViewer } from '../../../components/logs/log-viewer.tsx';
import { routes } from '../../../navigation/routes.ts';
import { Dialog } from '../../../ui/dialogs/dialog.tsx';

interface RunLogsDialogProps {
  readonly name: string;
  readonly run: JobRun;
  readonly onClose: () => void;
}

/** Dialog with the logs of the tasks of one run. */
export function RunLogsDialog({
  name,
  run: { number, tasks = [], taskCount = 0 },
  onClose,
}: RunLogsDialogProps) {
  const t = useTranslations('jobSchedule');
  return (
    <Dialog
      width="wide"
      title={t('logsOf', { run: number })}
      description={
        taskCount > tasks.length ? t('someTasks', { shown: tasks.length, total: taskCount }) : undefined
      }
      onClose={onClose}
    >
      <div className="flex h-[60vh] flex-col">
        <LogViewer
          select={{ tasks: tasks.map(({ id }) => id), previous: true }}
          name={`${name}-${String(number)}`}
          first={{}}
          pageHref={routes.logs({ services: name })}
        />
      </div>
    </Dialog>
  );
}
