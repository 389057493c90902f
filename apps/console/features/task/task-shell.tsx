'use client';

import { PanelBottom, Play, SquareX } from 'lucide-react';
import { useRef, useState } from 'react';
import { useTranslations } from 'use-intl';

import { splitWords } from '@skep/kernel/split-words';

import { DOCK_KEY, sendDockRequest, takeTypeAhead } from '../../components/dock/dock-requests.ts';
import { isFull, parseDockState } from '../../components/dock/dock-tabs.ts';
import type { ShellTarget } from '../../terminal/browser-socket.ts';
import { isShellOver, type ShellState } from '../../terminal/exec-session.ts';
import { TerminalView, type TerminalHandle } from '../../terminal/terminal-view.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { TextInput } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { ConfirmDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { useProblemText } from '../../ui/status/problem.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';
import { KeyBar } from './key-bar.tsx';
import { isShellMissing, useShell, type Docked } from './use-shell.ts';

interface TaskShellProps {
  readonly target: ShellTarget;
  readonly name: string;
  /** Reason why no shell can be opened. */
  readonly blocked: string | undefined;
  /** Set for a shell in the dock, which survives navigation. Other shells end when their page is left. */
  readonly dock?: Docked;
}

const PHASES = {
  connecting: { glyph: 'starting', family: 'go' },
  open: { glyph: 'running', family: 'ok' },
  waiting: { glyph: 'unknown', family: 'warn' },
  ended: { glyph: 'complete', family: 'off' },
  refused: { glyph: 'failed', family: 'bad' },
  stopped: { glyph: 'failed', family: 'bad' },
  lost: { glyph: 'unknown', family: 'warn' },
} as const;

const SHELL_LABELS = {
  command: 'command',
  restart: 'restart',
  again: 'newSession',
  end: 'end',
  hint: 'hint',
} as const;
const ONE_OFF_LABELS = {
  command: 'oneOff.command',
  restart: 'oneOff.again',
  again: 'oneOff.again',
  end: 'oneOff.stop',
  hint: 'oneOff.hint',
} as const;

/** Error codes that concern the user rather than the shell. */
const ACCESS_ERROR_CODES: ReadonlySet<string> = new Set([
  'unauthenticated',
  'permission_denied',
  'resource_exhausted',
]);

