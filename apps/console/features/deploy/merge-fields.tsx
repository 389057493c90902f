'use client';

import clsx from 'clsx';
import { useTranslations } from 'use-intl';

import { isDeepEqual } from '@skep/kernel/deep-equal';
import { isRecord } from '@skep/kernel/json';

import type { Conflict } from '../../edit/changes/rebase.ts';
import type { ServiceForm } from '../../edit/service/service-form.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';

const SIDES = ['base', 'theirs', 'mine'] as const;

interface MergeFieldsProps {
  readonly conflicts: readonly Conflict<ServiceForm>[];
  readonly form: ServiceForm;
  readonly onChange: (form: ServiceForm) => void;
  readonly onDone: () => void;
}

/** Panel for resolving conflicts. For each field the user picks the base value, their own or the other user's. */
export function MergeFields({ conflicts, form, onChange, onDone }: MergeFieldsProps) {
  const t = useTranslations('deploy');
  return (
    <Panel title={t('conflicts', { count: conflicts.length })}>
      <div className="space-y-4">
        {conflicts.map((conflict) => (
          <fieldset key={conflict.field} className="min-w-0">
            <legend className="mb-1 font-medium">{t(`fields.${conflict.field}`)}</legend>
            <div className="grid gap-2 sm:grid-cols-3">
              {SIDES.map((side) => {
                const text = asText(conflict[side]);
                // No option is selected once the user has typed a different value.
                const isSelected = isDeepEqual(form[conflict.field], conflict[side]);
                return (
                  <label
                    key={side}
                    className={clsx(
                      'flex min-w-0 items-start gap-2 rounded-sm border px-3 py-2',
                      isSelected ? 'border-accent bg-raised' : 'border-line',
                    )}
                  >
                    <input
                      type="radio"
                      name={`merge-${conflict.field}`}
                      checked={isSelected}
                      onChange={() => {
                        onChange({ ...form, [conflict.field]: conflict[side] });
                      }}
                      className="mt-0.5 shrink-0 accent-accent"
                    />
                    <span className="min-w-0">
                      <span className="block text-xs text-muted">{t(side)}</span>
                      <code className="break-words whitespace-pre-wrap">
                        {text === '' ? t('empty') : text}
                      </code>
                    </span>
                  </label>
                );
              })}
            </div>
          </fieldset>
        ))}
        <Button onClick={onDone}>{t('merged')}</Button>
      </div>
    </Panel>
  );
}

function asText(value: unknown): string {
  if (typeof value === 'string') {
    return value;
  }
  if (isRecord(value) && 'value' in value) {
    // The row of a secret can hold its new value, which is never shown.
    return 'id' in value ? String(value['name']) : `${String(value['name'])}=${asText(value['value'])}`;
  }
  return Array.isArray(value) ? value.map(asText).join('\n') : JSON.stringify(value);
}
