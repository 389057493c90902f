'use client';

import clsx from 'clsx';
import { Eye, EyeOff, FileUp, Plus, Undo2, X } from 'lucide-react';
import { useId, useRef, useState, type ClipboardEvent } from 'react';
import { useTranslations } from 'use-intl';

import { listEnvFile, type EnvEntry } from '@skep/compose/env-file';
import { LimitError } from '@skep/kernel/budget';
import { hideSecrets } from '@skep/kernel/hide-secrets';

import { SOURCE_BYTES_MAX, textOf } from '../../edit/files/stack-files.ts';
import { variableErrors, withEntries, type VariableRow } from '../../edit/service/variable-rows.ts';
import { pickFiles } from '../../ui/browser/pick-files.ts';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { CONTROL, TextInput } from '../../ui/controls/field.tsx';
import { ErrorLine, without } from './field-rows.tsx';

const IMPORTED_MAX = 1000;
const BLANK: VariableRow = { name: '', value: '' };

interface VariableRowsProps {
  readonly rows: readonly VariableRow[];
  /** The deployed variables. A row that differs is marked and can be reverted. */
  readonly base: readonly VariableRow[] | undefined;
  readonly error: string | undefined;
  readonly onChange: (rows: readonly VariableRow[]) => void;
}

/** Returns undefined for a text that is too large, before or after its variables are expanded. */
function entriesOf(text: string): EnvEntry[] | undefined {
  try {
    return text.length > SOURCE_BYTES_MAX ? undefined : listEnvFile(text);
  } catch (error: unknown) {
    if (error instanceof LimitError) {
      return undefined;
    }
    throw error;
  }
}

/** Editable environment variables. A `.env` text that is pasted into a name fills the rows. */
export function VariableRows({ rows, base, error, onChange }: VariableRowsProps) {
  const t = useTranslations('deploy');
  const [imported, setImported] = useState<number | 'failed'>();
  const list = useRef<HTMLDivElement>(null);
  const shown = rows.length === 0 ? [BLANK] : rows;
  const errors = variableErrors(shown);
  const importText = (text: string | undefined) => {
    const entries = text === undefined ? undefined : entriesOf(text);
    const isValid = entries !== undefined && entries.length <= IMPORTED_MAX;
    setImported(isValid ? entries.length : 'failed');
    onChange(isValid ? withEntries(rows, entries) : rows);
  };
  const importFile = async () => {
    const [file] = await pickFiles({ multiple: false });
    if (file !== undefined) {
      const bytes = new Uint8Array(await file.slice(0, 4 * SOURCE_BYTES_MAX).arrayBuffer());
      importText(textOf({ path: file.name, bytes }));
    }
  };
  const add = () => {
    onChange([...shown, BLANK]);
    requestAnimationFrame(() => [...(list.current?.querySelectorAll('input') ?? [])].at(-1)?.focus());
  };
  return (
    <fieldset className="min-w-0">
      <legend className="mb-1 font-medium">{t('fields.env')}</legend>
      <div ref={list} className="space-y-1.5 max-sm:space-y-3">
        {shown.map((row, index) => (
          <Row
            key={index}
            row={row}
            number={index + 1}
            deployed={base && (base.find(({ name }) => name === row.name) ?? BLANK)}
            error={errors[index] && t(`errors.${errors[index].code}`, { detail: errors[index].detail })}
            onChange={(next) => onChange(next === undefined ? without(rows, index) : shown.with(index, next))}
            onImport={importText}
          />
        ))}
        {base
          ?.filter(({ name }) => !rows.some((row) => row.name === name))
          .map((row) => (
            <p key={row.name} className="flex items-center gap-2 text-muted">
              <del className="mono truncate">{row.name}</del> {t('variables.removed')}
              <IconButton
                label={t('variables.revert', { name: row.name })}
                onClick={() => onChange(rows.toSpliced(base.indexOf(row), 0, row))}
              >
                <Undo2 size={14} />
              </IconButton>
            </p>
          ))}
        <div className="flex flex-wrap items-center gap-1.5">
          <Button icon={<Plus size={14} />} onClick={add}>
            {t('variables.add')}
          </Button>
          <Button icon={<FileUp size={14} />} onClick={() => void importFile()}>
            {t('variables.import')}
          </Button>
          <span aria-live="polite" className="text-muted">
            {typeof imported === 'number' ? t('variables.imported', { count: imported }) : null}
          </span>
        </div>
      </div>
      <p className="mt-1 text-xs text-muted">{t('hints.env')}</p>
      <ErrorLine
        error={imported === 'failed' ? t('variables.importFailed', { max: IMPORTED_MAX }) : undefined}
      />
      <ErrorLine error={errors.some(Boolean) ? undefined : error} />
    </fieldset>
  );
}

