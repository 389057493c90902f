'use client';

import { useState, type ReactNode } from 'react';

import { Button } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';

interface SettingsPanelProps {
  readonly title: string;
  readonly editLabel: string;
  readonly dialog: (onClose: () => void) => ReactNode;
  readonly children: ReactNode;
}

/** Shows a group of cluster settings, with a button that opens their dialog. */
export function SettingsPanel({ title, editLabel, dialog, children }: SettingsPanelProps) {
  const blocked = useBlocked('cluster.write');
  const [isOpen, setOpen] = useState(false);
  return (
    <Panel
      title={title}
      actions={
        <Button blocked={blocked} onClick={() => setOpen(true)}>
          {editLabel}
        </Button>
      }
    >
      <div className="space-y-3">{children}</div>
      {isOpen ? dialog(() => setOpen(false)) : null}
    </Panel>
  );
}
