'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { useRows } from '../../live/live.tsx';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';
import type { SettingGroup } from './setting-inputs.ts';

const GroupDialog = lazyDialog(async () => (await import('./settings-dialog.tsx')).GroupDialog);
const LogDialog = lazyDialog(async () => (await import('./log-dialog.tsx')).LogDialog);

interface SettingsPanelProps {
  readonly group: SettingGroup | 'logs';
  readonly children: ReactNode;
}

/** Shows a group of cluster settings, with a button that opens their dialog. */
export function SettingsPanel({ group, children }: SettingsPanelProps) {
  const t = useTranslations('cluster');
  const [cluster] = useRows('cluster');
  const title = t(group === 'general' ? 'settings' : `${group}.title`);
  const blocked = useBlocked('cluster.write');
  const [isOpen, setOpen] = useState(false);
  const onClose = () => setOpen(false);
  return (
    <Panel
      title={title}
      actions={
        <Button blocked={blocked} onClick={() => setOpen(true)}>
          {t(group === 'general' ? 'edit' : `${group}.edit`)}
        </Button>
      }
    >
      <div className="space-y-3">{children}</div>
      {!isOpen || cluster === undefined ? null : group === 'logs' ? (
        <LogDialog cluster={cluster} onClose={onClose} />
      ) : (
        <GroupDialog {...{ group, cluster, title, onClose }} />
      )}
    </Panel>
  );
}
