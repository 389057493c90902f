import type { Logger } from 'pino';

import { SwarmError, defined, errorMessage, type Timers } from '@skep/kernel';
import type { ExecEnded, ResumableExecOptions, StreamOpen } from '@skep/wire';

import type { ExecApi } from '../../engine/api/exec-api.ts';
import type { WorkerStore } from '../state/worker-store.ts';
import type { OpenStream } from '../stream/open-stream.ts';
import { ExecSession } from './exec-session.ts';
import { startExec } from './exec-stream.ts';
import {
  EXEC_SESSIONS_MAX,
  mayAttach,
  admitSession,
  type ExecSessionInfo,
  type ExecTarget,
} from './session-policy.ts';

/** How long a detached session waits for its client. */
const GRACE_PERIOD_MS = 120_000;

interface SessionRequest {
  readonly open: Extract<StreamOpen, { kind: 'exec' | 'containerExec' }>;
  readonly options: ResumableExecOptions;
  /** Not called for a resume, because the container may be gone. */
  containerId(): string;
}

/** Persists end reports across swarmd restarts. */
export type ExecSessionStore = Pick<WorkerStore, 'loadShellEnds' | 'saveShellEnds'>;

export interface ExecSessionPorts {
  readonly execs: ExecApi;
  readonly log: Logger;
  readonly timers: Timers;
  readonly store: ExecSessionStore;
  /** Returns false if no manager is connected, or if it does not support the message. */
  report(ended: ExecEnded): boolean;
}

/** Manages the resumable exec sessions of this node. */
export class ExecSessions {
  readonly #ports: ExecSessionPorts;
  readonly #sessions = new Map<string, ExecSession>();
  /** Starting sessions count toward the limits, because requests can be concurrent. */
  readonly #starting = new Set<ExecSessionInfo>();
  readonly #graceTimers = new Map<string, () => void>();
  /** Sessions whose end has not been reported yet. */
  readonly #running = new Set<ExecSession>();
  #unreported: ExecEnded[];
  #detachCount = 0;

  constructor(ports: ExecSessionPorts) {
    this.#ports = ports;
    this.#unreported = ports.store.loadShellEnds();
  }

  /** Starts or resumes a session, and serves it until the stream ends. */
  async serve(stream: OpenStream, request: SessionRequest): Promise<void> {
    const { open, options } = request;
    const session = options.resume === undefined ? await this.#start(request) : this.#find(request);
    if (options.resume === undefined && stream.abort.signal.aborted) {
      // The client never received the session ID, so it cannot resume.
      session.end('left');
    }
    this.#cancelGracePeriod(session.id);
    const { cols, rows } = open;
    const outcome = await session.attach(stream, defined({ seen: options.resume?.seen ?? 0, cols, rows }));
    if (outcome === 'taken') {
      return;
    }
    // The process may have exited just as the connection was lost, so its output and exit code are kept too.
    if (session.why === 'exit' && this.#sessions.has(session.id)) {
      this.#startGracePeriod(session, outcome === 'ended');
    } else {
      this.#remove(session);
    }
  }

  /** Sends the pending end reports after a reconnect. */
  connected(): void {
    const unreported = this.#unreported;
    this.#unreported = [];
    unreported.forEach((ended) => {
      this.#report(ended);
    });
    if (unreported.length > 0) {
      this.#persist();
    }
  }

  /**
   * Terminates all sessions, because they cannot be resumed after a restart. Reports their ends immediately, without
   * exit codes.
   */
  stop(): void {
    this.#sessions.forEach((session) => {
      session.end('stopped');
      this.#remove(session);
    });
    this.#running.forEach((session) => {
      this.#reportEnd(session);
    });
  }

  #find({ open, options: { owner, resume } }: SessionRequest): ExecSession {
    const session = this.#sessions.get(resume?.id ?? '');
    if (session === undefined || !mayAttach(session, { owner, target: targetOf(open) })) {
      throw new SwarmError('not_found', 'this exec session has ended');
    }
    return session;
  }

  async #start(request: SessionRequest): Promise<ExecSession> {
    const { options } = request;
    const containerId = request.containerId();
    const admission = admitSession([...this.#sessions.values(), ...this.#starting], options.owner);
    if (admission.type === 'full') {
      throw new SwarmError('resource_exhausted', admission.reason);
    }
    if (admission.type === 'after') {
      this.#evict(admission.ends);
    }
    const pending = {
      id: '',
      target: targetOf(request.open),
      owner: options.owner,
      detachOrder: undefined,
    };
    this.#starting.add(pending);
    try {
      return await this.#launch(containerId, request);
    } finally {
      this.#starting.delete(pending);
    }
  }

  async #launch(containerId: string, { open, options }: SessionRequest): Promise<ExecSession> {
    const { execs, log } = this.#ports;
    const { execId, started } = await startExec(execs, { containerId, open });
    const session = new ExecSession({
      execs,
      log,
      target: targetOf(open),
      request: options,
      execId,
      started,
    });
    this.#sessions.set(session.id, session);
    this.#running.add(session);
    void session.ended.then((exitCode) => {
      this.#reportEnd(session, exitCode);
    });
    this.#persist();
    return session;
  }

  /** Starts the grace period. An exited session is evicted before any running one. */
  #startGracePeriod(session: ExecSession, hasEnded: boolean): void {
    this.#detachCount += 1;
    session.detachOrder = hasEnded ? 0 : this.#detachCount;
    this.#graceTimers.set(
      session.id,
      this.#ports.timers.after(GRACE_PERIOD_MS, () => {
        this.#evict(session.id);
      }),
    );
  }

  #cancelGracePeriod(id: string): void {
    this.#graceTimers.get(id)?.();
    this.#graceTimers.delete(id);
  }

  #evict(id: string): void {
    const session = this.#sessions.get(id);
    if (session !== undefined) {
      session.end('left');
      this.#remove(session);
    }
  }

  #remove({ id }: ExecSession): void {
    this.#cancelGracePeriod(id);
    this.#sessions.delete(id);
  }

  #reportEnd(session: ExecSession, exitCode?: number): void {
    if (this.#running.delete(session)) {
      this.#report(endOf(session, session.why, exitCode));
      this.#persist();
    }
  }

  #report(ended: ExecEnded): void {
    if (!this.#ports.report(ended) && this.#unreported.length < EXEC_SESSIONS_MAX) {
      this.#unreported.push(ended);
    }
  }

  /** Persists the reports that the next swarmd must send if this one is killed. */
  #persist(): void {
    const interrupted = [...this.#running].map((session) =>
      endOf(session, session.why === 'exit' ? 'stopped' : session.why),
    );
    try {
      this.#ports.store.saveShellEnds([...this.#unreported, ...interrupted]);
    } catch (error) {
      this.#ports.log.warn({ err: errorMessage(error) }, 'failed to record ended exec sessions');
    }
  }
}

function endOf({ target, ownerName }: ExecSession, why: ExecEnded['why'], exitCode?: number): ExecEnded {
  return defined({ t: 'shellEnded', ...target, ownerName, why, exitCode });
}

function targetOf(open: SessionRequest['open']): ExecTarget {
  return open.kind === 'exec' ? { taskId: open.taskId } : { container: open.container };
}
