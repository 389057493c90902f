import { lstatSync, realpathSync, statSync } from 'node:fs';
import localPaths, { posix } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';

import type { ResponseOf } from '@skep/contract';
import { trackCopiedBytes } from '@skep/io/buffer-gc';
import { SwarmError, errorMessage, formatBytes, isSwarmError } from '@skep/kernel';
import { TarReader } from '@skep/oci/tar';

import type { Connection } from '../../connection/connection.ts';
import { note } from '../../terminal/output.ts';
import { ByteProgress } from '../../wait/byte-progress.ts';
import type { Command } from '../command.ts';
import { matchingTasks, preferRunning } from '../task/matching-tasks.ts';
import { namesDirectory, parseLocation, planCopy } from './copy-plan.ts';
import { packLocal } from './local-archive.ts';
import { LocalExtractor } from './local-extractor.ts';

const PROGRESS_INTERVAL_MS = 200;

interface CopyOptions {
  readonly archive?: boolean;
  readonly followLink?: boolean;
  readonly quiet?: boolean;
}

interface Copy {
  readonly connection: Connection;
  readonly options: CopyOptions;
  readonly task: string;
  readonly remote: string;
  readonly local: string;
  /** Passes the archive through, and reports progress. */
  readonly track: (
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    totalBytes?: number,
  ) => AsyncIterable<Uint8Array>;
}

export function registerCp(program: Command): void {
  program
    .command('cp <source> <destination>')
    .description('copy files between a task on any node (TASK:PATH) and this machine; - is a tar stream')
    .option('-a, --archive', 'keep the user and group IDs of the source')
    .option('-L, --follow-link', 'follow a symbolic link in the source path')
    .option('-q, --quiet', 'suppress progress output')
    .examples('swarm cp db:/tmp/dump.sql .', 'swarm cp ./site/. web.1:/srv/www', 'swarm cp web.1:/var/log -')
    .handle<CopyOptions>(async ({ connection, options, args }) => {
      const source = parseLocation(args[0] ?? '', localPaths);
      const destination = parseLocation(args[1] ?? '', localPaths);
      if ((source.task === undefined) === (destination.task === undefined)) {
        throw new SwarmError('invalid_argument', 'exactly one of source and destination must be TASK:PATH');
      }
      const [remote, local, transfer] =
        source.task === undefined ? [destination, source, upload] : [source, destination, download];
      const task = await findOneTask(connection, remote.task ?? '');
      const progress = new ByteProgress(options.quiet !== true && process.stderr.isTTY);
      let bytes = 0;
      let shownAtMs = 0;
      const track: Copy['track'] = async function* (chunks, totalBytes) {
        try {
          for await (const chunk of chunks) {
            bytes += chunk.byteLength;
            trackCopiedBytes(chunk.byteLength);
            if (performance.now() - shownAtMs >= PROGRESS_INTERVAL_MS) {
              shownAtMs = performance.now();
              progress.show({ title: 'copying', bytes, totalBytes });
            }
            yield chunk;
          }
        } catch (error) {
          throw isSwarmError(error)
            ? error
            : new SwarmError('unavailable', `the copy is incomplete: ${errorMessage(error)}`);
        }
      };
      await transfer({ connection, options, task, remote: remote.path, local: local.path, track }).finally(
        () => progress.line.clear(),
      );
      progress.line.end(`Copied ${formatBytes(bytes)} to ${args[1] ?? ''}`);
    });
}

/** Prefers running tasks. Without one, the last task of each slot that has a container counts. */
async function findOneTask(connection: Connection, name: string): Promise<string> {
  const all = (await matchingTasks(connection, name)).filter(
    ({ status }) => status.container?.containerId !== undefined,
  );
  const running = preferRunning(all);
  const started = all.filter(({ startedAtMs }) => startedAtMs !== undefined);
  const last = (started.length > 0 ? started : all).filter(
    (task, index, tasks) =>
      tasks.findIndex(({ slot, nodeId }) => slot === task.slot && (slot > 0 || nodeId === task.nodeId)) ===
      index,
  );
  const [task, ...others] = running.length > 0 ? running : last;
  if (task === undefined) {
    throw new SwarmError('not_found', `"${name}" has no task with a container; see "swarm service ps"`);
  }
  if (others.length > 0) {
    const names = [task, ...others]
      .slice(0, 20)
      .map(({ id, serviceName, slot }) => (slot > 0 ? `${serviceName}.${String(slot)} (${id})` : id));
    throw new SwarmError(
      'invalid_argument',
      `"${name}" has ${String(others.length + 1)} tasks; name one of them: ${names.join(', ')}`,
    );
  }
  return task.id;
}

