import type { Logger } from 'pino';

import { SwarmError, defined, errorMessage, type Timers } from '@skep/kernel';
import type { ExecEnded, ResumableExecOptions, StreamOpen } from '@skep/wire';

import type { ExecApi } from '../engine/api/exec-api.ts';
import { startExec } from './exec-stream.ts';
import { KeptShell } from './kept-shell.ts';
import type { OpenStream } from './open-stream.ts';
import { SHELLS_MAX, mayAttach, roomForShell, type ShellFacts, type ShellPlacement } from './shell-rules.ts';
import type { WorkerStore } from './worker-store.ts';

/** A shell waits this long for its person. */
const WAIT_MS = 120_000;

interface Asked {
  readonly open: Extract<StreamOpen, { kind: 'exec' | 'containerExec' }>;
  readonly wish: ResumableExecOptions;
  /** Not called to go on with one: its container may have ended since. */
  containerId(): string;
}

/** Outlives this process. */
export type ShellMemory = Pick<WorkerStore, 'loadShellEnds' | 'saveShellEnds'>;

export interface KeptShellPorts {
  readonly execs: ExecApi;
  readonly log: Logger;
  readonly timers: Timers;
  readonly memory: ShellMemory;
  /** False while no manager can be told, or one that would not understand it. */
  report(ended: ExecEnded): boolean;
}

/** The terminals of this node that outlive their connection. */
export class KeptShells {
  readonly #ports: KeptShellPorts;
  readonly #shells = new Map<string, KeptShell>();
  /** They take room before they are there: many may be asked for at a time. */
  readonly #starting = new Set<ShellFacts>();
  readonly #waits = new Map<string, () => void>();
  /** Those whose end is yet to come, or to be told. */
  readonly #running = new Set<KeptShell>();
  #untold: ExecEnded[];
  #leavings = 0;

  constructor(ports: KeptShellPorts) {
    this.#ports = ports;
    this.#untold = ports.memory.loadShellEnds();
  }

  /** Opens a terminal, or goes on with one, until the stream is over. */
  async serve(stream: OpenStream, asked: Asked): Promise<void> {
    const { open, wish } = asked;
    const shell = wish.resume === undefined ? await this.#start(asked) : this.#find(asked);
    if (wish.resume === undefined && stream.abort.signal.aborted) {
      // Nobody has heard of it, so nobody can come back.
      shell.end('left');
    }
    this.#stopWaiting(shell.id);
    const { cols, rows } = open;
    const outcome = await shell.show(stream, defined({ seen: wish.resume?.seen ?? 0, cols, rows }));
    if (outcome === 'taken') {
      return;
    }
    // A program may have ended just when the connection did: its last words and exit code wait as well.
    if (shell.why === 'exit' && this.#shells.has(shell.id)) {
      this.#wait(shell, outcome === 'ended');
    } else {
      this.#forget(shell);
    }
  }

  /** Managers can be told again. */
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

  /** This process ends, and it alone could bring anybody back to them. It will not be there to tell of their ends. */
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

  /** One that has ended makes room before any that still runs. */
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

  /** Should this process be killed now, the next one ends what runs, and has this to tell. */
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