/** Terminal that runs a shell or a command in a task or container on any node. */
export function TaskShell({ target, name, blocked, dock }: TaskShellProps) {
  const t = useTranslations('terminal');
  const terminal = useRef<TerminalHandle>(null);
  const restartButton = useRef<HTMLButtonElement>(null);
  const isOneOff = 'serviceId' in target;
  const labels = isOneOff ? ONE_OFF_LABELS : SHELL_LABELS;
  const [command, setCommand] = useState(isOneOff ? target.commandLine : '');
  const [pasted, setPasted] = useState<string>();
  const { state, hasNoShell, start, type, resize, end, detach } = useShell({ target, dock, terminal });
  const { glyph, family } = PHASES[state.phase];
  const isOver = isShellOver(state);
  const needsCommand = isShellMissing(state);
  const restart = () => {
    terminal.current?.clear();
    const line = command.trim();
    // Without a shell there is no quoting, so the words are passed as arguments.
    const args = hasNoShell ? line.split(/\s+/) : ['/bin/sh', '-c', line];
    const shellArgs = line === '' ? [] : args;
    start(isOneOff ? splitWords(line) : shellArgs);
  };
  // A stray Enter must not interrupt a command and run it a second time.
  const canRestart = !isOneOff || isOver;
  const commandField = (
    <TextInput
      mono
      aria-label={t(labels.command)}
      readOnly={!canRestart}
      placeholder={needsCommand || isOneOff ? undefined : t('commandHint')}
      className="max-w-72 max-sm:max-w-none"
      value={command}
      onChange={(event) => {
        setCommand(event.target.value);
      }}
    />
  );
  const moveToDock = () => {
    // A full dock rejects the request, so do not detach the session, or it would end.
    const id = isFull(parseDockState(sessionStorage.getItem(DOCK_KEY))) ? undefined : detach();
    sendDockRequest({ kind: 'shell', ...target, name, ...(id === undefined ? {} : { session: id }) });
  };
  return (
    <section aria-label={t('title', { name })} className="flex min-h-0 flex-1 flex-col">
      <Form
        className="flex flex-wrap items-center gap-2 border-b border-line px-4 py-2 sm:px-6"
        canSubmit={blocked === undefined && canRestart}
        onSubmit={restart}
      >
        <span role="status" className={`inline-flex items-center gap-1.5 font-medium ${FAMILY_TEXT[family]}`}>
          <StateGlyph glyph={glyph} family={family} />
          {t(state.phase === 'open' && state.isBack ? 'phase.reconnected' : `phase.${state.phase}`, {
            node: state.phase === 'open' ? state.node : '',
            code: state.phase === 'ended' ? state.code : 0,
          })}
        </span>
        <span className="flex-1" />
        {needsCommand ? null : commandField}
        <Button
          ref={restartButton}
          type="submit"
          blocked={blocked ?? (canRestart ? undefined : t('oneOff.running'))}
          tone={isOver ? 'primary' : 'plain'}
          icon={<Play size={14} strokeWidth={1.75} />}
        >
          {t(isOver ? labels.again : labels.restart)}
        </Button>
        {isOver ? null : (
          <Button icon={<SquareX size={14} strokeWidth={1.75} />} onClick={end}>
            {t(labels.end)}
          </Button>
        )}
        {dock === undefined && state.phase === 'open' ? (
          <Button icon={<PanelBottom size={14} strokeWidth={1.75} />} onClick={moveToDock}>
            {t('toDock')}
          </Button>
        ) : null}
      </Form>
      {needsCommand ? (
        <Form
          className="mx-4 mt-3 space-y-2 rounded-md border border-line bg-surface p-4 sm:mx-6"
          onSubmit={restart}
        >
          <h2 className="font-semibold">{t('noShell')}</h2>
          <p className="text-muted">{t('noShellText')}</p>
          <span className="flex flex-wrap gap-2">
            {commandField}
            <Button type="submit" tone="primary">
              {t('run')}
            </Button>
          </span>
        </Form>
      ) : null}
      {!needsCommand && (state.phase === 'refused' || state.phase === 'stopped') ? (
        <ShellError state={state} isOneOff={isOneOff} />
      ) : null}
      <TerminalView
        ref={terminal}
        label={t('input', { name })}
        onData={type}
        onResize={resize}
        onLeave={() => restartButton.current?.focus()}
        onPasteLines={setPasted}
        onReady={() => {
          // Resume an existing session as early as possible, because it waits only two minutes.
          if (dock?.over === undefined && (blocked === undefined || dock?.session !== undefined)) {
            start(isOneOff ? splitWords(target.commandLine) : [], dock?.session);
          }
          // Buffered keystrokes belong to the most recently opened shell, which is in front.
          const isNew = dock?.isFront === true && dock.session === undefined && dock.over === undefined;
          const buffered = isNew ? takeTypeAhead() : '';
          if (buffered !== '') {
            type(buffered);
          }
        }}
      />
      <KeyBar
        onKey={(text) => {
          type(text);
          terminal.current?.focus();
        }}
      />
      <p className="border-t border-line px-4 py-1.5 text-xs text-muted max-sm:hidden sm:px-6">
        {t(labels.hint)}
      </p>
      {pasted === undefined ? null : (
        <PasteDialog
          text={pasted}
          onPaste={() => terminal.current?.paste(pasted)}
          onClose={() => {
            setPasted(undefined);
          }}
        />
      )}
    </section>
  );
}

interface ShellErrorProps {
  readonly state: Extract<ShellState, { phase: 'refused' | 'stopped' }>;
  readonly isOneOff: boolean;
}

/** Banner that shows why the shell failed, localized if the error code is known. */
function ShellError({ state, isOneOff }: ShellErrorProps) {
  const t = useTranslations('terminal');
  const problemText = useProblemText();
  const { code, message, phase } = state;
  const texts: Readonly<Record<string, string>> = isOneOff ? {} : { taken: t('taken'), not_found: t('gone') };
  const isAccessError = ACCESS_ERROR_CODES.has(code);
  return (
    <div className="px-4 pt-3 sm:px-6">
      <Banner tone="bad" role="alert">
        <p className="font-semibold break-words">
          {isAccessError
            ? problemText({ code, detail: message, title: '', status: 0 })
            : (texts[code] ?? message)}
        </p>
        {phase === 'stopped' || isAccessError || isOneOff ? null : (
          <p className="text-muted">{t('refusedHint')}</p>
        )}
      </Banner>
    </div>
  );
}

interface PasteDialogProps {
  readonly text: string;
  readonly onPaste: () => void;
  readonly onClose: () => void;
}

/** Dialog that confirms a multi-line paste, because the program would run each line immediately. */
function PasteDialog({ text, onPaste, onClose }: PasteDialogProps) {
  const t = useTranslations('terminal');
  return (
    <ConfirmDialog
      title={t('pasteTitle', { count: text.trimEnd().split(/\r?\n/).length })}
      description={t('pasteText')}
      confirm={t('paste')}
      onConfirm={() => {
        onPaste();
        onClose();
      }}
      onClose={onClose}
    >
      <pre className="max-h-60 overflow-auto whitespace-pre-wrap">{text}</pre>
    </ConfirmDialog>
  );
}
