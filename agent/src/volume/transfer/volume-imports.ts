import { mkdir, readFile, rm } from 'node:fs/promises';
import type { Readable } from 'node:stream';

import { readTextIfPresent, writeFileAtomically } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';
import { IMPORT_ID_PREFIX } from '@skep/wire';

import type { LocalVolumes } from '../../engine/volume/local/local-volumes.ts';
import {
  isStaged,
  stagingPaths,
  type StagingPaths,
  type TransferredVolume,
} from '../../engine/volume/local/volume-layout.ts';
import type { TreeSync } from '../sync/tree-sync.ts';
import { markComplete, markIncomplete, type TransferStore } from './transfer-store.ts';

export const isImport = (transferId: string): boolean => transferId.startsWith(IMPORT_ID_PREFIX);

const readBootId = (): Promise<string> => readFile('/proc/sys/kernel/random/boot_id', 'latin1');

/** Builds the staged copy of a volume from outside the cluster. In each pass, the client lists it and sends the changes. */
export class VolumeImports {
  readonly #volumes: Pick<LocalVolumes, 'root' | 'sets'>;
  readonly #store: TransferStore;
  readonly #sync: Pick<TreeSync, 'list' | 'apply'>;

  constructor(
    volumes: Pick<LocalVolumes, 'root' | 'sets'>,
    store: TransferStore,
    sync: Pick<TreeSync, 'list' | 'apply'>,
  ) {
    this.#volumes = volumes;
    this.#store = store;
    this.#sync = sync;
  }

  list(id: TransferredVolume): Promise<Readable> {
    return this.#store.replaceJob(id, async () => {
      await this.#volumes.sets.prepareStaging(id);
      const paths = stagingPaths(this.#volumes.root, id);
      if (!(await isIntact(paths))) {
        await rm(paths.data, { recursive: true, force: true });
        await writeFileAtomically(paths.bootId, await readBootId());
      }
      await mkdir(paths.data, { recursive: true, mode: 0o755 });
      return this.#sync.list(paths.data);
    });
  }

  write(id: TransferredVolume, input: Readable): Promise<void> {
    return this.#store.replaceJob(id, async (paths, signal) => {
      if (!(await isIntact(paths))) {
        throw new SwarmError('failed_precondition', 'the import has no staged copy; list it to start a pass');
      }
      await writeFileAtomically(paths.bootId, await readBootId());
      await markIncomplete(paths);
      signal.addEventListener('abort', () => input.destroy(signal.reason as Error));
      await this.#sync.apply({ root: paths.data, signal }, input);
      await markComplete(paths);
    });
  }
}

/** A power loss during a pass can lose the contents of files and keep their metadata, which is all that a client sees. */
async function isIntact(paths: StagingPaths): Promise<boolean> {
  return isStaged(paths) || readTextIfPresent(paths.bootId) === (await readBootId());
}
