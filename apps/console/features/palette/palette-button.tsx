'use client';

import { Search } from 'lucide-react';
import { useCallback, useEffect, useState } from 'react';
import { useTranslations } from 'use-intl';

import { LazyBoundary, lazyDialog, lazyNamed } from '../../ui/browser/lazy.tsx';
import { Kbd } from '../../ui/keyboard/kbd.tsx';
import { isShortcut } from '../../ui/keyboard/keyboard.ts';
import type { PaletteCommand } from './command-dialog.tsx';

const loadPalette = async () => (await import('./palette.tsx')).Palette;
const Palette = lazyNamed(loadPalette);
const CommandDialog = lazyDialog(async () => (await import('./command-dialog.tsx')).CommandDialog);

/** Button that opens the command palette, also by Ctrl+K or Cmd+K. It preloads the palette on hover or focus. */
export function PaletteButton() {
  const t = useTranslations('palette');
  const [isOpen, setOpen] = useState(false);
  const [typed, setTyped] = useState('');
  const [command, setCommand] = useState<PaletteCommand>();
  const close = useCallback(() => {
    setOpen(false);
    setTyped('');
  }, []);
  useEffect(() => {
    const onKey = (event: globalThis.KeyboardEvent) => {
      if (event.key.toLowerCase() === 'k' && (event.ctrlKey || event.metaKey) && !event.altKey) {
        event.preventDefault();
        setOpen(true);
      }
    };
    window.addEventListener('keydown', onKey);
    return () => {
      window.removeEventListener('keydown', onKey);
    };
  }, []);
  return (
    <>
      <button
        type="button"
        data-control=""
        onPointerEnter={() => void loadPalette()}
        onFocus={() => void loadPalette()}
        onClick={() => {
          setOpen(true);
        }}
        className="flex h-7 items-center justify-center gap-2 rounded-sm border border-line bg-bg px-2 text-muted hover:border-control hover:text-text sm:w-56"
      >
        <Search size={14} aria-hidden="true" />
        <span className="text-left max-sm:sr-only sm:flex-1">{t('title')}</span>
        <span aria-hidden="true" className="max-sm:hidden">
          <Kbd>Ctrl K</Kbd>
        </span>
      </button>
      {isOpen ? (
        <LazyBoundary fallback={<TypeAheadBuffer onType={setTyped} onClose={close} />}>
          <Palette initialQuery={typed} onClose={close} onCommand={setCommand} />
        </LazyBoundary>
      ) : null}
      {command === undefined ? null : (
        <CommandDialog
          command={command}
          onClose={() => {
            setCommand(undefined);
          }}
        />
      )}
    </>
  );
}

interface TypeAheadBufferProps {
  /** Receives an updater that applies one keystroke to the text. */
  readonly onType: (change: (text: string) => string) => void;
  readonly onClose: () => void;
}

/** Type-ahead buffer for a text field that is still loading. The keys do not trigger the page's shortcuts. */
function TypeAheadBuffer({ onType, onClose }: TypeAheadBufferProps) {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (isShortcut(event)) {
        return;
      }
      event.preventDefault();
      event.stopPropagation();
      if (event.key === 'Escape') {
        onClose();
      } else if (event.key === 'Backspace') {
        onType((text) => text.slice(0, -1));
      } else if (event.key.length === 1) {
        onType((text) => text + event.key);
      }
    };
    window.addEventListener('keydown', onKey, { capture: true });
    return () => {
      window.removeEventListener('keydown', onKey, { capture: true });
    };
  }, [onType, onClose]);
  return null;
}
