import type { StreamChannel, StreamInput, StreamItem, StreamRequest } from '@skep/controlplane';
import { SwarmError } from '@skep/kernel';

/** Stream whose agent side the test controls. */
export class FakeStream implements StreamChannel {
  readonly sent: StreamInput[] = [];
  isClosed = false;
  isPaused = false;
  #onItem: ((item: StreamItem) => void) | undefined;
  #onClose: ((error?: SwarmError) => void) | undefined;
  #buffered: StreamItem[] = [];
  #ended: { error?: SwarmError } | undefined;

  emit(item: StreamItem): void {
    if (this.#onItem === undefined || this.isPaused) {
      this.#buffered.push(item);
    } else {
      this.#onItem(item);
    }
  }

  end(error?: SwarmError): void {
    this.#ended = error === undefined ? {} : { error };
    this.#flush();
  }

  onItem(callback: (item: StreamItem) => void): void {
    this.#onItem = callback;
    this.#flush();
  }

  onClose(callback: (error?: SwarmError) => void): void {
    this.#onClose = callback;
  }

  send(input: StreamInput): boolean {
    this.sent.push(input);
    return true;
  }

  onDrain(): void {
    // `send` never signals backpressure.
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    this.#flush();
  }

  close(): void {
    this.isClosed = true;
  }

  #flush(): void {
    if (this.#onItem === undefined || this.isPaused) {
      return;
    }
    const buffered = this.#buffered;
    this.#buffered = [];
    buffered.forEach(this.#onItem);
    if (this.#ended !== undefined) {
      this.#onClose?.(this.#ended.error);
      this.#onClose = undefined;
    }
  }
}

/** The streams of nodes whose registries have every image, and that answer nothing else. */
export function withAllImages(request: StreamRequest): FakeStream {
  if (
    request.kind !== 'host' ||
    request.open.kind !== 'host' ||
    request.open.question.ask !== 'resolveImage'
  ) {
    throw new SwarmError('unavailable', 'no agent answers');
  }
  const stream = new FakeStream();
  stream.emit({
    type: 'output',
    channel: 'stdout',
    data: Buffer.from(JSON.stringify({ digest: 'sha256:1' })),
  });
  stream.end();
  return stream;
}
