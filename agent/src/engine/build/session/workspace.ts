import { chmodSync, mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';

import { SwarmError } from '@skep/kernel';
import { chainIds, type ImageStore } from '@skep/oci';

import { mountOverlay, mountReadOnly } from '../../container/rootfs/rootfs.ts';
import { unmount } from '../../runtime/system-calls.ts';
import { mountPoints } from '../../volume/local/volume-mount.ts';
import type { Layer } from '../cache/step-result.ts';
import { diffIdsOf } from './snapshot.ts';

/** The temporary files, mounts and pinned layers of one build. */
export class Workspace {
  readonly #root: string;
  readonly #images: ImageStore;
  readonly #cleanups: (() => void | Promise<void>)[] = [];
  readonly #mounts = new Set<string>();
  #count = 0;

  constructor(root: string, images: ImageStore) {
    this.#root = root;
    this.#images = images;
    mkdirSync(root, { recursive: true, mode: 0o700 });
  }

  /** A path that does not exist yet. */
  newPath(): string {
    this.#count += 1;
    return `${this.#root}/${this.#count}`;
  }

  newDirectory(): string {
    const path = this.newPath();
    mkdirSync(path);
    chmodSync(path, 0o755);
    return path;
  }

  /** Runs `cleanup` when the build ends. */
  defer(cleanup: () => void | Promise<void>): void {
    this.#cleanups.push(cleanup);
  }

  /** Protects blobs or layers from garbage collection until the build ends. */
  pin(...digests: readonly string[]): void {
    this.defer(this.#images.pin(digests));
  }

  pinLayers(layers: readonly Layer[]): void {
    this.pin(...layers.map(({ digest }) => digest), ...chainIds(diffIdsOf(layers)));
  }

  /** The directories of layers, the uppermost first. */
  directoriesOf(layers: readonly Layer[]): readonly string[] {
    const unpacked = this.#images.layers.chain(diffIdsOf(layers));
    if (unpacked === undefined) {
      throw new SwarmError('data_loss', 'a layer of the base image is missing: build with --pull');
    }
    return unpacked.map((layer) => this.#images.layers.directory(layer)).reverse();
  }

  mountReadOnly(lower: readonly string[]): string {
    const target = this.newDirectory();
    if (lower.length > 0) {
      // Without an upper directory, an overlay needs at least two layers.
      mountReadOnly([...lower, this.newDirectory()], target);
      this.#mounts.add(target);
    }
    return target;
  }

  /** Mounts directories so that all changes go to `upper`. */
  mountWritable(lower: readonly string[]): { readonly merged: string; readonly upper: string } {
    const [merged, upper, work] = [this.newDirectory(), this.newDirectory(), this.newDirectory()];
    const [top = this.newDirectory(), ...below] = lower;
    mountOverlay({ lower: [top, ...below], upper, work, merged, isVolatile: true });
    this.#mounts.add(merged);
    return { merged, upper };
  }

  unmount(target: string): void {
    unmount(target);
    this.#mounts.delete(target);
  }

  /** Releases everything but the files. All cleanups run, even if one fails. */
  async release(): Promise<void> {
    const unmounts = [...this.#mounts].reverse().map((target) => () => this.unmount(target));
    await Promise.all([...unmounts, ...this.#cleanups.splice(0)].map(async (cleanup) => cleanup()));
  }

  /** Call after {@link release} has succeeded. */
  removeFiles(): Promise<void> {
    return rm(this.#root, { recursive: true, force: true });
  }
}

/** Removes the workspaces that a crash left below `directory`. */
export async function removeWorkspaces(directory: string): Promise<void> {
  const prefix = `${realpathSync(directory)}/`;
  const mounts = [...mountPoints(readFileSync('/proc/self/mountinfo', 'utf8'))];
  mounts
    .filter((path) => path.startsWith(prefix))
    .reverse()
    .forEach(unmount);
  for (const name of await readdir(directory)) {
    await rm(`${prefix}${name}`, { recursive: true, force: true });
  }
}
