import {
  createReadStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readSync,
  closeSync,
  statSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Transform, type Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

import { removeTreeSync } from '@skep/io/fs';
import { runChecked } from '@skep/io/process';
import { SwarmError, errorMessage } from '@skep/kernel';

import { VERSION } from '../version.ts';
import { PACK_ARCHIVE, PACK_DEB } from './pack-scripts.ts';
import { describePackage, machineOf, type PackageFile } from './package-file.ts';

const LIBRARY = '/usr/lib/skep';

/** A package that can be sent to hosts. */
export interface PackageSource {
  readonly metadata: PackageFile;
  /** Returns the file, creating it on first use. All hosts share it. */
  readonly file: () => Promise<{ readonly path: string; readonly size: number }>;
  /** Removes temporary files. */
  readonly close: () => void;
}

/** Opens a package file. @throws SwarmError `invalid_argument` if it is not a package. */
export function packageFromFile(path: string): PackageSource {
  const head = Buffer.alloc(8);
  const handle = openSync(path, 'r');
  try {
    readSync(handle, head);
  } finally {
    closeSync(handle);
  }
  const metadata = describePackage(basename(path), head);
  if (metadata === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `--package ${path} is not a Skep .deb or tarball; "npm run package" builds both`,
    );
  }
  const file = { path, size: statSync(path).size };
  return { metadata, file: () => Promise.resolve(file), close: () => undefined };
}

/** Returns the running installation as a package source, or undefined if the CLI is not installed in /usr/lib/skep. */
export function packageFromInstallation(): PackageSource | undefined {
  if (!fileURLToPath(import.meta.url).startsWith(`${LIBRARY}/`)) {
    return undefined;
  }
  const isArchive = existsSync(`${LIBRARY}/install.sh`);
  if (!isArchive && !existsSync('/var/lib/dpkg/info/skep.list')) {
    return undefined;
  }
  const name = isArchive ? 'skep.tar.gz' : 'skep.deb';
  let folder: string | undefined;
  const close = (): void => {
    if (folder !== undefined) {
      removeTreeSync(folder);
    }
  };
  let packed: Promise<{ path: string; size: number }> | undefined;
  return {
    metadata: {
      kind: isArchive ? 'archive' : 'deb',
      name,
      version: VERSION,
      machine: machineOf(process.arch),
    },
    file: () => {
      if (folder === undefined) {
        folder = mkdtempSync(join(tmpdir(), 'skep-package-'));
        process.once('exit', close);
      }
      packed ??= pack(isArchive ? PACK_ARCHIVE : PACK_DEB, folder, name);
      return packed;
    },
    close,
  };
}

/** Runs a pack script on the installation under `root`. */
export async function pack(
  script: string,
  folder: string,
  name: string,
  root = '',
): Promise<{ path: string; size: number }> {
  const path = join(folder, name);
  const work = join(folder, 'work');
  mkdirSync(work);
  try {
    const env = { ...process.env, LC_ALL: 'C', root };
    await runChecked('sh', ['-c', script, 'sh', work, path], { env });
  } catch (error) {
    throw new SwarmError(
      'failed_precondition',
      `cannot package the local installation: ${errorMessage(error)}; specify a package with --package`,
      { cause: error },
    );
  } finally {
    removeTreeSync(work);
  }
  return { path, size: statSync(path).size };
}

/** Streams the file and reports progress at every 25%. */
export function readPackage(
  { path, size }: { readonly path: string; readonly size: number },
  onQuarter: (percent: number) => void,
): Readable {
  let sent = 0;
  let reported = 0;
  const counted = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      sent += chunk.length;
      const percent = Math.floor((4 * sent) / size) * 25;
      if (percent > reported && percent < 100) {
        reported = percent;
        onQuarter(percent);
      }
      done(null, chunk);
    },
  });
  return createReadStream(path)
    .on('error', (error) => counted.destroy(error))
    .pipe(counted);
}
