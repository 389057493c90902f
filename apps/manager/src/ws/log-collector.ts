import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane, StreamChannel, StreamItem } from '@skep/controlplane';
import { defined, errorMessage } from '@skep/kernel';
import { compareNs } from '@skep/model/log-search';

import { CONTROL_PLANE } from '../core/tokens.ts';
import { selectLogs, type LogSelection } from './log-selection.ts';
import { LogSources, type LogOptions, type LogSource, type LogTask } from './log-sources.ts';

type Line = ResponseOf<'getLogs'>['lines'][number];

const TAIL_DEFAULT = 100;
/** A source that does not end within this time contributes the lines received so far. */
const COLLECT_MS = 10_000;
const LINES_MAX = 100_000;
const CHARS_MAX = 64 * 1024 * 1024;

/** Collects the last lines of many tasks, in timestamp order. */
@Injectable()
export class LogCollector {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(LogSources) private readonly sources: LogSources,
  ) {}

  async collect(query: RequestOf<'getLogs'>['query']): Promise<ResponseOf<'getLogs'>> {
    const selection = await selectLogs(
      this.controlPlane,
      defined({
        services: query.service,
        stacks: query.stack,
        tasks: query.task,
        nodes: query.node,
        previous: query.previous,
      }),
      query,
    );
    const { tail = TAIL_DEFAULT, stdout = true, stderr = true, sinceMs, untilMs } = query;
    const options = defined<LogOptions>({ follow: false, tail, stdout, stderr, sinceMs, untilMs });
    const batch = new LogBatch(this.sources, selection);
    await Promise.all(selection.sources.map((source) => this.#read(source, options, batch)));
    return batch.result(tail);
  }

  async #read(source: LogSource, options: LogOptions, batch: LogBatch): Promise<void> {
    let channel: StreamChannel;
    try {
      channel = await this.controlPlane.openStream(this.sources.request(source, options));
    } catch (error: unknown) {
      batch.failed(source, errorMessage(error));
      return;
    }
    await new Promise<void>((resolve) => {
      const timer = setTimeout(() => {
        batch.failed(source, 'timed out; log lines may be missing');
        channel.close();
        resolve();
      }, COLLECT_MS);
      channel.onClose((error) => {
        clearTimeout(timer);
        if (error !== undefined) {
          batch.failed(source, error.message);
        }
        resolve();
      });
      channel.onItem((item) => {
        batch.add(item);
      });
    });
  }
}

class LogBatch {
  readonly #sources: LogSources;
  readonly #selection: LogSelection;
  readonly #lines: Line[] = [];
  readonly #tasks = new Map<string, LogTask & { problem?: string }>();
  #chars = 0;

  constructor(sources: LogSources, selection: LogSelection) {
    this.#sources = sources;
    this.#selection = selection;
  }

  add(item: StreamItem): void {
    if (item.type === 'lines') {
      const task = this.#task(item.taskId);
      for (const line of item.lines) {
        if (this.#chars >= CHARS_MAX || this.#lines.length >= LINES_MAX) {
          task.problem =
            'lines are missing because the response is too large; lower tail or use the log stream';
        } else {
          this.#chars += line.text.length;
          this.#lines.push({ ...line, taskId: item.taskId });
        }
      }
    } else if (item.type === 'notice' && item.taskId !== undefined) {
      this.#task(item.taskId).problem = item.message;
    }
  }

  failed(source: LogSource, message: string): void {
    if ('taskId' in source) {
      this.#task(source.taskId).problem = message;
    } else if ('retained' in source) {
      for (const { taskId } of source.retained) {
        this.#task(taskId).problem = message;
      }
    } else {
      this.#tasks.set(source.serviceId, {
        id: '',
        service: source.serviceId,
        slot: 0,
        nodeId: '',
        node: '',
        version: 0,
        problem: message,
      });
    }
  }

  result(tail: number): ResponseOf<'getLogs'> {
    const lines = this.#lines.sort((a, b) => compareNs(a.tsNs, b.tsNs));
    const notices = (this.#selection.notices ?? []).map(({ message }) => message);
    return {
      ...(notices.length === 0 ? {} : { notices }),
      tasks: [...this.#tasks.values()].map(({ version: _version, ...task }) => task),
      lines: tail === 0 ? [] : lines.slice(-tail),
    };
  }

  #task(taskId: string): LogTask & { problem?: string } {
    const task = this.#tasks.get(taskId) ?? {
      ...(this.#selection.retained?.get(taskId) ?? this.#sources.task(taskId)),
    };
    this.#tasks.set(taskId, task);
    return task;
  }
}
