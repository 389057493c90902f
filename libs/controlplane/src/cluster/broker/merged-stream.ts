import type { SwarmError } from '@skep/kernel';
import { defined, toErrorRecord } from '@skep/kernel';
import type { LogLine, StreamPart } from '@skep/wire';

import type { AgentStream } from '../dispatcher/session/session-streams.ts';
import type { StreamChannel, StreamInput, StreamItem } from './stream-api.ts';

/** One input of a {@link MergedStream}. */
export interface StreamSource {
  readonly stream: AgentStream;
  readonly nodeId: string;
  readonly taskId?: string;
  /** Filters out lines that were already delivered. */
  readonly dedupe?: (lines: readonly LogLine[]) => readonly LogLine[];
  /** Called when the stream fails. */
  readonly onLost?: () => void;
}

/** The maximum number of notices buffered for a paused consumer. Notices have no flow control. */
const NOTICES_MAX = 1_000;

/**
 * Merges agent streams into one {@link StreamChannel}. It buffers only notices: pausing the consumer pauses the agents.
 */
export class MergedStream implements StreamChannel {
  readonly #sources = new Set<StreamSource>();
  readonly #onEnd: () => void;
  #onItem: ((item: StreamItem) => void) | undefined;
  #onClose: ((error?: SwarmError) => void) | undefined;
  #onDrain: (() => void) | undefined;
  readonly #notices: StreamItem[] = [];
  #isPaused = false;
  #isOpen = true;
  #closeError: SwarmError | undefined;
  /** Whether the stream ends with its last source. False while following a service. */
  #endsWithSources: boolean;

  constructor(options: { readonly endsWithSources: boolean; readonly onEnd?: () => void }) {
    this.#endsWithSources = options.endsWithSources;
    this.#onEnd = options.onEnd ?? ((): void => undefined);
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  add(source: StreamSource): void {
    if (!this.#isOpen) {
      source.stream.close();
      return;
    }
    this.#sources.add(source);
    if (this.#onItem === undefined || this.#isPaused) {
      source.stream.pause();
    }
    source.stream.onPart((part) => {
      this.#emitPart(source, part);
    });
    source.stream.onDrain(() => this.#onDrain?.());
    source.stream.onClose((error) => {
      this.#sources.delete(source);
      if (error !== undefined) {
        this.#sourceFailed(source, error);
        source.onLost?.();
      }
      this.#endIfDone();
    });
  }

  remove(source: StreamSource): void {
    this.#sources.delete(source);
    source.stream.close();
  }

  /** Delivers an item that comes from the leader itself. The stream does not end before the consumer has it. */
  notice(item: Extract<StreamItem, { type: 'notice' | 'retainedLogs' | 'started' | 'consumed' }>): void {
    // Input must not depend on the reader of the output, and the input window bounds its acknowledgements.
    if (this.#onItem !== undefined && (!this.#isPaused || item.type === 'consumed')) {
      this.#onItem(item);
    } else if (this.#notices.length < NOTICES_MAX) {
      this.#notices.push(item);
    }
  }

  /** Set once no more sources will be added: the stream then ends with the last one. */
  set endsWithSources(endsWithSources: boolean) {
    this.#endsWithSources = endsWithSources;
    this.#endIfDone();
  }

  onItem(callback: (item: StreamItem) => void): void {
    this.#onItem = callback;
    this.resume();
  }

  onClose(callback: (error?: SwarmError) => void): void {
    this.#onClose = callback;
    this.#notifyClosed();
  }

  send(input: StreamInput): boolean {
    let isWritable = true;
    for (const { stream } of this.#sources) {
      isWritable = stream.send(toPart(input)) && isWritable;
    }
    return isWritable;
  }

  onDrain(callback: () => void): void {
    this.#onDrain = callback;
  }

  pause(): void {
    this.#isPaused = true;
    this.#sources.forEach(({ stream }) => {
      stream.pause();
    });
  }

  resume(): void {
    this.#isPaused = false;
    const onItem = this.#onItem;
    if (onItem !== undefined) {
      this.#notices.splice(0).forEach((item) => {
        onItem(item);
      });
      this.#notifyClosed();
    }
    [...this.#sources].forEach(({ stream }) => {
      stream.resume();
    });
  }

  close(): void {
    this.#notices.length = 0;
    this.#end(undefined);
    this.#notifyClosed();
  }

  #sourceFailed(source: StreamSource, error: SwarmError): void {
    if (this.#endsWithSources && this.#sources.size === 0 && source.taskId === undefined) {
      this.#end(error);
      return;
    }
    this.notice(
      defined({
        type: 'notice',
        nodeId: source.nodeId,
        taskId: source.taskId,
        code: toErrorRecord(error).code,
        message: error.message,
      }),
    );
  }

  #endIfDone(): void {
    if (this.#endsWithSources && this.#sources.size === 0) {
      this.#end(undefined);
    }
  }

  #end(error: SwarmError | undefined): void {
    if (!this.#isOpen) {
      return;
    }
    this.#isOpen = false;
    this.#closeError = error;
    this.#sources.forEach(({ stream }) => {
      stream.close();
    });
    this.#sources.clear();
    this.#onEnd();
    this.#notifyClosed();
  }

  #notifyClosed(): void {
    if (!this.#isOpen && this.#notices.length === 0) {
      const onClose = this.#onClose;
      this.#onClose = undefined;
      onClose?.(this.#closeError);
    }
  }

  #emitPart(source: StreamSource, part: StreamPart): void {
    const onItem = this.#onItem;
    if (onItem === undefined) {
      return;
    }
    const { nodeId } = source;
    const lines = source.dedupe?.(part.lines ?? []) ?? part.lines ?? [];
    if (lines.length > 0) {
      onItem({ type: 'lines', taskId: source.taskId ?? '', nodeId, lines });
    }
    if (part.stats !== undefined) {
      onItem({ type: 'stats', nodeId, stats: part.stats });
    }
    if (part.data !== undefined && part.channel !== undefined && part.channel !== 'stdin') {
      onItem({ type: 'output', channel: part.channel, data: part.data });
    }
    if (part.exitCode !== undefined) {
      onItem({ type: 'exit', exitCode: part.exitCode });
    }
    if (part.shell !== undefined) {
      onItem({ type: 'shell', place: part.shell });
    }
  }
}

function toPart(input: StreamInput): Omit<StreamPart, 't' | 'streamId'> {
  switch (input.type) {
    case 'stdin':
      return { channel: 'stdin', data: input.data as Uint8Array<ArrayBuffer> };
    case 'stdinEnd':
      return { channel: 'stdin', end: true };
    case 'resize':
      return { resize: { cols: input.cols, rows: input.rows } };
    case 'shown':
      return { shown: input.bytes };
    case 'hangUp':
      return { hangUp: true };
  }
}
