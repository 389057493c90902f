import type { AttachedStreams } from './engine-api.ts';

/** What to run in a running container (`docker exec`). */
export interface ExecConfig {
  readonly cmd: readonly string[];
  /** `KEY=value`, on top of the container's. */
  readonly env?: readonly string[];
  readonly user?: string;
  readonly workingDir?: string;
  readonly tty?: boolean;
  readonly attachStdin?: boolean;
  readonly attachStdout?: boolean;
  readonly attachStderr?: boolean;
  readonly privileged?: boolean;
  /** Keys that detach a client; kept for inspect. */
  readonly detachKeys?: string;
}

export interface ExecDetails {
  readonly id: string;
  readonly containerId: string;
  readonly config: ExecConfig;
  readonly isRunning: boolean;
  /** Null until it has ended. */
  readonly exitCode: number | undefined;
  /** Its program could not be run: the exit code says why. */
  readonly hasFailedToStart?: boolean;
  /** 0 when no process runs. */
  readonly pid: number;
}

/** A started exec with its streams. */
export interface StartedExec extends AttachedStreams {
  /** Settles when the process has ended and its output has been read or dropped. Never rejects. */
  readonly exitCode: Promise<number>;
}

export interface ExecApi {
  /** The container must run and not be paused. Answers the exec's id (64 hexadecimal digits). */
  create(containerRef: string, config: ExecConfig): Promise<string>;
  /** Starts with attached streams. */
  start(
    execId: string,
    options?: {
      readonly rows?: number;
      readonly columns?: number;
      /** Only this engine can show its terminal to anybody: when it was killed, the next one ends what still runs. */
      readonly endsWithEngine?: boolean;
    },
  ): Promise<StartedExec>;
  /** Starts without streams and answers once the process runs. */
  startDetached(execId: string): Promise<void>;
  resize(execId: string, rows: number, columns: number): Promise<void>;
  /** Ends an exec as a terminal that is closed ends what runs in it; what does not listen is killed soon after. */
  hangUp(execId: string): Promise<void>;
  /** Tells the world that a client has left an exec that goes on; nothing when the exec is forgotten. */
  noteDetach(execId: string): void;
  inspect(execId: string): ExecDetails;
  /**
   * Runs to the end and collects output, for probes and small jobs.
   * Of its output the first `outputBytesMax` (64 KiB when absent) are kept, with `keepsLast` the last; after `timeoutMs` the process is killed
   * together with its descendants and its session, and `isTimedOut` is set.
   */
  run(
    containerRef: string,
    config: ExecConfig,
    options?: { readonly timeoutMs?: number; readonly outputBytesMax?: number; readonly keepsLast?: boolean },
  ): Promise<{ readonly exitCode: number; readonly output: Buffer; readonly isTimedOut: boolean }>;
}
