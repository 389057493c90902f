'use client';

import { useEffect, useImperativeHandle, useRef, useState, type Ref } from 'react';
import { useLocale, useTranslations } from 'use-intl';

import type { Editor, EditorDiagnostic } from '../../edit/yaml/code-mirror.ts';
import { NO_NAMES, type LiveNames } from '../../edit/yaml/live-names.ts';
import type { OutlineItem } from '../../edit/yaml/yaml-cursor.ts';
import { Select } from '../../ui/controls/field.tsx';

/** The outline is hidden with fewer entries. */
const OUTLINE_MIN = 4;

export interface YamlEditorHandle {
  readonly goTo: (line: number, column: number) => void;
}

interface YamlEditorProps {
  readonly text: string;
  readonly label: string;
  readonly diagnostics?: readonly EditorDiagnostic[];
  /** Names of cluster objects, for completion. */
  readonly names?: LiveNames;
  readonly onChange?: (text: string) => void;
  readonly onSubmit?: () => void;
  readonly ref?: Ref<YamlEditorHandle>;
}

/** Shows a YAML editor. CodeMirror is loaded lazily, and a textarea of the same size accepts input until then. */
export function YamlEditor({
  text,
  label,
  diagnostics = [],
  names = NO_NAMES,
  onChange,
  onSubmit,
  ref,
}: YamlEditorProps) {
  const t = useTranslations('yamlEditor');
  const locale = useLocale();
  const [outline, setOutline] = useState<readonly OutlineItem[]>([]);
  const parent = useRef<HTMLDivElement>(null);
  const fallback = useRef<HTMLTextAreaElement>(null);
  const editor = useRef<Editor>(undefined);
  const [isReady, setReady] = useState(false);
  const latest = useRef({ text, names, onChange, onSubmit, t });
  useEffect(() => {
    latest.current = { text, names, onChange, onSubmit, t };
  });

  useEffect(() => {
    let isCurrent = true;
    void import('../../edit/yaml/code-mirror.ts').then(({ createEditor }) => {
      if (!isCurrent || parent.current === null) {
        return;
      }
      const field = fallback.current;
      const hasFocus = field !== null && field === document.activeElement;
      const created = createEditor({
        parent: parent.current,
        text: latest.current.text,
        label,
        isReadOnly: latest.current.onChange === undefined,
        locale,
        names: () => latest.current.names,
        fixLabel: (key) => latest.current.t('fix', { key }),
        onOutline: setOutline,
        onChange: (next) => latest.current.onChange?.(next),
        onSubmit: () => latest.current.onSubmit?.(),
      });
      editor.current = created;
      if (hasFocus && field.readOnly) {
        created.focus();
      } else if (hasFocus) {
        // Keep the selection from the textarea.
        created.goToOffset(field.selectionEnd, field.selectionStart);
      }
      setReady(true);
    });
    return () => {
      isCurrent = false;
      editor.current?.destroy();
      editor.current = undefined;
    };
  }, [label, locale]);

  useEffect(() => {
    editor.current?.setText(text);
  }, [text]);
  useEffect(() => {
    if (isReady) {
      editor.current?.setDiagnostics(diagnostics);
    }
  }, [diagnostics, isReady]);
  useImperativeHandle(
    ref,
    () => ({
      goTo: (line: number, column: number) => editor.current?.goTo(line, column),
    }),
    [],
  );
  return (
    <div className="flex h-full min-h-0 flex-col">
      <div className="relative min-h-0 flex-1">
        <div ref={parent} className="absolute inset-0" />
        {isReady ? null : (
          <textarea
            ref={fallback}
            aria-label={label}
            readOnly={onChange === undefined}
            spellCheck={false}
            value={text}
            onChange={(event) => onChange?.(event.target.value)}
            className="absolute inset-0 h-full w-full resize-none bg-bg px-14 py-2 font-mono text-sm focus-visible:outline-offset-[-2px]"
          />
        )}
      </div>
      {outline.length < OUTLINE_MIN ? null : (
        <Select
          aria-label={t('outline')}
          value=""
          className="w-full! rounded-none! border-x-0! border-b-0!"
          onChange={(event) => editor.current?.goToOffset(Number(event.target.value))}
        >
          <option value="" disabled>
            {t('outline')}
          </option>
          {outline.map(({ section, name, from }) => (
            <option key={`${section} ${name} ${String(from)}`} value={from}>
              {section === 'services' ? name : `${section}: ${name}`}
            </option>
          ))}
        </Select>
      )}
    </div>
  );
}
