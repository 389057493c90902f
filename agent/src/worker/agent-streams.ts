import { Readable } from 'node:stream';

import type { Logger } from 'pino';

import { SwarmError, toErrorRecord, type Timers } from '@skep/kernel';
import {
  isTaskStream,
  type AgentMessage,
  type LogSearchOpen,
  type StreamOpen,
  type StreamPart,
  type TaskStreamOpen,
  type VolumeStreamOpen,
} from '@skep/wire';

import type { NodeBuilds } from '../builds/node-builds.ts';
import type { EngineApi } from '../engine/api/engine-api.ts';
import type { LogLocation, LogScan, ScanQuery } from '../engine/api/log-scan.ts';
import type { ObtainImage } from '../images/node-images.ts';
import { loadImage, saveImage } from '../volume/image-archives.ts';
import type { NodeVolumes } from '../volume/node-volumes.ts';
import { ExecSessions, type ExecSessionStore } from './exec/exec-sessions.ts';
import { NO_SHELL, serveExec } from './exec/exec-stream.ts';
import type { OneOffTasks } from './exec/one-off-tasks.ts';
import { HostQueryHandler, requireBuilds, requireVolumes } from './host-queries.ts';
import type { RetainedLogs } from './retained-logs/retained-logs.ts';
import { buildChannelOf } from './stream/build-stream.ts';
import { LogSearches } from './stream/log-search.ts';
import { serveLogs, serveTaskLogs } from './stream/log-stream.ts';
import { OpenStream, inputOf, pump } from './stream/open-stream.ts';
import type { TaskStreamPorts } from './stream/port-stream.ts';
import { serveStats } from './stream/stats-stream.ts';
import { TaskStreams } from './stream/task-streams.ts';

const STREAMS_MAX = 1_000;

type ProcessOpen = Extract<StreamOpen, { kind: 'exec' | 'containerExec' | 'run' }>;

export interface AgentStreamPorts {
  readonly engine: EngineApi;
  readonly log: Logger;
  containerOf(taskId: string): string | undefined;
  send(message: AgentMessage): void;
  isConnected(): boolean;
  readonly timers: Timers;
  readonly store: ExecSessionStore;
  /** Image source for pulls that users request. Defaults to the registry. */
  readonly obtainImage?: ObtainImage | undefined;
  readonly volumes?: NodeVolumes | undefined;
  readonly builds?: NodeBuilds | undefined;
  readonly connectPort?: TaskStreamPorts['connect'];
  readonly retainedLogs?: RetainedLogs | undefined;
  readonly oneOffTasks?: Pick<OneOffTasks, 'serve'>;
  readonly applyTrust?: (caPem: string) => Promise<void>;
  readonly isTaskEnded?: (taskId: string) => boolean;
}

