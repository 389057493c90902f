import type { Channel } from '../transport/channel.ts';

/** A node may look for so many images at once. */
const LINES_PER_NODE_MAX = 64;
const QUESTIONS_MAX = 1_000;
/** A node that asks a registry for all says nothing as long as it takes. */
const IDLE_MS = 15 * 60_000;

/** A connection on which a node asks about images. */
export interface ImageLine {
  readonly id: number;
  readonly nodeId: string;
  /** What it looks for: the key of its turn at the registry. */
  key?: string | undefined;
  /** What it gets from another node now. */
  fetching?: { readonly manifest: string; readonly nodeId: string } | undefined;
}

interface LinePorts {
  /** Never throws: refusals are answers. */
  answer(line: ImageLine, frame: Uint8Array): Uint8Array;
  ended(line: ImageLine): void;
}

/** The connections of nodes that ask about images: one answer to each question, and few enough of everything. */
export class ImageLines {
  readonly #lines = new Map<number, ImageLine>();
  readonly #ports: LinePorts;
  #lastId = 0;

  constructor(ports: LinePorts) {
    this.#ports = ports;
  }

  all(): IterableIterator<ImageLine> {
    return this.#lines.values();
  }

  accept(channel: Channel): void {
    const nodeId = channel.peer?.nodeId ?? '';
    if ([...this.all()].filter((line) => line.nodeId === nodeId).length >= LINES_PER_NODE_MAX) {
      channel.close(1013, `a node may request at most ${String(LINES_PER_NODE_MAX)} images at a time`);
      return;
    }
    this.#lastId += 1;
    const line: ImageLine = { id: this.#lastId, nodeId };
    this.#lines.set(line.id, line);
    let timer = closeLater(channel);
    let questions = 0;
    channel.onClose(() => {
      clearTimeout(timer);
      this.#lines.delete(line.id);
      this.#ports.ended(line);
    });
    channel.onFrame((frame) => {
      questions += 1;
      if (questions > QUESTIONS_MAX) {
        channel.close(1008, 'too many requests; reconnect');
        return;
      }
      clearTimeout(timer);
      timer = closeLater(channel);
      channel.send(this.#ports.answer(line, frame));
    });
  }
}

function closeLater(channel: Channel): NodeJS.Timeout {
  return setTimeout(() => {
    channel.close(1000, 'idle timeout');
  }, IDLE_MS).unref();
}
