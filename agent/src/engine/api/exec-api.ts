import type { AttachedStreams } from './container-api.ts';

/** The options of `docker exec`. */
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
  /** The key sequence that detaches a client. Stored only for inspect. */
  readonly detachKeys?: string;
}

export interface ExecDetails {
  readonly id: string;
  readonly containerId: string;
  readonly config: ExecConfig;
  readonly isRunning: boolean;
  /** Undefined until the process exits. */
  readonly exitCode: number | undefined;
  /** The executable could not be run. The exit code gives the reason. */
  readonly hasFailedToStart?: boolean;
  /** 0 when no process runs. */
  readonly pid: number;
}

export interface StartedExec extends AttachedStreams {
  /** Settles when the process has ended and its output has been read or dropped. Never rejects. */
  readonly exitCode: Promise<number>;
}

export interface ExecApi {
  /** Creates an exec and returns its ID (64 hex digits). The container must be running and not paused. */
  create(containerRef: string, config: ExecConfig): Promise<string>;
  /** Starts with attached streams. */
  start(
    execId: string,
    options?: {
      readonly rows?: number;
      readonly columns?: number;
      /**
       * The terminal is reachable only through this engine process. If the engine is killed, the next one kills the
       * exec.
       */
      readonly endsWithEngine?: boolean;
    },
  ): Promise<StartedExec>;
  /** Starts without streams. Resolves once the process is running. */
  startDetached(execId: string): Promise<void>;
  resize(execId: string, rows: number, columns: number): Promise<void>;
  /** Sends SIGHUP, like a closed terminal, and kills the remaining processes after a grace period. */
  hangUp(execId: string): Promise<void>;
  /** Publishes an `exec_detach` event. Does nothing if the exec does not exist. */
  noteDetach(execId: string): void;
  inspect(execId: string): ExecDetails;
  /**
   * Runs a command to completion, for probes and small jobs. Returns the first `outputBytesMax` bytes of its output
   * (default 64 KiB), or the last with `keepsLast`. After `timeoutMs`, kills the process with its descendants and its
   * session, and sets `isTimedOut`.
   */
  run(
    containerRef: string,
    config: ExecConfig,
    options?: { readonly timeoutMs?: number; readonly outputBytesMax?: number; readonly keepsLast?: boolean },
  ): Promise<{ readonly exitCode: number; readonly output: Buffer; readonly isTimedOut: boolean }>;
}
