'use client';

import {
  useCallback,
  useEffect,
  useImperativeHandle,
  useRef,
  useState,
  type Ref,
  type RefObject,
} from 'react';

import { connectExec, type ShellTarget } from '../../terminal/browser-socket.ts';
import { ExecSession, isShellOver, type ShellState } from '../../terminal/exec-session.ts';
import type { TerminalHandle } from '../../terminal/terminal-view.tsx';

export interface ShellHandle {
  /** Whether a process may still be running. */
  readonly isLive: () => boolean;
  readonly end: () => void;
}

export interface Docked {
  readonly ref: Ref<ShellHandle>;
  readonly session: string | undefined;
  /** Whether its tab is the current one. */
  readonly isFront: boolean;
  /** Its final state from before the page was loaded. If set, nothing is started. */
  readonly over: ShellState | undefined;
  readonly onState: (state: ShellState, session: string | undefined) => void;
}

/** Whether the image has no shell, so that the user must enter a command. */
export function isShellMissing(state: ShellState): boolean {
  return state.phase === 'refused' && state.code === 'no_shell';
}

function setTimer(delayMs: number, run: () => void): () => void {
  const timer = setTimeout(run, delayMs);
  return () => {
    clearTimeout(timer);
  };
}

interface ShellOptions {
  readonly target: ShellTarget;
  readonly dock: Docked | undefined;
  readonly terminal: RefObject<TerminalHandle | null>;
}

interface Shell {
  readonly state: ShellState;
  /** Whether the image has no shell. Its programs can still be run directly. */
  readonly hasNoShell: boolean;
  /** Runs a command (empty for the shell) or resumes a session. */
  readonly start: (args: readonly string[], resume?: string) => void;
  readonly type: (text: string) => void;
  readonly resize: (cols: number, rows: number) => void;
  readonly end: () => void;
  /** Detaches from the session without ending it, and returns its id. */
  readonly detach: () => string | undefined;
}

/** Manages the exec session of a terminal, one at a time. */
export function useShell({ target, dock, terminal }: ShellOptions): Shell {
  const session = useRef<ExecSession>(undefined);
  const [state, setState] = useState<ShellState>(dock?.over ?? { phase: 'connecting' });
  const [hasNoShell, setNoShell] = useState(isShellMissing(state));
  const latest = useRef({ target, dock });
  useEffect(() => {
    latest.current = { target, dock };
  });
  const takeSession = useCallback((): ExecSession | undefined => {
    const last = session.current;
    session.current = undefined;
    return last;
  }, []);
  const start = useCallback(
    (args: readonly string[], resume?: string) => {
      takeSession()?.end();
      const view = terminal.current;
      if (view === null) {
        return;
      }
      const transition = (next: ShellState, id: string | undefined) => {
        setState(next);
        latest.current.dock?.onState(next, id);
      };
      transition({ phase: 'connecting' }, resume);
      const current = new ExecSession({
        connect: (handlers) => connectExec(latest.current.target, handlers),
        resume,
        setTimer,
        command: args,
        isOneOff: 'serviceId' in latest.current.target,
        size: view.size(),
        render: (bytes, done) => {
          // Drop late output from a replaced session.
          if (session.current === current) {
            terminal.current?.write(bytes, done);
          } else {
            done();
          }
        },
        onState: (next) => {
          if (session.current === current) {
            transition(next, current.id);
            setNoShell((before) => before || isShellMissing(next));
          }
        },
      });
      session.current = current;
      // Do not take the focus when resuming after a reload.
      if (resume === undefined) {
        view.focus();
      }
    },
    [takeSession, terminal],
  );
  useEffect(
    () => () => {
      const last = takeSession();
      if (latest.current.dock === undefined) {
        last?.end();
      } else {
        last?.detach();
      }
    },
    [takeSession],
  );
  useImperativeHandle(
    dock?.ref,
    () => ({ isLive: () => !isShellOver(state), end: () => takeSession()?.end() }),
    [state, takeSession],
  );
  return {
    state,
    hasNoShell,
    start,
    type: (text) => session.current?.type(text),
    resize: (cols, rows) => session.current?.resize(cols, rows),
    end: () => session.current?.end(),
    detach: () => {
      const moved = takeSession();
      moved?.detach();
      setState({ phase: 'stopped', code: 'taken', message: '' });
      return moved?.id;
    },
  };
}
