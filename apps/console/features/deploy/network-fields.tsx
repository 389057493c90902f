'use client';

import { useTranslations } from 'use-intl';

import type { NetworkRow } from '../../edit/service/network-rows.ts';
import { TextInput } from '../../ui/controls/field.tsx';
import { replaceAt, without } from './field-rows.tsx';

interface NetworkRowsProps {
  readonly names: readonly string[];
  readonly chosen: readonly NetworkRow[];
  readonly onChange: (chosen: readonly NetworkRow[]) => void;
}

/** A checkbox for each network, with a field for the service's aliases on the chosen ones. */
export function NetworkRows({ names, chosen, onChange }: NetworkRowsProps) {
  const t = useTranslations('deploy');
  return (
    <div className="space-y-1">
      {names.map((name) => {
        const index = chosen.findIndex((row) => row.name === name);
        return (
          <div key={name} className="flex min-h-8 flex-wrap items-center gap-x-4">
            <label className="flex min-w-40 items-center gap-2">
              <input
                type="checkbox"
                checked={index >= 0}
                onChange={() => onChange(index < 0 ? [...chosen, { name }] : without(chosen, index))}
                className="size-4 accent-accent"
              />
              <code>{name}</code>
            </label>
            {index < 0 ? null : (
              <label className="flex grow items-center gap-1.5 text-muted">
                {t('aliases')}
                <TextInput
                  mono
                  aria-label={t('aliasesOf', { name })}
                  example="db, postgres"
                  className="text-text"
                  value={chosen[index]?.aliases ?? ''}
                  onChange={(event) => onChange(replaceAt(chosen, index, { aliases: event.target.value }))}
                />
              </label>
            )}
          </div>
        );
      })}
      {chosen.length === 0 ? null : <p className="text-xs text-muted">{t('aliasesHint')}</p>}
    </div>
  );
}
