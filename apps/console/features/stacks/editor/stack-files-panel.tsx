'use client';

import { FileCheck, FileQuestionMark, X } from 'lucide-react';
import { useTranslations } from 'use-intl';

import { missingPaths } from '../../../edit/files/stack-files.ts';
import { pickFiles } from '../../../ui/browser/pick-files.ts';
import { Button, IconButton } from '../../../ui/controls/button.tsx';
import { Bytes } from '../../../ui/format/quantity.tsx';
import { Panel } from '../../../ui/layout/panel.tsx';
import { StateGlyph } from '../../../ui/status/state-glyph.tsx';
import type { StackFiles } from './use-stack-files.ts';

interface StackFilesPanelProps {
  readonly files: StackFiles;
  /** Referenced paths that have no file yet. */
  readonly missing: readonly string[];
}

/** Panel that lists the files that the Compose file references, attached or missing. */
export function StackFilesPanel({ files, missing }: StackFilesPanelProps) {
  const t = useTranslations('stackEditor');
  const { sent, rejected, warnings, lost } = files;
  const unresolved = missingPaths(missing, Object.keys(sent));
  if (Object.keys(sent).length + unresolved.length + rejected.length + warnings.length + lost.length === 0) {
    return null;
  }
  return (
    <Panel title={t('files')}>
      <ul className="space-y-2">
        {Object.entries(sent).map(([path, { bytes }]) => (
          <li key={path} className="flex items-center gap-2">
            <FileCheck size={14} strokeWidth={1.75} aria-hidden="true" className="shrink-0 text-ok" />
            <code className="min-w-0 flex-1 break-all">{path}</code>
            <Bytes value={bytes.length} />
            <IconButton
              label={t('removeFile', { path })}
              onClick={() => {
                files.remove(path);
              }}
            >
              <X size={14} />
            </IconButton>
          </li>
        ))}
        {unresolved.map((path) => (
          <li key={path} className="flex items-center gap-2">
            <FileQuestionMark
              size={14}
              strokeWidth={1.75}
              aria-hidden="true"
              className="shrink-0 text-muted"
            />
            <code className="min-w-0 flex-1 break-all">{path}</code>
            <Button
              aria-label={t('chooseFor', { path })}
              onClick={() => {
                void pickFiles({ multiple: path.endsWith('/') }).then((selected) =>
                  files.attach(path, selected),
                );
              }}
            >
              {t('choose')}
            </Button>
          </li>
        ))}
        {lost.length === 0 ? null : (
          <li className="flex gap-2">
            <StateGlyph glyph="attention" family="warn" className="mt-1" />
            <span className="min-w-0 flex-1 break-words">{t('filesLost', { paths: lost.join(', ') })}</span>
            <IconButton label={t('dismissLost')} onClick={files.dismissLost}>
              <X size={14} />
            </IconButton>
          </li>
        )}
        {warnings.map((message) => (
          <li key={message} className="flex gap-2">
            <StateGlyph glyph="attention" family="warn" className="mt-1" />
            <span className="min-w-0 break-words">{message}</span>
          </li>
        ))}
        {rejected.map(({ name, why, detail = '' }) => (
          <li key={name} className="flex gap-2">
            <StateGlyph glyph="failed" family="bad" className="mt-1" />
            <span className="min-w-0 break-words">
              <code>{name}</code> {t(`rejected.${why}`, { detail })}
            </span>
          </li>
        ))}
      </ul>
      {unresolved.length === 0 ? null : <p className="mt-2 text-xs text-muted">{t('filesHint')}</p>}
    </Panel>
  );
}
