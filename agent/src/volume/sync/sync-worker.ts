import { createHmac, createSecretKey, randomUUID } from 'node:crypto';
import { closeSync, openSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { trackStreamedBytes } from '@skep/io/buffer-gc';
import { errnoOf, isDiskFull } from '@skep/io/fs';
import { chrootThread } from '@skep/io/syscalls';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import { ConfinedWorker } from '@skep/oci/confined';
import type { TreeRecord } from '@skep/wire';
import { TreeRecordReader, decodeTreeEntry, displayPath } from '@skep/wire/tree-codec';

import { BlockDiffer } from './block-diff.ts';
import { CatalogReader, CatalogWriter } from './catalog.ts';
import { noSpace } from './disk-space.ts';
import { RecordOutput } from './record-output.ts';
import type { ApplyProgress, CloneOptions, PassOptions, SyncJob } from './sync-job.ts';
import { TreeApplier } from './tree-apply.ts';
import { TreeDiffer } from './tree-diff.ts';
import { UsageCounter, listEntries } from './tree-walk.ts';

/*
 * The worker thread of TreeSync. Each job opens its catalogs and then confines itself (chroot) to the tree, so neither
 * a symbolic link nor a record can reach anything else.
 */

const ABORT_CHECK_MS = 50;
const KEEPALIVE_MS = 1000;
const PROGRESS_MS = 200;
/** Time spent on the total size before a full copy starts, and then after each chunk. */
const USAGE_SLICE_MS = { first: 50, later: 3 };
const CLONE_LIST = 'list';

type Defer = (cleanup: () => void) => void;

const worker = new ConfinedWorker();
const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'latin1');

worker.serve(async (job) => {
  const cleanups: (() => void)[] = [];
  try {
    return await perform(job as SyncJob, (cleanup) => cleanups.push(cleanup));
  } catch (error: unknown) {
    throw isDiskFull(error) ? noSpace('the volume catalog', errnoOf(error)) : error;
  } finally {
    worker.leaveRoot();
    for (const cleanup of cleanups.reverse()) {
      cleanup();
    }
  }
});

async function perform(job: SyncJob, defer: Defer): Promise<unknown> {
  switch (job.kind) {
    case 'diff':
      return update(job, defer, new RecordOutput());
    case 'scan':
      return update(job, defer, undefined);
    case 'capture':
      return capture(job, defer);
    case 'readClones':
      return readClones(job, defer);
    case 'apply':
      return apply(job.root, defer);
    case 'list':
      return listTree(job.root);
    case 'catalogDigest':
      return closing(defer, new CatalogReader(job.catalogPath)).digest;
  }
}

function closing<T extends { close(): void }>(defer: Defer, resource: T): T {
  defer(() => {
    resource.close();
  });
  return resource;
}

/** Signatures do not survive a reboot: a crash can lose file contents and keep the timestamps. */
function originOf({ root, key }: PassOptions): string {
  const { dev, ino } = statSync(root, { bigint: true });
  return createHmac('sha256', key)
    .update(`${bootId} ${String(dev)} ${String(ino)}`)
    .digest('hex');
}

function describeError(error: unknown, action: 'read' | 'write', path: string): unknown {
  if (isSwarmError(error)) {
    return error;
  }
  if (isDiskFull(error)) {
    return noSpace(action === 'write' ? 'the volume' : 'the volume catalog', errnoOf(error));
  }
  return new SwarmError(
    'internal',
    `cannot ${action} ${displayPath(path)} in the volume: ${errorMessage(error)}`,
  );
}

async function sendChunks(output: RecordOutput): Promise<void> {
  for (const chunk of output.chunks.splice(0)) {
    await worker.send(chunk, [chunk.buffer]);
  }
}

async function sendEnd(output: RecordOutput, digest: string): Promise<void> {
  output.add({ type: 'end', digest });
  output.flush();
  await sendChunks(output);
}

/** Runs the steps of a pass, sends its output and keeps the stream alive. `usage` is counted between chunks. */
async function drive(steps: Iterable<void>, output?: RecordOutput, usage?: UsageCounter): Promise<void> {
  let checkedAt = performance.now();
  let sentAt = checkedAt;
  let totalBytes = 0;
  for (const _ of steps) {
    const now = performance.now();
    if (output !== undefined && now - sentAt > KEEPALIVE_MS) {
      output.add({ type: 'progress', totalBytes });
      output.flush();
    }
    if (output !== undefined && output.chunks.length > 0) {
      await sendChunks(output);
      sentAt = performance.now();
      if (totalBytes === 0 && usage?.advance(USAGE_SLICE_MS.later) === true) {
        totalBytes = usage.bytes;
        output.add({ type: 'progress', totalBytes });
      }
    }
    if (now - checkedAt > ABORT_CHECK_MS) {
      await worker.checkAborted();
      checkedAt = now;
    }
  }
}

