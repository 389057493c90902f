import type { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { toGoMode } from '@skep/buildkit';
import { encodeFrame, isAtLeast, parseRequestTimeMs, type ApiVersion } from '@skep/docker-api';
import { sleep } from '@skep/io/timers';
import { SwarmError, defined, isSwarmError } from '@skep/kernel';
import { isLogReadable } from '@skep/model';

import type {
  AttachedStreams,
  ContainerStats,
  LogOptions,
  PathStat,
} from '../../engine/api/container-api.ts';
import type { DockerApiContext } from '../context.ts';
import { logDetails } from '../convert/log-details.ts';
import { emptyStatsToDocker, statsToDocker, type DockerStats } from '../convert/stats-json.ts';
import { parseDetachKeys } from '../http/detach-keys.ts';
import { RAW_STREAM, type Exchange } from '../http/exchange.ts';
import { pipeStreams } from '../http/hijack.ts';
import { route, type Route } from '../http/router.ts';
import { writeAll, writeJsonLine } from '../http/streams.ts';
import { findRemoteStats, noUsageDataError } from './remote-stats.ts';

export const MULTIPLEXED_STREAM = 'application/vnd.docker.multiplexed-stream';

/** Returns the content type of a stream. The multiplexed type exists since API 1.42. */
export function streamType(version: ApiVersion, hasTerminal: boolean): string {
  return !hasTerminal && isAtLeast(version, 42) ? MULTIPLEXED_STREAM : RAW_STREAM;
}

/** Streaming routes of containers: logs, attach, stats and archives. */
export function containerStreamRoutes(context: DockerApiContext): Route[] {
  return [
    route('GET /containers/{name}/logs', (exchange) => logs(context, exchange)),
    route('POST /containers/{name}/attach', (exchange) => attach(context, exchange), { hijacks: true }),
    route('GET /containers/{name}/stats', (exchange) => stats(context, exchange)),
    route('GET /containers/{name}/export', (exchange) => exportContainer(context, exchange)),
    route('HEAD /containers/{name}/archive', (exchange) => statArchive(context, exchange)),
    route('GET /containers/{name}/archive', (exchange) => getArchive(context, exchange)),
    route('PUT /containers/{name}/archive', (exchange) => putArchive(context, exchange)),
  ];
}

export function timeParameter(exchange: Exchange, name: string): number | undefined {
  const text = exchange.text(name);
  if (text === undefined || text === '0') {
    return undefined;
  }
  const parsed = parseRequestTimeMs(text);
  if (!parsed.ok) {
    throw new SwarmError('invalid_argument', `invalid value for "${name}": ${parsed.error.message}`);
  }
  return parsed.value;
}

/** As in Docker, a value that is not a number selects all lines. */
function tailParameter(exchange: Exchange): number | undefined {
  const text = exchange.text('tail');
  return text !== undefined && /^\d{1,9}$/.test(text) ? Number(text) : undefined;
}

/** @throws SwarmError `invalid_argument` if the request selects neither stream. */
export function logStreams(exchange: Exchange): { readonly stdout: boolean; readonly stderr: boolean } {
  const stdout = exchange.flag('stdout');
  const stderr = exchange.flag('stderr');
  if (!stdout && !stderr) {
    throw new SwarmError('invalid_argument', "must specify at least one of 'stdout' or 'stderr'");
  }
  return { stdout, stderr };
}

function logOptions(exchange: Exchange): LogOptions {
  return defined({
    ...logStreams(exchange),
    follow: exchange.flag('follow'),
    signal: exchange.signal,
    sinceMs: timeParameter(exchange, 'since'),
    untilMs: timeParameter(exchange, 'until'),
    tail: tailParameter(exchange),
  });
}

async function logs({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const options = logOptions(exchange);
  const container = await engine.containers.inspect(exchange.param('name'));
  const { id, config } = container;
  if (!isLogReadable(config.logging)) {
    throw new SwarmError('unimplemented', 'configured logging driver does not support reading');
  }
  const hasTerminal = config.tty === true;
  // docker-py removes the container before it reads the body, so the headers wait until the log is open.
  let stream: Writable | undefined;
  const start = (): Writable => (stream ??= exchange.startStream(streamType(exchange.version, hasTerminal)));
  await copyLogs(start, engine.containers.logs(id, { ...options, onOpen: start }), {
    hasTerminal,
    timestamps: exchange.flag('timestamps'),
    details: exchange.flag('details') ? `${logDetails(container)} ` : '',
  });
  start().end();
}

interface LogFormat {
  readonly hasTerminal: boolean;
  readonly timestamps: boolean;
  /** Precedes each line, after the timestamp. */
  readonly details: string;
}

type LogRecords = ReturnType<DockerApiContext['engine']['containers']['logs']>;

/** Writes log records. As in Docker, a read error is reported in the stream. */
async function copyLogs(output: () => Writable, records: LogRecords, format: LogFormat): Promise<void> {
  try {
    for await (const record of records) {
      const prefix = `${format.timestamps ? `${record.timestamp} ` : ''}${format.details}`;
      const line =
        prefix === '' || record.isContinuation === true
          ? record.data
          : Buffer.concat([Buffer.from(prefix), record.data]);
      const bytes = format.hasTerminal ? line : encodeFrame(record.stream, line);
      if (!(await writeAll(output(), bytes))) {
        return;
      }
    }
  } catch (error) {
    const stream = output();
    if (!isSwarmError(error, 'cancelled') && !stream.destroyed) {
      const text = Buffer.from(`Error grabbing logs: ${error instanceof Error ? error.message : ''}\n`);
      await writeAll(stream, format.hasTerminal ? text : encodeFrame('systemerr', text));
    }
  }
}

/** How long a stream stays open after its output ends, waiting for the container to exit. */
const EXIT_WAIT_MS = 1000;

/** Returns a function that briefly waits for the container, so that its exit code is set when the stream ends. */
function exitWaiter({ engine }: DockerApiContext, id: string, signal: AbortSignal): () => Promise<unknown> {
  return () =>
    engine.containers
      .wait(id, 'not-running', AbortSignal.any([signal, AbortSignal.timeout(EXIT_WAIT_MS)]))
      .catch(() => undefined);
}

async function attach(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const { engine } = context;
  await exchange.skipBody();
  const flag = (name: string): boolean => exchange.flag(name);
  const detachKeys = parseDetachKeys(exchange.text('detachKeys'));
  const { id, config } = await engine.containers.inspect(exchange.param('name'));
  const hasTerminal = config.tty === true;
  const streams: AttachedStreams | undefined = flag('stream')
    ? await engine.containers.attach(id, {
        stdin: flag('stdin'),
        stdout: flag('stdout'),
        stderr: flag('stderr'),
      })
    : undefined;
  const socket = exchange.hijack(streamType(exchange.version, hasTerminal));
  if (flag('logs')) {
    const records = engine.containers.logs(id, {
      stdout: flag('stdout'),
      stderr: flag('stderr'),
      signal: exchange.signal,
    });
    await copyLogs(() => socket, records, { hasTerminal, timestamps: false, details: '' });
  }
  if (streams === undefined) {
    socket.end();
    return;
  }
  const { isDetached } = await pipeStreams(socket, streams, {
    hasTerminal,
    isFramed: !hasTerminal,
    detachKeys: hasTerminal ? detachKeys : undefined,
    beforeEnd: exitWaiter(context, id, exchange.signal),
  });
  if (isDetached) {
    engine.containers.noteDetach(id);
  }
}

/** Docker's sampling interval. */
const STATS_INTERVAL_MS = 1000;

async function stats(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const ref = exchange.param('name');
  let container: ContainerRef;
  try {
    container = await context.engine.containers.inspect(ref);
  } catch (error: unknown) {
    // The reference may name a task on another node.
    const remote = isSwarmError(error, 'not_found') ? await findRemoteStats(context, ref) : undefined;
    if (remote === undefined) {
      throw error;
    }
    await sendStats(exchange, () => remote.read(), noUsageDataError(ref));
    return;
  }
  await localStats(context, exchange, container);
}

interface ContainerRef {
  readonly id: string;
  readonly name: string;
}

async function localStats(
  { engine }: DockerApiContext,
  exchange: Exchange,
  { id, name }: ContainerRef,
): Promise<void> {
  const isStreaming = exchange.flag('stream', true);
  const isOneShot = !isStreaming && exchange.flag('one-shot') && isAtLeast(exchange.version, 41);
  const sample = async (): Promise<ContainerStats | undefined> => {
    const { state } = await engine.containers.inspect(id);
    return state.status === 'running' || state.status === 'paused' ? engine.containers.stats(id) : undefined;
  };
  let previous = isOneShot || isStreaming ? undefined : await sample();
  if (previous !== undefined) {
    await sleep(STATS_INTERVAL_MS, { signal: exchange.signal });
  }
  await sendStats(exchange, async () => {
    const current = await sample();
    const result =
      current === undefined
        ? emptyStatsToDocker({ id, name })
        : statsToDocker({ id, name }, current, previous);
    previous = current;
    return result;
  });
}

/** Sends one sample, or one per second until the client disconnects. Missing samples are skipped. */
async function sendStats(
  exchange: Exchange,
  read: () => Promise<DockerStats | undefined>,
  noDataError?: SwarmError,
): Promise<void> {
  if (!exchange.flag('stream', true)) {
    const result = await read();
    if (result === undefined) {
      throw noDataError ?? new SwarmError('unavailable', 'no stats are available yet');
    }
    exchange.sendJson(200, result);
    return;
  }
  const stream = exchange.startStream('application/json');
  do {
    const result = await read();
    if (result !== undefined) {
      await writeJsonLine(stream, result);
    }
    await sleep(STATS_INTERVAL_MS, { signal: exchange.signal });
  } while (!exchange.signal.aborted);
}

async function exportContainer({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const tar = await engine.containers.exportArchive(exchange.param('name'));
  await pipeline(tar, exchange.startStream('application/octet-stream'));
}

function pathParameter(exchange: Exchange): string {
  const path = exchange.text('path');
  if (path === undefined) {
    throw new SwarmError('invalid_argument', 'bad parameter: path cannot be empty');
  }
  return path;
}

function setPathStat(exchange: Exchange, stat: PathStat): void {
  const header = {
    name: stat.name,
    size: stat.sizeBytes,
    mode: toGoMode(stat.mode),
    mtime: new Date(stat.modifiedAtMs).toISOString(),
    linkTarget: stat.linkTarget,
  };
  exchange.setHeader('X-Docker-Container-Path-Stat', Buffer.from(JSON.stringify(header)).toString('base64'));
}

async function statArchive({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  setPathStat(exchange, await engine.containers.statPath(exchange.param('name'), pathParameter(exchange)));
  exchange.sendEmpty(200);
}

async function getArchive({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  const { stat, tar } = await engine.containers.getArchive(exchange.param('name'), pathParameter(exchange));
  setPathStat(exchange, stat);
  await pipeline(tar, exchange.startStream('application/x-tar'));
}

async function putArchive({ engine }: DockerApiContext, exchange: Exchange): Promise<void> {
  await engine.containers.putArchive(exchange.param('name'), pathParameter(exchange), exchange.body, {
    noOverwriteDirNonDir: exchange.flag('noOverwriteDirNonDir'),
    copyUidGid: exchange.flag('copyUIDGID'),
  });
  exchange.sendEmpty(200);
}
