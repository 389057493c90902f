import {
  API_PREFIX,
  LOGS_PATH,
  LogReader,
  LogsServerFrame,
  parseMessage,
  type LogLine,
  type LogsClientFrame,
} from '@skep/contract';
import { SwarmError, defined, errorMessage } from '@skep/kernel';
import { WebSocket } from 'ws';

export interface SwarmLogOptions {
  readonly services?: readonly string[];
  readonly tasks?: readonly string[];
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly follow: boolean;
  /** Number of most recent lines per task. Defaults to all. */
  readonly tail?: number;
  readonly sinceMs?: number;
  readonly signal: AbortSignal;
}

/** The socket is paused when more frames than this wait for a slow reader. */
const FRAMES_PENDING_MAX = 64;
const HEARTBEAT_MS = 5000;

/** Streams logs from the manager's WebSocket at `ws+unix://<manager.sock>:/api/v1/logs/stream`. */
export function managerLogs(
  socketPath: string,
  headers: Readonly<Record<string, string>> = {},
): (options: SwarmLogOptions) => AsyncIterable<LogLine> {
  return (options) => readLogs({ socketPath, headers }, options);
}

function startFrame(options: SwarmLogOptions): LogsClientFrame {
  return defined({
    t: 'start',
    select: {
      ...(options.services === undefined || options.tasks !== undefined
        ? {}
        : { services: [...options.services] }),
      ...(options.tasks === undefined ? {} : { tasks: [...options.tasks] }),
      // The Docker CLI inspects the task of each line, and fails if that task no longer exists.
      previous: false,
    },
    follow: options.follow,
    tail: options.tail === undefined ? undefined : Math.min(options.tail, 100_000),
    sinceMs: options.sinceMs,
    streams: [
      ...(options.stdout ? (['stdout'] as const) : []),
      ...(options.stderr ? (['stderr'] as const) : []),
    ],
  });
}

type Received =
  | { readonly frame: LogsServerFrame; readonly bytes: number }
  | { readonly closed: SwarmError | undefined };

/** Queue of received frames that applies backpressure to the socket. */
class FrameQueue {
  readonly #socket: WebSocket;
  readonly #received: Received[] = [];
  #wake: (() => void) | undefined;

  constructor(socket: WebSocket) {
    this.#socket = socket;
  }

  put(received: Received): void {
    this.#received.push(received);
    if (this.#received.length > FRAMES_PENDING_MAX) {
      this.#socket.pause();
    }
    this.#wake?.();
  }

  async take(): Promise<Received> {
    for (;;) {
      const received = this.#received.shift();
      if (received !== undefined) {
        if (this.#received.length === 0 && this.#socket.readyState === WebSocket.OPEN) {
          this.#socket.resume();
        }
        return received;
      }
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }
}

interface LogsTarget {
  readonly socketPath: string;
  readonly headers: Readonly<Record<string, string>>;
}

function open(
  { socketPath, headers }: LogsTarget,
  options: SwarmLogOptions,
): { readonly socket: WebSocket; readonly inbox: FrameQueue } {
  const socket = new WebSocket(`ws+unix://${socketPath}:${API_PREFIX}${LOGS_PATH}`, { headers });
  const inbox = new FrameQueue(socket);
  const streamError = (message: string, cause?: unknown): SwarmError =>
    new SwarmError('unavailable', `the manager's log stream ended: ${message}`, { cause });
  socket.once('open', () => {
    socket.send(JSON.stringify(startFrame(options)));
  });
  socket.on('message', (data: Buffer) => {
    try {
      inbox.put({ frame: parseMessage(LogsServerFrame, data, 'frame'), bytes: data.length });
    } catch (error) {
      inbox.put({ closed: streamError(errorMessage(error), error) });
    }
  });
  socket.once('error', (error) => {
    inbox.put({ closed: streamError(error.message, error) });
  });
  socket.once('close', (code) => {
    inbox.put({ closed: code === 1000 ? undefined : streamError(`closed with code ${String(code)}`) });
  });
  return { socket, inbox };
}

async function* readLogs(target: LogsTarget, options: SwarmLogOptions): AsyncGenerator<LogLine> {
  const { socket, inbox } = open(target, options);
  const onAbort = (): void => {
    inbox.put({ closed: undefined });
  };
  options.signal.addEventListener('abort', onAbort);
  if (options.signal.aborted) {
    onAbort();
  }
  const reader = new LogReader();
  // A paused socket sees no pings. An unsolicited pong keeps it alive (RFC 6455, section 5.5.3).
  const heartbeat = setInterval(() => {
    if (socket.isPaused) {
      socket.pong();
    }
  }, HEARTBEAT_MS);
  try {
    for (;;) {
      const received = await inbox.take();
      if ('closed' in received) {
        if (received.closed !== undefined) {
          throw received.closed;
        }
        return;
      }
      if (received.frame.t === 'end') {
        return;
      }
      yield* reader.read(received.frame);
      if (received.frame.t === 'l') {
        socket.send(JSON.stringify({ t: 'ack', bytes: received.bytes } satisfies LogsClientFrame));
      }
    }
  } finally {
    clearInterval(heartbeat);
    options.signal.removeEventListener('abort', onAbort);
    socket.on('error', () => undefined);
    socket.terminate();
  }
}
