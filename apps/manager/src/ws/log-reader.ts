import { type LogsClientFrame, type LogsLine, type LogsServerFrame } from '@skep/contract';
import type { ControlPlane, StreamChannel, StreamItem } from '@skep/controlplane';
import { processTimers } from '@skep/io/timers';
import { SwarmError, defined, every, type Clock } from '@skep/kernel';
import { logLevelAfter } from '@skep/model/log-search';
import type { WebSocket } from 'ws';

import { toSwarmError } from '../request/problem.filter.ts';
import { closeWhenRead } from './close-when-read.ts';
import { LogMerger } from './log-merger.ts';
import type { LogSelection } from './log-selection.ts';
import { isOmitted, type LogSource, type LogSources } from './log-sources.ts';

/** Output is batched into one frame for this long, and up to this size. */
const FLUSH_MS = 50;
const FRAME_CHARS_MAX = 64 * 1024;
/** Un-acked bytes at which the sources are paused, for clients that ack. */
const UNACKED_MAX = 1024 * 1024;
/** Socket buffer sizes at which the sources are paused and the client is disconnected. */
const BUFFERED_PAUSE = 1024 * 1024;
const BUFFERED_MAX = 32 * 1024 * 1024;
const POSITION_MS = 2000;
/** How often a followed selection is resolved again to find new tasks and services. */
const REFRESH_MS = 2000;

export type Start = Extract<LogsClientFrame, { t: 'start' }>;

/** The log sources and the means to open their streams. */
export interface LogParts {
  readonly controlPlane: Pick<ControlPlane, 'openStream'>;
  readonly sources: Pick<LogSources, 'find' | 'request' | 'task'>;
}

interface ReaderParts extends LogParts {
  readonly socket: WebSocket;
  readonly clock: Clock;
}

function idOf(source: LogSource): string {
  if ('retained' in source) {
    return 'retained';
  }
  return 'taskId' in source ? source.taskId : source.serviceId;
}

/** Streams logs to one client. It opens the sources, merges and batches their lines, and applies backpressure. */
export class LogReader {
  readonly #parts: ReaderParts;
  readonly #channels = new Set<StreamChannel>();
  readonly #indexes = new Map<string, number>();
  /** Level of the last line of each task. */
  readonly #levels = new Map<number, LogsLine[3]>();
  readonly #merger = new LogMerger();
  readonly #timers: (() => void)[] = [];
  /** The IDs of the services and tasks that have been opened. */
  readonly #seen = new Set<string>();
  #retained: LogSelection['retained'];
  #omit: Start['omit'];
  readonly #omitted = new Set<number>();
  #isFinal = false;
  #open = 0;
  #unacked = 0;
  #hasAcked = false;
  #isPaused = false;
  #isClosed = false;
  /** A followed node may get its next task after the last one has ended. */
  #isWaitingForTasks = false;
  #lastTsNs: string | undefined;
  #reportedTsNs: string | undefined;

  constructor(parts: ReaderParts) {
    this.#parts = parts;
  }

