import { toTime, type StatusResponse, type Vertex, type VertexStatus } from '@skep/buildkit';

/** Queue limit. Beyond it the build waits for its reader or, without a reader, output is dropped. */
const QUEUE_LENGTH_MAX = 2_000;

export interface BuildProgressPorts {
  readonly nowMs: () => number;
  /** Returns a unique ID of 64 hex digits. Clients merge steps with the same ID. */
  readonly newId: () => string;
  /** Receives every message, even when there is no reader. */
  readonly onMessage?: (message: Partial<StatusResponse>) => void;
}

/** Reports the progress of one build step (a BuildKit vertex) until `end` is called. */
export interface ProgressStep {
  log(stream: 'stdout' | 'stderr', text: string): void;
  warn(text: string, details?: Partial<StatusResponse['warnings'][number]>): void;
  /** Reports the progress of a transfer. Omit the total if it is unknown. */
  transfer(name: string, currentBytes: number, totalBytes?: number): void;
  markCached(): void;
  end(error?: string): void;
}

/** Queue of a build's status messages. A single client reads it from the start, whenever it connects. */
export class BuildProgress {
  readonly #ports: BuildProgressPorts;
  #queue: Partial<StatusResponse>[] = [];
  #hasReader = false;
  #isClosed = false;
  #wakeReader: () => void = () => undefined;
  #wakeWriters: (() => void)[] = [];

  constructor(ports: BuildProgressPorts) {
    this.#ports = ports;
  }

  begin(name: string): ProgressStep {
    const now = (): ReturnType<typeof toTime> => toTime(this.#ports.nowMs());
    const digest = `sha256:${this.#ports.newId()}`;
    let vertex: Vertex = { digest, name, started: now() };
    const transfers = new Map<string, VertexStatus>();
    this.#publish({ vertexes: [{ digest, name }] });
    this.#publish({ vertexes: [vertex] });
    return {
      log: (stream, text) => {
        const msg = Buffer.from(text);
        this.#publish({
          logs: [{ vertex: digest, timestamp: now(), stream: stream === 'stdout' ? 1 : 2, msg }],
        });
      },
      warn: (text, details) => {
        this.#publish({ warnings: [{ ...details, vertex: digest, level: 1, short: Buffer.from(text) }] });
      },
      transfer: (id, current, total = 0) => {
        const started = transfers.get(id)?.started ?? now();
        const isComplete = total > 0 && current >= total;
        const status = { id, vertex: digest, current, total, timestamp: now(), started };
        transfers.set(id, isComplete ? { ...status, completed: now() } : status);
        this.#publish({ statuses: [transfers.get(id) ?? status] });
      },
      markCached: () => {
        vertex = { ...vertex, cached: true };
      },
      end: (error) => {
        const open = [...transfers.values()].filter(({ completed }) => completed === undefined);
        this.#publish({
          statuses: open.map((status) => ({ ...status, timestamp: now(), completed: now() })),
          vertexes: [{ ...vertex, completed: now(), ...(error === undefined ? {} : { error }) }],
        });
      },
    };
  }

  /** Resolves once the reader has caught up (backpressure). */
  async drained(): Promise<void> {
    while (this.#hasReader && !this.#isClosed && this.#queue.length > QUEUE_LENGTH_MAX) {
      await new Promise<void>((resolve) => this.#wakeWriters.push(resolve));
    }
  }

  /** Yields the queued messages and follows new ones until the queue is closed. */
  async *read(signal: AbortSignal): AsyncGenerator<Partial<StatusResponse>, void, undefined> {
    this.#hasReader = true;
    const stop = (): void => {
      this.#hasReader = false;
      this.#wake();
    };
    signal.addEventListener('abort', stop, { once: true });
    try {
      while (!signal.aborted) {
        const batch = mergeMessages(this.#queue.splice(0));
        this.#wake();
        if (batch !== undefined) {
          yield batch;
        } else if (this.#isClosed) {
          return;
        } else {
          await new Promise<void>((resolve) => (this.#wakeReader = resolve));
        }
      }
    } finally {
      signal.removeEventListener('abort', stop);
      stop();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#wake();
  }

  #publish(message: Partial<StatusResponse>): void {
    this.#ports.onMessage?.(message);
    const isDroppable = message.vertexes === undefined;
    if (isDroppable && !this.#hasReader && this.#queue.length > QUEUE_LENGTH_MAX) {
      return;
    }
    this.#queue.push(message);
    this.#wakeReader();
  }

  #wake(): void {
    this.#wakeReader();
    this.#wakeWriters.splice(0).forEach((wake) => wake());
  }
}

/** Merges messages into one, in order. Returns undefined for an empty list. */
function mergeMessages(messages: readonly Partial<StatusResponse>[]): Partial<StatusResponse> | undefined {
  return messages.length === 0
    ? undefined
    : {
        vertexes: messages.flatMap(({ vertexes = [] }) => vertexes),
        statuses: messages.flatMap(({ statuses = [] }) => statuses),
        logs: messages.flatMap(({ logs = [] }) => logs),
        warnings: messages.flatMap(({ warnings = [] }) => warnings),
      };
}
