'use client';

import clsx from 'clsx';
import { X } from 'lucide-react';
import { Dialog as Primitive } from 'radix-ui';
import { useId, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { Button, IconButton } from '../controls/button.tsx';
import { focusContent } from '../keyboard/first-focus.ts';
import { useReturnFocus } from '../keyboard/return-focus.ts';
import { useDiscardGuard } from './use-discard-guard.ts';

export interface DialogProps {
  readonly onClose: () => void;
  readonly title: ReactNode;
  readonly description?: ReactNode;
  readonly children: ReactNode;
  readonly footer?: ReactNode;
  readonly width?: 'narrow' | 'wide';
  /** The dialog has no close button, and neither Escape nor an outside click dismisses it. */
  readonly isModal?: boolean;
  /** The dialog holds other input, such as a file. Changed text fields and choices are detected automatically. */
  readonly isDirty?: boolean;
  /** The input has been sent, so closing the dialog loses nothing. */
  readonly isSubmitted?: boolean;
}

const FOOTER = 'flex flex-wrap items-center justify-end gap-2 border-t border-line px-4 py-3';

/**
 * Shows a dialog that traps and restores the focus. On a phone it fills the screen, with its actions at the bottom.
 * Escape, an outside click, the close button and Back ask before they discard input.
 */
export function Dialog(props: DialogProps) {
  const t = useTranslations('common');
  const returnFocus = useReturnFocus();
  const { onClose, title, description, children, footer, width = 'narrow', isModal = false } = props;
  // A dialog without actions submits nothing.
  const canLoseInput = footer !== undefined && !isModal && props.isSubmitted !== true;
  const guard = useDiscardGuard(canLoseInput, props.isDirty === true, onClose);
  const keepModalOpen = (event: Event) => {
    if (isModal) {
      event.preventDefault();
    }
  };
  const onEscape = (event: Event) => {
    keepModalOpen(event);
    if (guard.isPrompting) {
      event.preventDefault();
      guard.resume();
    }
  };
  return (
    <Primitive.Root open onOpenChange={guard.dismiss}>
      <Primitive.Portal>
        <Primitive.Overlay
          className="fixed inset-0 z-40 animate-fade bg-shade"
          // A click must not take the focus out of a dialog that stays open.
          onMouseDown={(event) => event.preventDefault()}
        />
        <Primitive.Content
          {...(description === undefined ? { 'aria-describedby': undefined } : {})}
          onOpenAutoFocus={focusContent}
          onCloseAutoFocus={returnFocus}
          onPointerDownOutside={keepModalOpen}
          onEscapeKeyDown={onEscape}
          {...guard.contentProps}
          className={clsx(
            'fixed z-50 flex animate-rise flex-col border-line bg-surface shadow-float outline-none',
            'inset-0 sm:inset-auto sm:top-[12vh] sm:left-1/2 sm:max-h-[76vh] sm:-translate-x-1/2 sm:rounded-lg sm:border',
            width === 'wide' ? 'sm:w-[min(880px,calc(100vw-48px))]' : 'sm:w-[min(480px,calc(100vw-48px))]',
          )}
        >
          <header className="flex items-start gap-3 border-b border-line px-4 py-3">
            <div className="min-w-0 flex-1">
              <Primitive.Title className="text-md font-semibold">{title}</Primitive.Title>
              {description === undefined ? null : (
                <Primitive.Description className="mt-0.5 text-muted">{description}</Primitive.Description>
              )}
            </div>
            {isModal ? null : (
              <Primitive.Close asChild>
                <IconButton label={t('close')} className="-mt-0.5 -mr-1.5">
                  <X size={16} strokeWidth={1.75} />
                </IconButton>
              </Primitive.Close>
            )}
          </header>
          <div className="min-h-0 flex-1 overflow-y-auto px-4 py-4">{children}</div>
          {footer === undefined ? null : (
            <footer className={guard.isPrompting ? 'hidden' : FOOTER}>{footer}</footer>
          )}
          {guard.isPrompting ? <DiscardPrompt onKeep={guard.resume} onDiscard={onClose} /> : null}
        </Primitive.Content>
      </Primitive.Portal>
    </Primitive.Root>
  );
}

interface DiscardPromptProps {
  readonly onKeep: () => void;
  readonly onDiscard: () => void;
}

function DiscardPrompt({ onKeep, onDiscard }: DiscardPromptProps) {
  const t = useTranslations('common.discard');
  const id = useId();
  return (
    <div role="group" aria-labelledby={id} className={clsx(FOOTER, 'bg-raised sm:rounded-b-lg')}>
      <p id={id} className="mr-auto font-medium">
        {t('prompt')}
      </p>
      <div className="flex gap-2">
        <Button autoFocus onClick={onKeep}>
          {t('keep')}
        </Button>
        <Button tone="danger" onClick={onDiscard}>
          {t('confirm')}
        </Button>
      </div>
    </div>
  );
}
