'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { formatBytes, parseBytes } from '@skep/kernel/units';
import type { CpuAndMemory } from '@skep/model/system-reserved';

import { TextField } from '../../ui/controls/field.tsx';
import { SettingsDialog } from './settings-dialog.tsx';

const FIELDS = ['nanoCpus', 'memoryBytes'] as const;

function parseField(name: keyof CpuAndMemory, input: string): number | undefined {
  const text = input.trim().replace(',', '.');
  if (name === 'nanoCpus') {
    return /^\d*\.?\d+$/.test(text) ? Math.round(Number(text) * 1e9) : undefined;
  }
  const bytes = parseBytes(text);
  return bytes.ok ? bytes.value : undefined;
}

export function ReservationDialog({
  reserved,
  onClose,
}: {
  readonly reserved: CpuAndMemory;
  readonly onClose: () => void;
}): ReactNode {
  const t = useTranslations('cluster.reservation');
  const current = {
    nanoCpus: String(reserved.nanoCpus / 1e9),
    memoryBytes: formatBytes(reserved.memoryBytes),
  };
  const [edits, setEdits] = useState<Partial<typeof current>>({});
  const changes = FIELDS.filter((name) => edits[name] !== undefined).map(
    (name) => [name, parseField(name, edits[name] ?? '')] as const,
  );
  const invalid = changes.filter(([, value]) => value === undefined).map(([name]) => name);
  return (
    <SettingsDialog
      title={t('title')}
      patch={{ systemReserved: Object.fromEntries(changes) }}
      isUnchanged={changes.length === 0}
      invalidCount={invalid.length}
      onClose={onClose}
    >
      <p>{t('text')}</p>
      {FIELDS.map((name) => (
        <TextField
          key={name}
          label={t(name)}
          hint={t(`hints.${name}`)}
          error={invalid.includes(name) ? t(`hints.${name}`) : undefined}
          isDirty={edits[name] !== undefined}
          mono
          className="max-w-32"
          value={edits[name] ?? current[name]}
          onChange={(text) => setEdits({ ...edits, [name]: text })}
        />
      ))}
    </SettingsDialog>
  );
}
