'use client';

import '@xterm/xterm/css/xterm.css';

import { FitAddon } from '@xterm/addon-fit';
import { Terminal, type ITheme } from '@xterm/xterm';
import { useEffect, useImperativeHandle, useRef, type Ref } from 'react';

const TOKENS = {
  background: '--bg',
  foreground: '--text',
  cursor: '--accent',
  cursorAccent: '--bg',
  red: '--bad',
  green: '--ok',
  yellow: '--warn',
  blue: '--go',
  cyan: '--accent',
  white: '--text',
  brightBlack: '--muted',
  brightRed: '--bad',
  brightGreen: '--ok',
  brightYellow: '--warn',
  brightBlue: '--go',
  brightCyan: '--accent',
  brightWhite: '--text',
  black: '--muted',
} as const satisfies Partial<Record<keyof ITheme, string>>;

/** Builds the terminal theme from the page's current colours. */
function terminalTheme(): ITheme {
  const style = getComputedStyle(document.documentElement);
  return Object.fromEntries(
    Object.entries(TOKENS).map(([name, token]) => [name, style.getPropertyValue(token).trim()]),
  );
}

const SCROLLBACK_LINES = 10_000;

export interface TerminalHandle {
  readonly write: (bytes: Uint8Array, done: () => void) => void;
  readonly size: () => { readonly cols: number; readonly rows: number };
  readonly clear: () => void;
  readonly focus: () => void;
  /** Inserts text as if pasted. */
  readonly paste: (text: string) => void;
}

interface TerminalViewProps {
  readonly label: string;
  readonly ref: Ref<TerminalHandle>;
  readonly onData: (text: string) => void;
  readonly onResize: (cols: number, rows: number) => void;
  /** Called on Ctrl+Shift+Enter, to move the focus out. No OS reserves that key, and programs see it as Enter. */
  readonly onLeave: () => void;
  /** Called for a multi-line paste without bracketed paste mode, where each line would run immediately. */
  readonly onPasteLines: (text: string) => void;
  readonly onReady: () => void;
}

/** Shows an xterm.js terminal in the console's theme. It is independent of the exec session. */
export function TerminalView({ label, ref, ...handlers }: TerminalViewProps) {
  const host = useRef<HTMLDivElement>(null);
  const terminal = useRef<Terminal>(undefined);
  const latest = useRef(handlers);
  useEffect(() => {
    latest.current = handlers;
  });
  useImperativeHandle(
    ref,
    () => ({
      write: (bytes, done) => {
        terminal.current?.write(bytes, done);
      },
      size: () => ({ cols: terminal.current?.cols ?? 80, rows: terminal.current?.rows ?? 24 }),
      clear: () => {
        terminal.current?.reset();
      },
      focus: () => {
        terminal.current?.focus();
      },
      paste: (text) => {
        terminal.current?.paste(text);
      },
    }),
    [],
  );
  useEffect(() => {
    const element = host.current;
    if (element === null) {
      return undefined;
    }
    const view = openTerminal(element);
    terminal.current = view;
    view.onData((text) => {
      latest.current.onData(text);
    });
    view.onResize(({ cols, rows }) => {
      latest.current.onResize(cols, rows);
    });
    view.attachCustomKeyEventHandler((event) => {
      if (event.key === 'Enter' && event.ctrlKey && event.shiftKey) {
        // Enter must not press the button that gets the focus.
        event.preventDefault();
        event.stopPropagation();
        latest.current.onLeave();
        return false;
      }
      if (event.key.toLowerCase() === 'c' && event.ctrlKey && event.shiftKey && view.hasSelection()) {
        void navigator.clipboard.writeText(view.getSelection());
        return false;
      }
      return true;
    });
    const onPaste = (event: ClipboardEvent) => {
      const text = event.clipboardData?.getData('text/plain') ?? '';
      if (/[\r\n]./s.test(text) && !view.modes.bracketedPasteMode) {
        event.preventDefault();
        event.stopPropagation();
        latest.current.onPasteLines(text);
      }
    };
    element.addEventListener('paste', onPaste, { capture: true });
    latest.current.onReady();
    return () => {
      element.removeEventListener('paste', onPaste, { capture: true });
      terminal.current = undefined;
      view.dispose();
    };
  }, []);
  // A separate effect, so that renaming does not recreate the terminal.
  useEffect(() => {
    terminal.current?.textarea?.setAttribute('aria-label', label);
  }, [label]);
  return (
    <div
      ref={host}
      data-terminal=""
      className="min-h-0 flex-1 overflow-hidden bg-bg px-4 py-2 sm:px-6 [&_.xterm]:h-full"
      // Keys typed in the terminal must not trigger the console's shortcuts.
      onKeyDown={(event) => {
        event.stopPropagation();
      }}
    />
  );
}

/** Opens a terminal that follows the size of its element and the theme of the page until it is disposed. */
function openTerminal(element: HTMLElement): Terminal {
  const view = new Terminal({
    fontFamily: getComputedStyle(element).getPropertyValue('--font-mono'),
    fontSize: 13,
    lineHeight: 1.25,
    cursorBlink: !matchMedia('(prefers-reduced-motion: reduce)').matches,
    scrollback: SCROLLBACK_LINES,
    minimumContrastRatio: 4.5,
    theme: terminalTheme(),
  });
  const fit = new FitAddon();
  view.loadAddon(fit);
  view.open(element);
  fit.fit();
  const sizes = new ResizeObserver(() => {
    fit.fit();
  });
  sizes.observe(element);
  const themes = new MutationObserver(() => {
    view.options.theme = terminalTheme();
  });
  themes.observe(document.documentElement, { attributeFilter: ['data-theme'] });
  view.loadAddon({
    activate: () => undefined,
    dispose: () => {
      sizes.disconnect();
      themes.disconnect();
    },
  });
  return view;
}
