import { ERROR_CODES, SwarmError, type ErrorCode } from '@skep/kernel';

import type { LogsServerFrame, LogsTask } from './logs.ts';

/** The task that wrote a log line. */
export interface LogTask {
  readonly taskId: string;
  readonly service: string;
  /** 0 for tasks of global services. */
  readonly slot: number;
  readonly node: string;
}

/** A log line with its task. */
export interface LogLine extends LogTask {
  /** Nanoseconds since the epoch, decimal. */
  readonly tsNs: string;
  readonly stream: 'stdout' | 'stderr';
  /** Without the trailing newline. */
  readonly text: string;
}

const UNKNOWN: LogTask = { taskId: '', service: '', slot: 0, node: '' };

/** Decodes the frames of the log WebSocket, which describe each task once and then refer to it by index. */
export class LogReader {
  readonly #tasks = new Map<number, LogTask>();

  /** Returns the lines in a frame. @throws SwarmError for an error frame. */
  read(frame: LogsServerFrame): readonly LogLine[] {
    switch (frame.t) {
      case 'tasks':
        frame.add.forEach((task) => this.#tasks.set(task[0], toTask(task)));
        return [];
      case 'l':
      case 'found':
        return frame.b.map(([tsNs, index, stream, , text]) => ({
          ...this.task(index),
          tsNs,
          stream: stream === 2 ? 'stderr' : 'stdout',
          text,
        }));
      case 'error':
        throw new SwarmError(codeOf(frame.code), frame.message);
      case 'src':
      case 'pos':
      case 'page':
      case 'progress':
      case 'end':
        return [];
    }
  }

  task(index: number): LogTask {
    return this.#tasks.get(index) ?? UNKNOWN;
  }
}

function toTask([, taskId, service, slot, node]: LogsTask): LogTask {
  return { taskId, service, slot, node };
}

/** A newer manager may have codes that this reader does not know. */
function codeOf(code: string): ErrorCode {
  return ERROR_CODES.find((known) => known === code) ?? 'internal';
}
