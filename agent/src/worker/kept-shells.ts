import type { Logger } from 'pino';

import { SwarmError, defined, errorMessage, type Timers } from '@skep/kernel';
import type { ExecEnded, ResumableExecOptions, StreamOpen } from '@skep/wire';

import type { ExecApi } from '../engine/api/exec-api.ts';
import { startExec } from './exec-stream.ts';
import { KeptShell } from './kept-shell.ts';
import type { OpenStream } from './open-stream.ts';
import { SHELLS_MAX, mayAttach, roomForShell, type ShellFacts, type ShellPlacement } from './shell-rules.ts';
import type { WorkerStore } from './worker-store.ts';

/** How long a detached session waits for its client. */
const WAIT_MS = 120_000;

interface Asked {
  readonly open: Extract<StreamOpen, { kind: 'exec' | 'containerExec' }>;
  readonly wish: ResumableExecOptions;
  /** Not called for a resume, because the container may be gone. */
  containerId(): string;
}

/** Persists end reports across swarmd restarts. */
export type ShellMemory = Pick<WorkerStore, 'loadShellEnds' | 'saveShellEnds'>;

export interface KeptShellPorts {
  readonly execs: ExecApi;
  readonly log: Logger;
  readonly timers: Timers;
  readonly memory: ShellMemory;
  /** Returns false if no manager is connected, or if it does not support the message. */
  report(ended: ExecEnded): boolean;
}

/** Manages the resumable exec sessions of this node. */
export class KeptShells {
  readonly #ports: KeptShellPorts;
  readonly #shells = new Map<string, KeptShell>();
  /** Starting sessions count toward the limits, because requests can be concurrent. */
  readonly #starting = new Set<ShellFacts>();
  readonly #waits = new Map<string, () => void>();
  /** Sessions whose end has not been reported yet. */
  readonly #running = new Set<KeptShell>();
  #untold: ExecEnded[];
  #leavings = 0;

  constructor(ports: KeptShellPorts) {
    this.#ports = ports;
    this.#untold = ports.memory.loadShellEnds();
  }

  /** Starts or resumes a session, and serves it until the stream ends. */
  async serve(stream: OpenStream, asked: Asked): Promise<void> {
    const { open, wish } = asked;
    const shell = wish.resume === undefined ? await this.#start(asked) : this.#find(asked);
    if (wish.resume === undefined && stream.abort.signal.aborted) {
      // The client never received the session ID, so it cannot resume.
      shell.end('left');
    }
    this.#stopWaiting(shell.id);
    const { cols, rows } = open;
    const outcome = await shell.show(stream, defined({ seen: wish.resume?.seen ?? 0, cols, rows }));
    if (outcome === 'taken') {
      return;
    }
    // The process may have exited just as the connection was lost, so its output and exit code are kept too.
    if (shell.why === 'exit' && this.#shells.has(shell.id)) {
      this.#wait(shell, outcome === 'ended');
    } else {
      this.#forget(shell);
    }
  }

  /** Sends the pending end reports after a reconnect. */
  connected(): void {
    const untold = this.#untold;
    this.#untold = [];
    untold.forEach((ended) => {
      this.#report(ended);
    });
    if (untold.length > 0) {
      this.#remember();
    }
  }

  /**
   * Terminates all sessions, because they cannot be resumed after a restart. Reports their ends immediately, without
   * exit codes.
   */
  stop(): void {
    this.#shells.forEach((shell) => {
      shell.end('stopped');
      this.#forget(shell);
    });
    this.#running.forEach((shell) => {
      this.#tellEnd(shell);
    });
  }

  #find({ open, wish: { owner, resume } }: Asked): KeptShell {
    const shell = this.#shells.get(resume?.id ?? '');
    if (shell === undefined || !mayAttach(shell, { owner, placement: placementOf(open) })) {
      throw new SwarmError('not_found', 'this exec session has ended');
    }
    return shell;
  }

  async #start(asked: Asked): Promise<KeptShell> {
    const { wish } = asked;
    const containerId = asked.containerId();
    const room = roomForShell([...this.#shells.values(), ...this.#starting], wish.owner);
    if (room.type === 'full') {
      throw new SwarmError('resource_exhausted', room.reason);
    }
    if (room.type === 'after') {
      this.#giveUp(room.ends);
    }
    const coming = { id: '', placement: placementOf(asked.open), owner: wish.owner, leftAs: undefined };
    this.#starting.add(coming);
    try {
      return await this.#launch(containerId, asked);
    } finally {
      this.#starting.delete(coming);
    }
  }

  async #launch(containerId: string, { open, wish }: Asked): Promise<KeptShell> {
    const { execs, log } = this.#ports;
    const { execId, started } = await startExec(execs, { containerId, open });
    const shell = new KeptShell({ execs, log, placement: placementOf(open), wish, execId, started });
    this.#shells.set(shell.id, shell);
    this.#running.add(shell);
    void shell.ended.then((exitCode) => {
      this.#tellEnd(shell, exitCode);
    });
    this.#remember();
    return shell;
  }

  /** Starts the grace period. An exited session is evicted before any running one. */
  #wait(shell: KeptShell, hasEnded: boolean): void {
    this.#leavings += 1;
    shell.leftAs = hasEnded ? 0 : this.#leavings;
    this.#waits.set(
      shell.id,
      this.#ports.timers.after(WAIT_MS, () => {
        this.#giveUp(shell.id);
      }),
    );
  }

  #stopWaiting(id: string): void {
    this.#waits.get(id)?.();
    this.#waits.delete(id);
  }

  #giveUp(id: string): void {
    const shell = this.#shells.get(id);
    if (shell !== undefined) {
      shell.end('left');
      this.#forget(shell);
    }
  }

  #forget({ id }: KeptShell): void {
    this.#stopWaiting(id);
    this.#shells.delete(id);
  }

  #tellEnd(shell: KeptShell, exitCode?: number): void {
    if (this.#running.delete(shell)) {
      this.#report(endOf(shell, shell.why, exitCode));
      this.#remember();
    }
  }

  #report(ended: ExecEnded): void {
    if (!this.#ports.report(ended) && this.#untold.length < SHELLS_MAX) {
      this.#untold.push(ended);
    }
  }

  /** Persists the reports that the next swarmd must send if this one is killed. */
  #remember(): void {
    const cutOff = [...this.#running].map((shell) =>
      endOf(shell, shell.why === 'exit' ? 'stopped' : shell.why),
    );
    try {
      this.#ports.memory.saveShellEnds([...this.#untold, ...cutOff]);
    } catch (error) {
      this.#ports.log.warn({ err: errorMessage(error) }, 'failed to record ended exec sessions');
    }
  }
}

function endOf({ placement, ownerName }: KeptShell, why: ExecEnded['why'], exitCode?: number): ExecEnded {
  return defined({ t: 'shellEnded', ...placement, ownerName, why, exitCode });
}

function placementOf(open: Asked['open']): ShellPlacement {
  return open.kind === 'exec' ? { taskId: open.taskId } : { container: open.container };
}