/** Serves the streams that managers open on this node: logs, stats, exec sessions, host queries and volume data. */
export class AgentStreams {
  readonly #ports: AgentStreamPorts;
  readonly #open = new Map<number, OpenStream>();
  readonly #host: HostQueryHandler;
  readonly #execSessions: ExecSessions;
  readonly #taskStreams: TaskStreams;
  readonly #logSearches = new LogSearches((log, query) =>
    'taskId' in log
      ? this.#scanTaskLogs(log.taskId, query)
      : this.#ports.engine.containers.logSearch.scan(log, query),
  );

  constructor(ports: AgentStreamPorts) {
    this.#ports = ports;
    this.#taskStreams = new TaskStreams({ containers: ports.engine.containers, connect: ports.connectPort });
    this.#host = new HostQueryHandler(ports.engine, ports.obtainImage, ports);
    this.#execSessions = new ExecSessions({
      execs: ports.engine.execs,
      log: ports.log,
      timers: ports.timers,
      store: ports.store,
      report: (ended) => {
        const canSend = ports.isConnected();
        if (canSend) {
          ports.send(ended);
        }
        return canSend;
      },
    });
  }

  open(streamId: number, open: StreamOpen): void {
    const stream = new OpenStream(streamId, (message) => {
      this.#ports.send(message);
    });
    if (this.#open.size >= STREAMS_MAX) {
      stream.post({
        error: {
          code: 'resource_exhausted',
          message: `this node has reached the limit of ${String(STREAMS_MAX)} open log streams, shells and downloads: close some, or try again later`,
        },
      });
      return;
    }
    this.#open.set(streamId, stream);
    this.#dispatch(stream, open)
      .then(() => {
        stream.post({ end: true });
      })
      .catch((error: unknown) => {
        const { code, message, details } = toErrorRecord(error);
        this.#ports.log.debug({ kind: open.kind, err: message }, 'stream ended with an error');
        const reason = [NO_SHELL, 'hook_failed'].find((candidate) => candidate === details?.['reason']);
        stream.post({ error: { code: reason ?? code, message } });
      })
      .finally(() => {
        this.#open.delete(streamId);
        stream.abort.abort();
      });
  }

  receive(part: StreamPart): void {
    this.#open.get(part.streamId)?.receive(part);
  }

  close(streamId: number): void {
    const stream = this.#open.get(streamId);
    if (stream !== undefined) {
      stream.isCancelled = true;
      stream.abort.abort();
    }
    this.#open.delete(streamId);
  }

  /** Called when a session opens. */
  connected(): void {
    this.#execSessions.connected();
  }

  /** Closes all streams and terminates the resumable exec sessions. */
  stop(): void {
    this.#execSessions.stop();
    this.closeAll();
  }

  /** Aborts all streams, for example after a lost session. */
  closeAll(): void {
    this.#open.forEach((stream) => {
      stream.abort.abort();
    });
    this.#open.clear();
  }

  #container(taskId: string): string {
    const containerId = this.#ports.containerOf(taskId);
    if (containerId === undefined) {
      throw new SwarmError('not_found', `task ${taskId} has no container on this node`);
    }
    return containerId;
  }

  #dispatch(stream: OpenStream, open: StreamOpen): Promise<void> {
    if (open.kind === 'searchLogs') {
      return this.#logSearches.serve(stream, open);
    }
    return isTaskStream(open) ? this.#serveTask(stream, open) : this.#serve(stream, open);
  }

  async #serveTask(stream: OpenStream, open: TaskStreamOpen): Promise<void> {
    await this.#taskStreams.serve(stream, this.#container(open.taskId), open);
  }

  async #serve(stream: OpenStream, open: Exclude<StreamOpen, TaskStreamOpen | LogSearchOpen>): Promise<void> {
    const { engine } = this.#ports;
    switch (open.kind) {
      case 'logs':
        await this.#serveTaskLogs(stream, open);
        return;
      case 'containerLogs':
        await serveLogs(engine.containers, stream, { containerId: open.container, open });
        return;
      case 'stats':
        await serveStats(
          { containers: engine.containers, containerOf: (taskId) => this.#ports.containerOf(taskId) },
          stream,
          open,
        );
        return;
      case 'exec':
      case 'containerExec':
      case 'run':
        await this.#serveProcess(stream, open);
        return;
      case 'host':
        await pumpJson(stream, await this.#host.handle(open.question));
        return;
      case 'readFile':
        await pumpOut(stream, await engine.volumes.readFile(open.volume, open));
        return;
      case 'writeFile':
        await engine.volumes.writeFile(open.volume, open.path, inputOf(stream));
        return;
      case 'build':
      case 'uploadImage':
      case 'buildLog':
        await requireBuilds(this.#ports.builds).serve(open, buildChannelOf(stream));
        return;
      default:
        await this.#serveBackup(stream, open);
    }
  }

  #serveTaskLogs(stream: OpenStream, open: Extract<StreamOpen, { kind: 'logs' }>): Promise<void> {
    const { engine, retainedLogs } = this.#ports;
    const { containers } = engine;
    return retainedLogs === undefined
      ? serveLogs(containers, stream, { containerId: this.#container(open.taskId), open })
      : serveTaskLogs({ containers, retainedLogs }, stream, {
          containerId: this.#ports.containerOf(open.taskId),
          open,
        });
  }

  #scanTaskLogs(taskId: string, query: ScanQuery): Promise<LogScan> {
    const { engine, retainedLogs } = this.#ports;
    const scan = (log: LogLocation): Promise<LogScan> => engine.containers.logSearch.scan(log, query);
    return (
      retainedLogs?.withLocation(taskId, this.#ports.containerOf(taskId), scan) ??
      scan({ container: this.#container(taskId) })
    );
  }

  async #serveProcess(stream: OpenStream, open: ProcessOpen): Promise<void> {
    const { engine, log, oneOffTasks } = this.#ports;
    if (open.kind === 'run') {
      await oneOffTasks?.serve(stream, open.taskId);
      return;
    }
    const containerId = (): string => (open.kind === 'exec' ? this.#container(open.taskId) : open.container);
    if (open.shell === undefined) {
      await serveExec({ execs: engine.execs, log }, stream, { containerId: containerId(), open });
    } else {
      await this.#execSessions.serve(stream, { containerId, open, options: open.shell });
    }
  }

  async #serveBackup(stream: OpenStream, open: VolumeStreamOpen): Promise<void> {
    const { engine, volumes } = this.#ports;
    switch (open.kind) {
      case 'snapshotVolumes':
        await pumpOut(
          stream,
          await requireVolumes(volumes).snapshot(open, inputOf(stream), stream.abort.signal),
        );
        return;
      case 'stageVolume':
        await requireVolumes(volumes).stage(open, inputOf(stream));
        return;
      case 'listImport':
        await pumpOut(stream, await requireVolumes(volumes).imports.list(open));
        return;
      case 'writeImport':
        await requireVolumes(volumes).imports.write(open, inputOf(stream));
        return;
      case 'saveImage':
        await pumpOut(stream, await saveImage(engine.images, open.image));
        return;
      case 'loadImage':
        await loadImage(engine.images, inputOf(stream));
    }
  }
}

async function pumpJson(stream: OpenStream, value: unknown): Promise<void> {
  await pump(stream, Readable.from([Buffer.from(JSON.stringify(value))]), 'stdout');
}

/** Destroys the source when the stream is aborted. */
async function pumpOut(stream: OpenStream, source: Readable): Promise<void> {
  stream.abort.signal.addEventListener('abort', () => source.destroy());
  await pump(stream, source, 'stdout');
}
