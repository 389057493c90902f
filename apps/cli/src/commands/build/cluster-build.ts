import { createReadStream, createWriteStream, mkdtempSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import type { BuildView, QueryOf } from '@skep/contract';
import { removeTreeSync } from '@skep/io/fs';
import { SwarmError, defined, formatBytes } from '@skep/kernel';
import type { BuildOptions } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { isRemoteSource } from '../../flags/build.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import { assertComplete, readBuildEvents, type BuildListeners } from './build-events.ts';
import { packDirectory, type BuildContext } from './context.ts';
import type { SessionResources } from './session.ts';

/** Shorter uploads show no progress. A terminal then updates it five times as often. */
const PROGRESS_INTERVAL_MS = 2000;

/** Where a build or upload runs, and for how long. */
export type BuildPlacement = QueryOf<'buildImage'>;

interface Job extends BuildListeners {
  readonly placement: BuildPlacement;
  readonly isQuiet: boolean;
}

export interface ClusterBuild extends Job {
  readonly options: BuildOptions;
  readonly resources: SessionResources;
  readonly openContext: () => Promise<BuildContext>;
}

/** Whether a command builds through a manager instead of on this host. */
export function usesCluster({ target }: Connection, node: string | undefined): boolean {
  return target.kind !== 'socket' || node !== undefined;
}

/** Builds on a node through a manager. The build is cancelled if this process exits. @throws SwarmError if it fails. */
export async function buildOnCluster(connection: Connection, build: ClusterBuild): Promise<BuildView> {
  const { secrets, agents, contexts, output } = build.resources;
  if (agents.size > 0 || output !== undefined) {
    throw new SwarmError(
      'invalid_argument',
      agents.size > 0
        ? 'a build through a manager cannot forward an SSH agent; pass a key as a secret, or build on a node'
        : 'a build through a manager cannot export files with --output; run the command on a node, without --node',
    );
  }
  const scratch = mkdtempSync(join(tmpdir(), 'swarm-build-'));
  const removeScratch = (): void => removeTreeSync(scratch);
  let context: BuildContext | undefined;
  try {
    const named = await packContexts(contexts, scratch);
    const values = [...secrets].map(([id, source]): [string, string] => [
      id,
      ('text' in source ? Buffer.from(source.text) : readFileSync(source.path)).toString('base64'),
    ]);
    context = await build.openContext();
    const { archive, remote, dockerfile } = context;
    // The request reads the archive later, and gets its error then.
    archive?.on('error', () => undefined);
    const options: BuildOptions = {
      ...build.options,
      ...{ remote, dockerfile, contexts: named.contexts, secrets: Object.fromEntries(values) },
    };
    const body = async function* (): AsyncGenerator<Buffer> {
      yield Buffer.from(`${JSON.stringify(options)}\n`);
      for (const path of named.paths) {
        yield* createReadStream(path) as AsyncIterable<Buffer>;
      }
      removeScratch();
      yield* (archive ?? []) as AsyncIterable<Buffer>;
    };
    return await send(connection, 'buildImage', body(), build);
  } finally {
    context?.archive?.destroy();
    removeScratch();
  }
}

/** Loads a `docker save` archive on a node through a manager. @throws SwarmError if that fails. */
export async function uploadToCluster(
  connection: Connection,
  archive: Readable,
  job: Job,
): Promise<BuildView> {
  try {
    return await send(connection, 'uploadImage', archive, job);
  } finally {
    archive.destroy();
  }
}

/** The options state the size of each local context, so those are archived first. */
async function packContexts(
  sources: ReadonlyMap<string, string>,
  scratch: string,
): Promise<{ readonly contexts: BuildOptions['contexts']; readonly paths: readonly string[] }> {
  const contexts: NonNullable<BuildOptions['contexts']> = [];
  const paths: string[] = [];
  for (const [name, source] of sources) {
    if (isRemoteSource(source)) {
      contexts.push({ name, url: source });
    } else {
      const path = join(scratch, String(paths.length));
      await pipeline(packDirectory(source), createWriteStream(path));
      contexts.push({ name, sizeBytes: statSync(path).size });
      paths.push(path);
    }
  }
  return { contexts, paths };
}

async function send(
  connection: Connection,
  operation: 'buildImage' | 'uploadImage',
  chunks: AsyncIterable<Buffer>,
  { placement, isQuiet, ...listeners }: Job,
): Promise<BuildView> {
  const body = Readable.from(withProgress(chunks, new ProgressLine(!isQuiet)), { objectMode: false });
  try {
    const events = await connection.stream(operation, { query: defined(placement), body });
    const build = await readBuildEvents(events, listeners);
    assertComplete(build);
    return build;
  } finally {
    body.destroy();
  }
}

async function* withProgress(chunks: AsyncIterable<Buffer>, line: ProgressLine): AsyncGenerator<Buffer> {
  let bytes = 0;
  let nextMs = performance.now() + PROGRESS_INTERVAL_MS;
  try {
    for await (const chunk of chunks) {
      bytes += chunk.length;
      if (performance.now() >= nextMs) {
        nextMs = performance.now() + PROGRESS_INTERVAL_MS / (process.stderr.isTTY ? 5 : 1);
        line.show(`uploading: ${formatBytes(bytes)}`);
      }
      yield chunk;
    }
  } finally {
    line.clear();
  }
}
