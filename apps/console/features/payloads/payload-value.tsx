'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { Button } from '../../ui/controls/button.tsx';
import { Checkbox, Field, TextAreaField } from '../../ui/controls/field.tsx';
import { Bytes } from '../../ui/format/quantity.tsx';

export interface PayloadValue {
  readonly bytes: Uint8Array;
  readonly isDirty: boolean;
  readonly text: string;
  readonly setText: (text: string) => void;
  readonly file: { readonly name: string; readonly bytes: Uint8Array } | undefined;
  readonly setFile: (file: PayloadValue['file']) => void;
  readonly isTrimmed: boolean;
  readonly setTrimmed: (isTrimmed: boolean) => void;
}

/** Holds the value of a secret or config, as text or a file. It is never persisted. */
export function usePayloadValue(kind: 'secret' | 'config', initial = ''): PayloadValue {
  const [text, setText] = useState(initial);
  const [file, setFile] = useState<PayloadValue['file']>();
  const [isTrimmed, setTrimmed] = useState(true);
  const bytes =
    file?.bytes ??
    new TextEncoder().encode(isTrimmed && kind === 'secret' ? text.replace(/\r?\n$/, '') : text);
  const isDirty = text !== initial || file !== undefined;
  return { bytes, isDirty, text, setText, file, setFile, isTrimmed, setTrimmed };
}

interface PayloadValueFieldsProps {
  readonly kind: 'secret' | 'config';
  readonly value: PayloadValue;
  /** Called with the name of the selected file. */
  readonly onFile?: (name: string) => void;
}

export function PayloadValueFields({ kind, value, onFile }: PayloadValueFieldsProps) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  const { bytes, text, setText, file, setFile, isTrimmed, setTrimmed } = value;
  const endsWithNewline = /\r?\n$/.test(text);
  return (
    <>
      {file === undefined ? (
        <TextAreaField
          label={t('value')}
          aside={
            <span className="text-xs text-muted">
              <Bytes value={bytes.length} />
            </span>
          }
          value={text}
          onChange={setText}
        />
      ) : (
        <p className="flex items-center gap-3 rounded-sm border border-line bg-bg px-3 py-2">
          <code className="min-w-0 flex-1 truncate">{file.name}</code>
          <Bytes value={file.bytes.length} />
          <Button onClick={() => setFile(undefined)}>{c('remove')}</Button>
        </p>
      )}
      {kind === 'secret' && file === undefined && endsWithNewline ? (
        <Checkbox label={t('trim')} hint={t('trimHint')} checked={isTrimmed} onChange={setTrimmed} />
      ) : null}
      <Field label={t('file')}>
        {(control) => (
          <input
            {...control}
            type="file"
            className="w-full text-sm text-muted file:mr-3 file:h-7 file:rounded-sm file:border file:border-control/70 file:bg-surface file:px-2.5 file:text-text"
            onChange={(event) => {
              const selected = event.target.files?.[0];
              // Reset the input, or selecting the same file again would fire no change event.
              event.target.value = '';
              void selected?.arrayBuffer().then((buffer) => {
                setFile({ name: selected.name, bytes: new Uint8Array(buffer) });
                onFile?.(selected.name);
              });
            }}
          />
        )}
      </Field>
    </>
  );
}