  read({ sources, retained, notices = [] }: LogSelection, start: Start): void {
    if (this.#isClosed) {
      return;
    }
    if (!start.follow) {
      this.#merger.preferOrder();
    }
    this.#retained = retained;
    this.#omit = start.omit;
    this.#isFinal = start.select.nodes === undefined && sources.every((source) => 'retained' in source);
    for (const [index, notice] of notices.entries()) {
      this.#send({ t: 'src', taskIndex: -1 - index, state: 'unreachable', ...notice });
    }
    this.#isWaitingForTasks = start.follow && start.select.nodes !== undefined;
    this.#add(sources, start);
    this.#timers.push(
      every(processTimers, FLUSH_MS, () => {
        this.#flush(false);
      }),
      every(processTimers, POSITION_MS, () => {
        this.#reportPosition();
      }),
    );
    if (start.follow && (start.select.nodes ?? start.select.stacks) !== undefined) {
      this.#timers.push(
        every(processTimers, REFRESH_MS, () => {
          this.#refreshSources(start);
        }),
      );
    }
    this.#endIfDone();
  }

  #add(sources: readonly LogSource[], start: Start): void {
    const added = sources.filter((source) => !this.#seen.has(idOf(source)));
    this.#open += added.length;
    for (const source of added) {
      this.#seen.add(idOf(source));
      this.#openSource(source, start).catch((error: unknown) => {
        const { code, message } = toSwarmError(error);
        if ('taskId' in source) {
          // A task of a selected node that has not started yet has no lines that could be missing.
          const isUnstarted = code === 'failed_precondition' && start.select.nodes !== undefined;
          const state = isUnstarted ? 'ended' : 'unreachable';
          this.#send({ t: 'src', taskIndex: this.#indexOf(source.taskId), state, message });
        } else {
          this.#send({ t: 'error', code, message });
        }
        // After losing a source the stream must end, so that the client reconnects. A removed task is not a loss.
        this.#isWaitingForTasks &&= code === 'not_found';
        this.#isFinal = false;
        this.#sourceEnded();
      });
    }
  }

  /**
   * Opens new sources. A service's stream includes its new tasks, but new tasks of a node and new services of a stack
   * need streams.
   */
  #refreshSources(start: Start): void {
    let sources: readonly LogSource[];
    try {
      sources = this.#parts.sources.find(start.select);
    } catch (error: unknown) {
      // A name no longer resolves, or the selection has grown too large. The open sources continue.
      if (!(error instanceof SwarmError)) {
        throw error;
      }
      if (error.code === 'not_found') {
        this.#isWaitingForTasks = false;
        this.#endIfDone();
      }
      return;
    }
    // New sources are read from their beginning.
    this.#add(sources, { ...start, tail: undefined, sinceMs: undefined });
  }

  ack(bytes: number): void {
    this.#hasAcked = true;
    this.#unacked = Math.max(0, this.#unacked - bytes);
    this.#throttle();
  }

  close(): void {
    this.#isClosed = true;
    this.#timers.forEach((stop) => stop());
    for (const channel of this.#channels) {
      channel.close();
    }
    this.#channels.clear();
  }

  async #openSource(source: LogSource, start: Start): Promise<void> {
    const { controlPlane, sources } = this.#parts;
    const channel = await controlPlane.openStream(
      sources.request(
        source,
        defined({
          follow: start.follow,
          tail: start.tail ?? -1,
          stdout: start.streams?.includes('stdout') ?? true,
          stderr: start.streams?.includes('stderr') ?? true,
          sinceMs: start.sinceMs,
          untilMs: start.untilMs,
          filter: start.filter,
        }),
      ),
    );
    if (this.#isClosed) {
      channel.close();
      return;
    }
    this.#channels.add(channel);
    channel.onClose((error) => {
      this.#channels.delete(channel);
      if (error !== undefined) {
        this.#isWaitingForTasks = false;
        this.#isFinal = false;
        this.#send({ t: 'error', code: error.code, message: error.message });
      } else if ('taskId' in source) {
        this.#send({ t: 'src', taskIndex: this.#indexOf(source.taskId), state: 'ended' });
      }
      this.#sourceEnded();
    });
    channel.onItem((item) => {
      this.#take(item);
    });
    if (this.#isPaused) {
      channel.pause();
    }
  }

  #take(item: StreamItem): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (item.type === 'lines') {
      const index = this.#indexOf(item.taskId);
      for (const { tsNs, stream, text, match } of this.#omitted.has(index) ? [] : item.lines) {
        const level =
          match === undefined ? logLevelAfter(this.#levels.get(index) ?? null, text) : match.level;
        this.#levels.set(index, level);
        const line = [tsNs, index, stream === 'stdout' ? 1 : 2, level, text, 0] as const;
        this.#merger.add(match === undefined ? line : [...line, match.marks], nowMs);
      }
      this.#throttle();
    } else if (item.type === 'notice') {
      const { taskId, message, code } = item;
      this.#send(
        taskId === undefined
          ? { t: 'error', code, message }
          : { t: 'src', taskIndex: this.#indexOf(taskId), state: 'unreachable', message },
      );
    }
  }

  #indexOf(taskId: string): number {
    const existing = this.#indexes.get(taskId);
    if (existing !== undefined) {
      return existing;
    }
    const index = this.#indexes.size;
    this.#indexes.set(taskId, index);
    const task = this.#retained?.get(taskId) ?? this.#parts.sources.task(taskId);
    if (isOmitted(task, this.#omit)) {
      this.#omitted.add(index);
    }
    this.#send({ t: 'tasks', add: [[index, taskId, task.service, task.slot, task.node, task.version]] });
    return index;
  }

  #flush(isEnd: boolean): void {
    const lines = this.#merger.take(this.#parts.clock.monotonicMs(), isEnd);
    let frame: typeof lines = [];
    let chars = 0;
    for (const line of lines) {
      frame.push(line);
      chars += line[4].length + 40;
      if (chars >= FRAME_CHARS_MAX) {
        this.#send({ t: 'l', b: frame });
        frame = [];
        chars = 0;
      }
    }
    if (frame.length > 0) {
      this.#send({ t: 'l', b: frame });
    }
    this.#lastTsNs = lines.at(-1)?.[0] ?? this.#lastTsNs;
    this.#throttle();
  }

  #reportPosition(): void {
    if (this.#lastTsNs !== undefined && this.#lastTsNs !== this.#reportedTsNs) {
      this.#reportedTsNs = this.#lastTsNs;
      this.#send({ t: 'pos', tsNs: this.#lastTsNs });
    }
  }

  #sourceEnded(): void {
    this.#open -= 1;
    this.#endIfDone();
  }

  #endIfDone(): void {
    if (this.#open === 0 && !this.#isWaitingForTasks && !this.#isClosed) {
      this.#flush(true);
      this.#reportPosition();
      this.#send(this.#isFinal ? { t: 'end', isFinal: true } : { t: 'end' });
      this.close();
      closeWhenRead(this.#parts.socket);
    }
  }

  #send(frame: LogsServerFrame): void {
    const { socket } = this.#parts;
    if (this.#isClosed || socket.readyState !== socket.OPEN) {
      return;
    }
    const text = JSON.stringify(frame);
    if (frame.t === 'l') {
      this.#unacked += text.length;
    }
    if (socket.bufferedAmount > BUFFERED_MAX) {
      socket.close(1013, 'the client is too slow');
      this.close();
      return;
    }
    socket.send(text);
  }

  /** Pauses the sources while the client is behind. No lines are dropped, because the agents store them. */
  #throttle(): void {
    const isBehind =
      (this.#hasAcked && this.#unacked > UNACKED_MAX) ||
      this.#parts.socket.bufferedAmount > BUFFERED_PAUSE ||
      this.#merger.isFull;
    if (isBehind === this.#isPaused) {
      return;
    }
    this.#isPaused = isBehind;
    for (const channel of this.#channels) {
      if (isBehind) {
        channel.pause();
      } else {
        channel.resume();
      }
    }
  }
}
