'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';
import { STACK_LABEL } from '@skep/model/stack-label';

import { useIsLoaded, useRows } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';
import { stacksOf, type Backup } from './backup-state.ts';

const StackRestoreDialog = lazyDialog(
  async () => (await import('./stack-restore-dialog.tsx')).StackRestoreDialog,
);

interface StacksPanelProps {
  readonly schedule: BackupScheduleView;
  readonly backups: readonly Backup[];
}

/** Lists the stacks that have backups or their own schedule, including removed stacks. */
export function StacksPanel({ schedule, backups }: StacksPanelProps) {
  const t = useTranslations('stackBackups');
  const blocked = useBlocked('cluster.backup');
  const [restored, setRestored] = useState<string>();
  const isLoaded = useIsLoaded();
  const existing = new Set(useRows('services').map(({ spec }) => spec.labels?.[STACK_LABEL]));
  const scheduled = new Set(schedule.stacks?.map(({ stack }) => stack));
  const saved = new Set(backups.flatMap(stacksOf));
  const names = [...new Set([...scheduled, ...saved])].toSorted();
  return (
    <Panel title={t('stacks')} isFlush>
      {names.length === 0 ? (
        <p className="px-4 py-3 text-muted">{t('noStacks')}</p>
      ) : (
        <ul className="max-h-60 divide-y divide-line/60 overflow-y-auto">
          {names.map((name) => (
            <li key={name} className="flex flex-wrap items-center gap-x-3 py-1.5 pr-2 pl-4">
              <EntityLink href={routes.stack({ name, tab: 'backups' })} className="py-0.5 break-all">
                {name}
              </EntityLink>
              <span className="flex-1 text-muted">
                {isLoaded && !existing.has(name)
                  ? t('removed')
                  : scheduled.has(name)
                    ? t('ownSchedule')
                    : null}
              </span>
              <Button
                aria-label={t('restoreTitle', { stack: name })}
                blocked={blocked ?? (saved.has(name) ? undefined : t('empty'))}
                onClick={() => setRestored(name)}
              >
                {t('restore')}
              </Button>
            </li>
          ))}
        </ul>
      )}
      {restored === undefined ? null : (
        <StackRestoreDialog stack={restored} backups={backups} onClose={() => setRestored(undefined)} />
      )}
    </Panel>
  );
}
