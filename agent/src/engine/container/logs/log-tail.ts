import type { LogRecord } from '../../api/container-api.ts';
import { LINE_BYTES_MAX, endsLine } from './log-line-joiner.ts';

/** How much output of the other stream is searched for the start of a line. */
const GAP_BYTES_MAX = LINE_BYTES_MAX;

type Stream = LogRecord['stream'];

/** Finds the records of a log's last lines. It takes the records from newest to oldest. */
export class TailSearch {
  /** Per stream, how many of the oldest records taken belong to earlier lines. */
  readonly surplus: Record<Stream, number> = { stdout: 0, stderr: 0 };
  /** The streams whose oldest selected line may have earlier records, with the bytes read since its last one. */
  readonly #gaps = new Map<Stream, number>();
  #missing: number;

  constructor(lines: number) {
    this.#missing = lines;
  }

  get isDone(): boolean {
    return this.#missing === 0 && this.#gaps.size === 0;
  }

  take(record: LogRecord): void {
    const { stream } = record;
    if (this.#gaps.has(stream) && !endsLine(record)) {
      this.#gaps.set(stream, 0);
    } else if (this.#missing > 0) {
      this.#missing -= 1;
      this.#gaps.set(stream, 0);
    } else {
      this.#gaps.delete(stream);
      this.surplus[stream] += 1;
    }
    const other = stream === 'stdout' ? 'stderr' : 'stdout';
    const gap = this.#gaps.get(other);
    if (gap !== undefined && this.#missing === 0 && gap > GAP_BYTES_MAX) {
      this.#gaps.delete(other);
    } else if (gap !== undefined) {
      this.#gaps.set(other, gap + record.timestamp.length + record.data.length);
    }
  }
}