async function walk(differ: TreeDiffer, output?: RecordOutput, usage?: UsageCounter): Promise<void> {
  try {
    await drive(differ.run(), output, usage);
  } catch (error: unknown) {
    throw describeError(error, 'read', differ.path);
  }
}

/** Walks the tree and replaces the catalog. Returns the digest. */
async function update(job: PassOptions, defer: Defer, output: RecordOutput | undefined): Promise<string> {
  const origin = originOf(job);
  const base = closing(defer, new CatalogReader(job.catalogPath));
  const newPath = `${job.catalogPath}.${randomUUID()}.tmp`;
  defer(() => {
    rmSync(newPath, { force: true });
  });
  const catalog = closing(defer, new CatalogWriter(newPath));
  const key = createSecretKey(job.key);
  chrootThread(job.root);
  const usage = new UsageCounter();
  if (output !== undefined && base.item === undefined && usage.advance(USAGE_SLICE_MS.first)) {
    output.add({ type: 'progress', totalBytes: usage.bytes });
  }
  const trustsSignatures = base.origin === origin;
  await walk(new TreeDiffer(defined({ key, base, trustsSignatures, catalog, output })), output, usage);
  const digest = catalog.finish(origin);
  worker.leaveRoot();
  await worker.checkAborted();
  // Before `end`, so that a receiver that has seen it finds the new catalog in the next pass.
  renameSync(newPath, job.catalogPath);
  if (output !== undefined) {
    await sendEnd(output, digest);
  }
  return digest;
}

async function capture(job: PassOptions & CloneOptions, defer: Defer): Promise<void> {
  const origin = originOf(job);
  const base = closing(defer, new CatalogReader(job.catalogPath));
  const list = closing(defer, new CatalogWriter(join(job.cloneDir, CLONE_LIST)));
  const directoryFd = openSync(job.cloneDir, 'r');
  defer(() => {
    closeSync(directoryFd);
  });
  const key = createSecretKey(job.key);
  chrootThread(job.root);
  const output = new RecordOutput();
  const trustsSignatures = base.origin === origin;
  await walk(new TreeDiffer({ key, base, trustsSignatures, output, clones: { directoryFd, list } }), output);
  list.finish(origin);
  await sendEnd(output, '');
}

async function readClones(job: CloneOptions, defer: Defer): Promise<void> {
  const key = createSecretKey(job.key);
  chrootThread(job.cloneDir);
  const list = closing(defer, new CatalogReader(CLONE_LIST));
  if (list.origin === '') {
    throw new SwarmError('data_loss', 'the list of reflinked files is missing or corrupt');
  }
  const output = new RecordOutput();
  await drive(diffClones(list, new BlockDiffer(key), output), output);
  await sendEnd(output, '');
}

function* diffClones(list: CatalogReader, blocks: BlockDiffer, output: RecordOutput): Generator<void> {
  const emit = (record: TreeRecord): void => {
    output.add(record);
  };
  while (list.item !== undefined) {
    const { path } = list.item;
    const entry = decodeTreeEntry(list.item.entry);
    const fd = openSync(path, 'r');
    try {
      emit({ type: 'entry', entry, isFresh: false });
      yield* blocks.diff({ fd, entry, isShared: false, base: list, catalog: undefined, emit });
    } finally {
      closeSync(fd);
    }
    // Each write to the original costs disk space for as long as the clone exists.
    rmSync(path);
    list.nextItem();
  }
}

async function listTree(root: string): Promise<void> {
  chrootThread(root);
  const output = new RecordOutput();
  await drive(
    listEntries((entry) => output.add({ type: 'entry', entry, isFresh: false })),
    output,
  );
  await sendEnd(output, '');
}

async function apply(root: string, defer: Defer): Promise<string> {
  chrootThread(root);
  const applier = closing(defer, new TreeApplier());
  const reader = new TreeRecordReader();
  let reportedAt = -Infinity;
  const report = (): void => {
    reportedAt = performance.now();
    worker.reportProgress(
      defined({ bytes: applier.bytes, totalBytes: applier.totalBytes }) satisfies ApplyProgress,
    );
  };
  try {
    for await (const chunk of worker.input as AsyncIterable<Buffer>) {
      for (const record of reader.push(chunk)) {
        applier.apply(record);
        if (record.type === 'end') {
          report();
          return record.digest;
        }
      }
      trackStreamedBytes(chunk.length);
      if (performance.now() - reportedAt > PROGRESS_MS) {
        report();
      }
    }
  } catch (error: unknown) {
    throw describeError(error, 'write', applier.path);
  }
  throw new SwarmError('unavailable', 'the volume data ended before it was complete');
}