async function statRemote(
  { connection, task }: Copy,
  path: string,
  followsLink: boolean,
): Promise<ResponseOf<'statTaskPath'> & { readonly path: string }> {
  const stat = (at: string) =>
    connection.client.call('statTaskPath', { params: { task }, query: { path: at } });
  const found = await stat(path);
  const target = followsLink ? found.linkTarget : undefined;
  return target === undefined ? { ...found, path } : { ...(await stat(target)), path: target };
}

async function download(copy: Copy): Promise<void> {
  const { connection, options, task, remote, local, track } = copy;
  const followsLink = options.followLink === true || namesDirectory(remote, posix);
  const source = await statRemote(copy, posix.resolve('/', remote), followsLink);
  const read = async (path: string): Promise<AsyncIterable<Uint8Array>> =>
    track(
      await connection.bytes('downloadTaskArchive', { params: { task }, query: { path } }),
      source.type === 'file' ? source.sizeBytes : undefined,
    );
  if (local === '-') {
    await pipeline(await read(remote.endsWith('/.') ? `${source.path}/.` : source.path), process.stdout, {
      end: false,
    });
    return;
  }
  const existing = statSync(local, { throwIfNoEntry: false });
  if (existing !== undefined && !existing.isFile() && !existing.isDirectory()) {
    throw new SwarmError(
      'invalid_argument',
      `${local} is not a directory or regular file; use - for standard output`,
    );
  }
  const plan = planCopy(
    { path: remote, paths: posix, isDirectory: source.type === 'directory' },
    {
      path: existing === undefined ? local : realpathSync(local),
      paths: localPaths,
      isDirectory: existing?.isDirectory(),
    },
  );
  if (statSync(plan.directory, { throwIfNoEntry: false }) === undefined) {
    throw new SwarmError('not_found', `the directory ${plan.directory} does not exist; create it first`);
  }
  const extractor = new LocalExtractor({
    ...plan,
    prefix: posix.basename(source.path),
    keepsOwners: options.archive === true,
    onSkipped: ({ path }) => noteSkipped(path),
  });
  await extract(await read(source.path), extractor);
}

async function extract(archive: AsyncIterable<Uint8Array>, extractor: LocalExtractor): Promise<void> {
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  const interrupt = (signal: NodeJS.Signals): void => {
    extractor.abandon();
    process.kill(process.pid, signal);
  };
  signals.forEach((signal) => process.once(signal, interrupt));
  try {
    const reader = new TarReader(extractor);
    for await (const chunk of archive) {
      reader.push(chunk);
    }
    reader.finish();
    extractor.finish();
  } finally {
    extractor.abandon();
    signals.forEach((signal) => process.off(signal, interrupt));
  }
}

/** Follows a link at the destination, even if its target does not exist yet. */
async function findDestination(
  copy: Copy,
): Promise<{ readonly path: string; readonly isDirectory: boolean | undefined }> {
  let path = copy.remote;
  try {
    const named = await statRemote(copy, posix.resolve('/', path), false);
    path = named.linkTarget ?? named.path;
    const { type } = named.linkTarget === undefined ? named : await statRemote(copy, path, false);
    return { path, isDirectory: type === 'directory' };
  } catch (error: unknown) {
    if (isSwarmError(error, 'not_found') && copy.local !== '-') {
      return { path, isDirectory: undefined };
    }
    throw error;
  }
}

async function upload(copy: Copy): Promise<void> {
  const { connection, options, task, local, track } = copy;
  const destination = await findDestination(copy);
  const send = async (path: string, archive: AsyncIterable<Uint8Array>): Promise<void> => {
    const body = Readable.from(archive, { objectMode: false });
    await text(await connection.bytes('uploadTaskArchive', { params: { task }, query: { path }, body }));
  };
  if (local === '-') {
    await send(destination.path, track(process.stdin));
    return;
  }
  if (lstatSync(local, { throwIfNoEntry: false }) === undefined) {
    throw new SwarmError('not_found', `${local} does not exist`);
  }
  const path = options.followLink === true || namesDirectory(local, localPaths) ? realpathSync(local) : local;
  const source = lstatSync(path);
  if (!source.isFile() && !source.isDirectory() && !source.isSymbolicLink()) {
    throw new SwarmError(
      'invalid_argument',
      `${local} is not a directory or regular file; use - for a tar stream`,
    );
  }
  const { directory, name } = planCopy(
    { path: local, paths: localPaths, isDirectory: source.isDirectory() },
    { ...destination, paths: posix },
  );
  if (destination.isDirectory === undefined) {
    // A manager reports a missing directory only after it has received the archive.
    await statRemote(copy, directory, false);
  }
  const archive = packLocal(path, name, {
    keepsOwners: options.archive === true,
    isWindows: process.platform === 'win32',
    onSkipped: noteSkipped,
  });
  await send(directory, track(archive, source.isFile() ? source.size : undefined));
}

function noteSkipped(path: string): void {
  note(`Skipped the special file ${JSON.stringify(path)}.`);
}
