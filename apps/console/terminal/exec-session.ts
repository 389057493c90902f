import type { ExecClientFrame, ExecServerFrame } from '@skep/contract';

import { InputBuffer } from './input-buffer.ts';

/** The state of a shell. `ended`, `refused`, `stopped` and `lost` are final. */
export type ShellState =
  | { readonly phase: 'connecting' }
  /** `isBack` is true if the session was resumed without data loss. */
  | { readonly phase: 'open'; readonly node: string; readonly isBack: boolean }
  /** Reconnecting. The session stays alive on its node, and input is buffered. */
  | { readonly phase: 'waiting' }
  | { readonly phase: 'ended'; readonly code: number }
  | { readonly phase: 'refused'; readonly code: string; readonly message: string }
  /** Terminated externally: the node went down, the user lost permission, or another window took over. */
  | { readonly phase: 'stopped'; readonly code: string; readonly message: string }
  | { readonly phase: 'lost' };

export function isShellOver({ phase }: ShellState): boolean {
  return phase !== 'connecting' && phase !== 'open' && phase !== 'waiting';
}

/** The subset of a WebSocket that a session uses. */
export interface ExecSocket {
  readonly send: (data: string | Uint8Array<ArrayBuffer>) => void;
  readonly close: () => void;
}

export interface ExecSocketHandlers {
  readonly onOpen: () => void;
  readonly onText: (text: string) => void;
  readonly onBytes: (bytes: Uint8Array) => void;
  readonly onClose: () => void;
}

export interface ExecSessionOptions {
  readonly connect: (handlers: ExecSocketHandlers) => ExecSocket;
  /** If empty, the first shell found in the container runs. */
  readonly command: readonly string[];
  /** A one-off task cannot be resumed: it ends with its connection. */
  readonly isOneOff?: boolean;
  readonly size: { readonly cols: number; readonly rows: number };
  /** Renders output and calls `done` afterwards, which provides backpressure. */
  readonly render: (bytes: Uint8Array, done: () => void) => void;
  readonly onState: (state: ShellState) => void;
  /** The ID of a session to resume in a new, empty terminal. */
  readonly resume?: string | undefined;
  /** Sets a timer and returns a function that cancels it. */
  readonly setTimer: (delayMs: number, run: () => void) => () => void;
}

/** Rendered bytes per acknowledgement. The server pauses at 256 KiB of unacknowledged output. */
const ACK_BYTES = 64 * 1024;
const RETRY_MS = [200, 500, 1_000, 2_000];
const LATER_RETRY_MS = 4_000;
/** A node keeps a detached session for two minutes. */
const RETRIES_MAX = 33;

/** Transient errors: a manager or node is unreachable. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'deadline_exceeded']);

/** Returns the delay before the next reconnect, or `undefined` once the session has expired. */
export function retryDelayMs(attempts: number): number | undefined {
  return attempts >= RETRIES_MAX ? undefined : (RETRY_MS[attempts] ?? LATER_RETRY_MS);
}

/** Client of a resumable exec session. It reconnects automatically after a lost connection. */
export class ExecSession {
  readonly #options: ExecSessionOptions;
  readonly #encoder = new TextEncoder();
  readonly #input = new InputBuffer();
  #socket: ExecSocket;
  #state: ShellState = { phase: 'connecting' };
  #size: { readonly cols: number; readonly rows: number };
  #unackedBytes = 0;
  #isOpen = false;
  /** Set once the node has made the session resumable. */
  #id: string | undefined;
  /** The output offset received so far. */
  #outputOffset = 0;
  /** The session is being resumed in an empty terminal. */
  #isNewWindow: boolean;
  /** Bytes of replayed output that are not rendered yet. */
  #replayBytes = 0;
  #attempts = 0;
  #cancelRetry: () => void = () => undefined;

  constructor(options: ExecSessionOptions) {
    this.#options = options;
    this.#size = options.size;
    this.#id = options.resume;
    this.#isNewWindow = options.resume !== undefined;
    this.#socket = this.#connect();
  }

  /** The ID for resuming the session elsewhere, such as after a reload. */
  get id(): string | undefined {
    return this.#id;
  }

  /** Sends user input and the terminal's responses to queries. */
  type(text: string): void {
    // Terminal queries in replayed output already had a response.
    if (this.#replayBytes > 0 && text.startsWith('\u001b')) {
      return;
    }
    const bytes = this.#encoder.encode(text);
    this.#input.add(bytes);
    if (this.#isOpen && (this.#id === undefined || this.#state.phase === 'open')) {
      this.#socket.send(bytes);
    }
  }

  resize(cols: number, rows: number): void {
    if (cols === this.#size.cols && rows === this.#size.rows) {
      return;
    }
    this.#size = { cols, rows };
    if (this.#state.phase === 'open') {
      this.#sendFrame({ t: 'resize', cols, rows });
    }
  }

