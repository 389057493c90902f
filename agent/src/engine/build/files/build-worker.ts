// Worker thread for the file operations of builds. Calls are synchronous, because only this thread is confined.
import { closeSync, openSync, rmdirSync, unlinkSync, readFileSync } from 'node:fs';

import { IgnorePatterns } from '@skep/buildkit/patterns';
import { removeTreeSync } from '@skep/io/fs';
import { rawPath, readNames } from '@skep/io/raw-path';
import { chrootThread } from '@skep/io/syscalls';
import {
  SwarmError,
  assert,
  errorMessage,
  isSwarmError,
  LFS_POINTER_BYTES_MAX,
  isLfsPointer,
} from '@skep/kernel';
import { ConfinedWorker, statOf } from '@skep/oci/confined';

import { copyFiles } from './copy-files.ts';
import { digestFiles } from './digest-files.ts';
import type { FileJob, SelectedFiles } from './file-job.ts';
import { packLayer } from './pack-layer.ts';
import { matchPaths, selectFiles } from './select-files.ts';

const STEPS_PER_ABORT_CHECK = 256;

const worker = new ConfinedWorker();
worker.serve((job) =>
  perform(job as FileJob).catch((cause: unknown) => {
    throw isSwarmError(cause) ? cause : new SwarmError('failed_precondition', errorMessage(cause), { cause });
  }),
);

async function perform(job: FileJob): Promise<unknown> {
  if (job.kind === 'copy') {
    const inSandbox = (path: string): string => {
      assert(path.startsWith(`${job.sandbox}/`), 'a copy must stay in the directory of builds');
      return path.slice(job.sandbox.length);
    };
    chrootThread(job.sandbox);
    return finish(
      copyFiles({ ...job, root: inSandbox(job.root) }, { ...job.to, root: inSandbox(job.to.root) }),
    );
  }
  if (job.kind === 'pack') {
    const fd = openSync(job.archive, 'wx', 0o600);
    try {
      chrootThread(job.root);
      return await finish(packLayer(fd, job.latestTimeMs));
    } finally {
      closeSync(fd);
    }
  }
  chrootThread(job.root);
  switch (job.kind) {
    case 'match': {
      const excluded = new IgnorePatterns(job.selection.exclude);
      return matchPaths({ ...job, root: '' }).map((path) => ({
        path,
        isExcluded: excluded.excludes(path.slice(path.lastIndexOf('/') + 1)),
      }));
    }
    case 'digest':
      return finish(digestFiles({ ...job, root: '' }));
    case 'findLfsPointer':
      return finish(findLfsPointer({ ...job, root: '' }));
    case 'remove':
      job.paths.toReversed().forEach((path) => removeTreeSync(rawPath(`/${path}`)));
      return null;
    case 'filter':
      removeExcluded('', new IgnorePatterns(job.patterns));
      return null;
  }
}

async function finish<T>(steps: Generator<undefined, T>): Promise<T> {
  for (let count = 1; ; count += 1) {
    const step = steps.next();
    if (step.done === true) {
      return step.value;
    }
    if (count % STEPS_PER_ABORT_CHECK === 0) {
      // Thrown inside the generator, so that it closes its files.
      await worker.checkAborted().catch((error: unknown) => steps.throw(error));
    }
  }
}

/** Returns whether the directory is empty afterwards. */
function removeExcluded(directory: string, patterns: IgnorePatterns): boolean {
  let isEmpty = true;
  for (const name of readNames(`${directory}/`)) {
    const path = `${directory}/${name}`;
    const isDirectory = statOf(path)?.isDirectory() === true;
    if ((!isDirectory || removeExcluded(path, patterns)) && patterns.excludes(path.slice(1))) {
      (isDirectory ? rmdirSync : unlinkSync)(rawPath(path));
    } else {
      isEmpty = false;
    }
  }
  return isEmpty;
}

/** Returns the path of the first selected file that is a Git LFS pointer. Yields after each file. */
function* findLfsPointer(files: SelectedFiles): Generator<undefined, string | null> {
  for (const match of selectFiles(files)) {
    for (const { path, stats } of match.stats.isDirectory() ? match.children : [match]) {
      if (stats.isFile() && stats.size < LFS_POINTER_BYTES_MAX && isLfsPointer(readFileSync(rawPath(path)))) {
        return path;
      }
      yield;
    }
  }
  return null;
}
