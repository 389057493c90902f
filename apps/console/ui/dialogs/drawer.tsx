'use client';

import { X } from 'lucide-react';
import { Dialog as Primitive } from 'radix-ui';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { IconButton } from '../controls/button.tsx';
import { focusContent } from '../keyboard/first-focus.ts';
import { useReturnFocus } from '../keyboard/return-focus.ts';

interface DrawerProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ReactNode;
  readonly footer?: ReactNode;
}

/** Shows a side panel that traps and restores the focus. On a phone it fills the screen. */
export function Drawer({ title, onClose, children, footer }: DrawerProps) {
  const t = useTranslations('common');
  const returnFocus = useReturnFocus();
  return (
    <Primitive.Root open onOpenChange={onClose}>
      <Primitive.Portal>
        <Primitive.Overlay className="fixed inset-0 z-40 animate-fade bg-shade" />
        <Primitive.Content
          aria-describedby={undefined}
          onOpenAutoFocus={focusContent}
          onCloseAutoFocus={returnFocus}
          className="fixed inset-y-0 right-0 z-50 flex w-full animate-fade flex-col border-l border-line bg-surface shadow-float outline-none sm:w-[420px]"
        >
          <header className="flex items-center gap-3 px-4 py-3">
            <Primitive.Title className="min-w-0 flex-1 text-md font-semibold">{title}</Primitive.Title>
            <Primitive.Close asChild>
              <IconButton label={t('close')} className="-mr-1.5">
                <X size={16} strokeWidth={1.75} />
              </IconButton>
            </Primitive.Close>
          </header>
          <div className="min-h-0 flex-1 overflow-y-auto">{children}</div>
          {footer === undefined ? null : (
            <footer className="flex flex-col gap-3 border-t border-line px-4 py-3">{footer}</footer>
          )}
        </Primitive.Content>
      </Primitive.Portal>
    </Primitive.Root>
  );
}
