import { mkdir, readdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';

import { chainIds } from '@skep/oci';

import type { ImageFiles } from '../api/build-api.ts';
import { mountReadOnly } from '../container/rootfs/rootfs.ts';
import type { EngineContext } from '../context/engine-context.ts';
import { unmount } from '../runtime/system-calls.ts';

/** Mounts read-only views of images below `paths.views`. */
export class ImageViews {
  readonly #context: Pick<EngineContext, 'images' | 'paths' | 'pool'>;
  readonly #open = new Set<() => Promise<void>>();

  constructor(context: Pick<EngineContext, 'images' | 'paths' | 'pool'>) {
    this.#context = context;
  }

  /** Removes the views that a crash left. */
  async clean(): Promise<void> {
    const { views } = this.#context.paths;
    await mkdir(views, { recursive: true, mode: 0o700 });
    for (const name of await readdir(views)) {
      await removeView(join(views, name));
    }
  }

  async open(imageId: string, viewId: string): Promise<ImageFiles> {
    const { images, paths, pool } = this.#context;
    const image = images.get(imageId);
    const release = images.pin([image.id, ...chainIds(image.config.diffIds)]);
    const root = join(paths.views, viewId);
    const directory = join(root, 'files');
    const close = async (): Promise<void> => {
      if (this.#open.delete(close)) {
        await removeView(root);
        release();
      }
    };
    this.#open.add(close);
    try {
      // Without an upper directory, an overlay needs at least two layers.
      const empty = [join(root, 'empty'), join(root, 'nothing')];
      for (const path of [...empty, directory]) {
        await mkdir(path, { recursive: true, mode: 0o755 });
      }
      const layers = images.layersOf(image).map((layer) => images.layers.directory(layer));
      mountReadOnly([...layers.reverse(), ...empty], directory);
    } catch (error: unknown) {
      await close();
      throw error;
    }
    return {
      directory,
      close,
      pack: (signal, fixedTimeMs) => {
        const tar = pool.pack({
          kind: 'pack',
          root: directory,
          path: '',
          name: '',
          asLayer: false,
          fixedTimeMs,
        });
        const stop = (): void => {
          tar.destroy();
        };
        if (signal?.aborted === true) {
          stop();
        }
        signal?.addEventListener('abort', stop, { once: true });
        tar.once('close', () => signal?.removeEventListener('abort', stop));
        return tar;
      },
    };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open].map((close) => close()));
  }
}

async function removeView(root: string): Promise<void> {
  unmount(join(root, 'files'));
  for (const name of await readdir(root)) {
    await rmdir(join(root, name));
  }
  await rmdir(root);
}