interface RowProps {
  readonly row: VariableRow;
  readonly number: number;
  /** Blank for a new variable, and undefined for a new service. */
  readonly deployed: VariableRow | undefined;
  readonly error: string | undefined;
  readonly onChange: (row: VariableRow | undefined) => void;
  readonly onImport: (text: string) => void;
}

function Row({ row, number, deployed, error, onChange, onImport }: RowProps) {
  const t = useTranslations('deploy');
  const errorId = useId();
  const { name, value, line = 0, problem } = row;
  const title = name.trim() === '' ? String(number) : name;
  const isDirty = deployed !== undefined && (deployed.name !== name || deployed.value !== value);
  const invalid = error === undefined ? {} : { 'aria-invalid': true, 'aria-describedby': errorId };
  const onPaste = (event: ClipboardEvent) => {
    const text = event.clipboardData.getData('text');
    if (/[=\n]/.test(text.trim())) {
      event.preventDefault();
      onImport(text);
    }
  };
  return (
    <div className={clsx('-ml-3 border-l-2 pl-2.5', isDirty ? 'border-accent' : 'border-transparent')}>
      <div className="flex flex-wrap items-start gap-1.5">
        <TextInput
          {...(problem === 'quote' ? {} : invalid)}
          mono
          aria-label={t('variables.nameOf', { index: number })}
          example="LOG_LEVEL"
          autoCapitalize="none"
          className="sm:w-1/3!"
          value={name}
          onChange={(event) => onChange({ name: event.target.value, value })}
          onPaste={onPaste}
        />
        <ValueInput
          {...(problem === 'quote' ? invalid : {})}
          name={title}
          isMasked={hideSecrets(value, name) !== value}
          value={value}
          onChange={(text) => onChange({ name, value: text })}
        />
        {isDirty && deployed !== BLANK ? (
          <IconButton label={t('variables.revert', { name })} onClick={() => onChange(deployed)}>
            <Undo2 size={14} />
          </IconButton>
        ) : null}
        <IconButton label={t('variables.remove', { name: title })} onClick={() => onChange(undefined)}>
          <X size={14} />
        </IconButton>
      </div>
      <div id={errorId}>
        <ErrorLine error={error} />
      </div>
      {problem === 'unset' ? (
        <p className="mt-1 text-xs text-muted">{t('variables.unset', { line })}</p>
      ) : null}
    </div>
  );
}

interface ValueInputProps {
  readonly name: string;
  readonly isMasked: boolean;
  readonly value: string;
  readonly onChange: (text: string) => void;
}

/** The value of a variable or secret. An `input` would drop its line breaks. Enter submits, and Shift+Enter adds a line. */
export function ValueInput({ name, isMasked, value, onChange, ...rest }: ValueInputProps) {
  const t = useTranslations('deploy');
  const c = useTranslations('common');
  const [shownName, setShownName] = useState<string>();
  const isShown = shownName === name;
  return (
    <>
      <textarea
        {...rest}
        aria-label={t('variables.valueOf', { name })}
        rows={1}
        spellCheck={false}
        autoComplete="off"
        autoCapitalize="none"
        className={clsx(
          CONTROL,
          'field-sizing-content max-h-40 min-h-8 min-w-32 flex-1 resize-none py-[5px] font-mono text-code',
          isMasked && !isShown && '[-webkit-text-security:disc]',
        )}
        value={value}
        onChange={(event) => onChange(event.target.value)}
        onKeyDown={(event) => {
          if (event.key === 'Enter' && !event.shiftKey && !event.nativeEvent.isComposing) {
            event.preventDefault();
            event.stopPropagation();
            event.currentTarget.form?.requestSubmit();
          }
        }}
      />
      {isMasked ? (
        <IconButton
          label={c(isShown ? 'hideValue' : 'showValue', { name })}
          onClick={() => setShownName(isShown ? undefined : name)}
        >
          {isShown ? <EyeOff size={14} /> : <Eye size={14} />}
        </IconButton>
      ) : null}
    </>
  );
}