  /** Terminates the command. Its exit code is reported as usual. */
  end(): void {
    if ((this.#id !== undefined || this.#options.isOneOff === true) && this.#state.phase === 'open') {
      this.#sendFrame({ t: 'close' });
    } else {
      this.detach();
    }
  }

  /** Detaches. A resumable session stays alive on its node. */
  detach(): void {
    this.#cancelRetry();
    if (!isShellOver(this.#state)) {
      this.#setState({ phase: 'lost' });
    }
    this.#isOpen = false;
    this.#socket.close();
  }

  #connect(): ExecSocket {
    // The handlers can run before `connect` returns.
    const holder: { socket?: ExecSocket } = {};
    const isCurrent = (): boolean => holder.socket === undefined || this.#socket === holder.socket;
    holder.socket = this.#options.connect({
      onOpen: () => {
        this.#isOpen = true;
        this.#start();
      },
      onText: (text) => {
        if (isCurrent()) {
          this.#receive(JSON.parse(text) as ExecServerFrame);
        }
      },
      onBytes: (bytes) => {
        if (!isCurrent()) {
          return;
        }
        this.#outputOffset += bytes.byteLength;
        this.#options.render(bytes, () => {
          this.#onRendered(bytes.byteLength, isCurrent());
        });
      },
      onClose: () => {
        if (isCurrent()) {
          this.#isOpen = false;
          this.#onDisconnect();
        }
      },
    });
    return holder.socket;
  }

  #start(): void {
    const { command } = this.#options;
    this.#unackedBytes = 0;
    this.#sendFrame({
      t: 'start',
      tty: true,
      ...(this.#options.isOneOff === true ? {} : { keep: true }),
      ...this.#size,
      ...(this.#id === undefined
        ? { env: ['TERM=xterm-256color'], ...(command.length === 0 ? {} : { cmd: [...command] }) }
        : { resume: { session: this.#id, seen: this.#outputOffset } }),
    });
    // Send input typed before the socket opened. A resumed session first reports how much input it has received.
    if (this.#id === undefined) {
      this.#sendInputAfter(0);
    }
  }

  #onDisconnect(): void {
    if (isShellOver(this.#state)) {
      return;
    }
    const delayMs = this.#id === undefined ? undefined : retryDelayMs(this.#attempts);
    if (delayMs === undefined) {
      this.#setState({ phase: 'lost' });
      return;
    }
    this.#attempts += 1;
    this.#setState({ phase: 'waiting' });
    this.#cancelRetry = this.#options.setTimer(delayMs, () => {
      this.#socket = this.#connect();
    });
  }

  #sendFrame(frame: ExecClientFrame): void {
    if (this.#isOpen) {
      this.#socket.send(JSON.stringify(frame));
    }
  }

  #receive(frame: ExecServerFrame): void {
    switch (frame.t) {
      case 'started':
        this.#onStarted(frame);
        break;
      case 'ack':
        break;
      case 'exit':
        this.#setState({ phase: 'ended', code: frame.code });
        break;
      case 'err':
        // After a transient error, the manager closes the socket and the session reconnects.
        if (this.#id === undefined || !TRANSIENT_CODES.has(frame.code)) {
          const { code, message } = frame;
          const hasRun = this.#state.phase !== 'connecting' || this.#id !== undefined;
          this.#setState({ phase: hasRun ? 'stopped' : 'refused', code, message });
        }
        break;
    }
  }

  #onStarted({ node, session }: Extract<ExecServerFrame, { t: 'started' }>): void {
    const isBack = this.#id !== undefined;
    this.#attempts = 0;
    if (session !== undefined) {
      this.#id = session.id;
      if (this.#isNewWindow) {
        this.#isNewWindow = false;
        this.#replayBytes = session.to - session.from;
        this.#input.beginAt(session.typed);
      }
      this.#outputOffset = session.from;
    }
    this.#setState({ phase: 'open', node, isBack });
    // The terminal may have been resized while the command was starting.
    this.#sendFrame({ t: 'resize', ...this.#size });
    if (session !== undefined && isBack) {
      this.#sendInputAfter(session.typed);
    }
  }

  #sendInputAfter(offset: number): void {
    this.#input.after(offset).forEach((bytes) => {
      this.#socket.send(bytes);
    });
  }

  #setState(state: ShellState): void {
    if (!isShellOver(this.#state)) {
      this.#state = state;
      this.#options.onState(state);
    }
  }

  /** Only output from the current connection is acknowledged. */
  #onRendered(bytes: number, isCurrent: boolean): void {
    this.#replayBytes = Math.max(0, this.#replayBytes - bytes);
    this.#unackedBytes += isCurrent ? bytes : 0;
    if (this.#unackedBytes >= ACK_BYTES) {
      this.#sendFrame({ t: 'ack', bytes: this.#unackedBytes });
      this.#unackedBytes = 0;
    }
  }
}
