'use client';

import { Check, Copy } from 'lucide-react';
import { useEffect, useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { IconButton } from './button.tsx';

/** Copies text. The clipboard API requires a secure context, so this falls back to `execCommand`. */
async function writeClipboard(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const area = document.createElement('textarea');
    area.value = text;
    area.style.position = 'fixed';
    area.style.opacity = '0';
    document.body.append(area);
    area.select();
    // The only way to copy outside a secure context.
    // oxlint-disable-next-line typescript/no-deprecated
    const isDone = document.execCommand('copy');
    area.remove();
    return isDone;
  }
}

interface CopyButtonProps {
  readonly text: string;
  readonly label?: string;
  readonly className?: string;
}

export function CopyButton({ text, label, className }: CopyButtonProps) {
  const t = useTranslations('common');
  const [isCopied, setCopied] = useState(false);
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined);
  useEffect(
    () => () => {
      clearTimeout(timer.current);
    },
    [],
  );
  return (
    <IconButton
      label={isCopied ? t('copied') : (label ?? t('copy'))}
      {...(className === undefined ? {} : { className })}
      onClick={() => {
        void writeClipboard(text).then((isDone) => {
          setCopied(isDone);
          clearTimeout(timer.current);
          timer.current = setTimeout(() => {
            setCopied(false);
          }, 1_600);
        });
      }}
    >
      {isCopied ? <Check size={14} className="text-ok" /> : <Copy size={14} />}
      <span role="status" className="sr-only">
        {isCopied ? t('copied') : ''}
      </span>
    </IconButton>
  );
}

/** Shows an ID on one line with a button that copies all of it. */
export function CopyId({ id, shown = id }: { readonly id: string; readonly shown?: string }) {
  return (
    <span className="flex items-center">
      <code className="truncate">{shown}</code>
      <CopyButton text={id} className="-my-1.5 shrink-0" />
    </span>
  );
}

interface CopyFieldProps {
  readonly label: string;
  /** The text to copy. */
  readonly text: string;
  /** The text to display if it differs, such as a masked secret. */
  readonly shown?: string;
  /** Shows the label above the field. */
  readonly hasVisibleLabel?: boolean;
}

export function CopyField({ label, text, shown, hasVisibleLabel = false }: CopyFieldProps) {
  const field = (
    <div className="flex items-start gap-1 rounded-sm border border-line bg-bg py-1 pr-1 pl-3">
      <code
        role="group"
        aria-label={label}
        className="min-w-0 flex-1 self-center py-1 leading-5 wrap-anywhere whitespace-pre-wrap"
      >
        {shown ?? text}
      </code>
      <CopyButton text={text} label={label} />
    </div>
  );
  return hasVisibleLabel ? (
    <div>
      <p className="mb-1 text-xs text-muted">{label}</p>
      {field}
    </div>
  ) : (
    field
  );
}

export function CommandLine({ command }: { readonly command: string }) {
  return (
    <p className="flex items-start gap-1">
      <code className="mono min-w-0 break-words">{command}</code>
      <CopyButton text={command} className="-my-1.5" />
    </p>
  );
}
