import { randomBytes } from 'node:crypto';

import { KeyedMutex } from '@skep/io/concurrency';
import { resolvesWithin } from '@skep/io/timers';
import { errorMessage, formatDurationMs, newHexId } from '@skep/kernel';
import type { Logger } from 'pino';

import type { StateDb } from '../../state/state-db.ts';
import { ACCESS_MS, type BindMounts } from './bind-mounts.ts';
import { REMEDY, isRejection, pluginError, type PluginClient } from './plugin-client.ts';
import type { PluginVolume } from './plugin-storage.ts';

/** A plugin that has lost its state rejects every Unmount, so the retries must end. */
const REJECTIONS_MAX = 5;

/** A Mount request that may have reached the plugin, and has no matching Unmount yet. */
interface OpenMount {
  readonly driver: string;
  readonly id: string;
}

export interface PluginMountPorts {
  readonly db: Pick<StateDb, 'load' | 'put' | 'remove'>;
  readonly binds: BindMounts;
  readonly log: Logger;
  readonly mountpoint: (name: string) => string;
  /** @throws SwarmError if the plugin is not available. */
  readonly client: (driver: string) => Promise<PluginClient>;
}

/**
 * Keeps Mount and Unmount requests balanced. A volume has at most one open mount, which all its containers share. The
 * mount is on disk before Mount is sent and until Unmount has succeeded, so it is closed after any crash.
 */
export class PluginMounts {
  readonly #ports: PluginMountPorts;
  readonly #mutex = new KeyedMutex();
  readonly #open: Map<string, OpenMount>;
  readonly #inUse = new Set<string>();
  readonly #closing = new Map<string, Promise<void>>();
  /** The result for each volume whose probe has not returned yet. */
  readonly #probes = new Map<string, Promise<boolean>>();
  /** Identifies the current bind mount of each volume that has a {@link guard}. */
  readonly #guarded = new Map<string, object>();
  readonly #rejections = new Map<string, number>();

  constructor(ports: PluginMountPorts) {
    this.#ports = ports;
    this.#open = new Map(ports.db.load('plugin-mount') as ReadonlyMap<string, OpenMount>);
  }

  /** Records that a running container uses a volume. */
  adopt(name: string): void {
    this.#inUse.add(name);
  }

  /** Mounts a volume at its directory. Replaces a mount that broke, for example because the plugin was killed. */
  mount(volume: PluginVolume): Promise<void> {
    const { name } = volume;
    const { binds, mountpoint } = this.#ports;
    return this.#mutex.run(name, async () => {
      if (this.#inUse.has(name) && (await this.#isHealthy(volume))) {
        return;
      }
      const client = await this.#ports.client(volume.plugin.driver);
      if (this.#inUse.has(name) && (await this.#rebind(client, volume))) {
        return;
      }
      await this.#close(name, { isFinal: true });
      try {
        await binds.bind(volume, await this.#request(client, volume), mountpoint(name));
        this.#inUse.add(name);
      } catch (error) {
        this.#inUse.delete(name);
        void this.#closeUnused(name);
        throw error;
      }
    });
  }

  /**
   * Returns a function that throws if the volume has been unmounted since. Another start removes a broken mount, and a
   * container that binds the directory at that moment would get the empty directory below it.
   */
  guard(name: string): () => void {
    const mount = this.#guarded.get(name) ?? {};
    this.#guarded.set(name, mount);
    return () => {
      if (this.#guarded.get(name) !== mount) {
        throw pluginError(
          'unavailable',
          `the mount of volume ${name} broke during the start; check its plugin and try again`,
        );
      }
    };
  }

  /** Never rejects. {@link retryUnmounts} repeats an Unmount that fails. */
  unmount(name: string): Promise<void> {
    this.#inUse.delete(name);
    return this.#closeUnused(name);
  }

  /** Closes the open mounts that no container uses. Never rejects. */
  async retryUnmounts(): Promise<void> {
    const unused = [...this.#open.keys()].filter((name) => !this.#inUse.has(name));
    await Promise.all(unused.map((name) => this.#closeUnused(name)));
  }

  /** Closes the mount of a volume that is being removed. With `isAbandoned`, the plugin gets no request. */
  closeForRemoval(name: string, isAbandoned: boolean): Promise<void> {
    return this.#mutex.run(name, async () => {
      if (this.#inUse.has(name)) {
        throw pluginError('failed_precondition', `remove ${name}: volume is in use by a file operation`);
      }
      if (isAbandoned) {
        await this.#forget(name);
      }
      await this.#close(name, { isFinal: true });
    });
  }

  /** @throws SwarmError if the mount does not respond, as it may only be slow. Until it does, later calls throw at once. */
  #isHealthy({ name, plugin }: PluginVolume): Promise<boolean> {
    const check = async (): Promise<boolean> => {
      const { binds, mountpoint } = this.#ports;
      const probe = binds.isHealthy(mountpoint(name)).finally(() => this.#probes.delete(name));
      if (!(await resolvesWithin(probe, ACCESS_MS))) {
        const problem = `did not respond within ${formatDurationMs(ACCESS_MS)}`;
        throw pluginError('unavailable', `volume ${name} of plugin ${plugin.driver} ${problem}; ${REMEDY}`);
      }
      return probe;
    };
    const result = this.#probes.get(name) ?? check();
    this.#probes.set(name, result);
    return result;
  }

  /** A restarted plugin may have restored the open mount. It then needs no Unmount while containers are running. */
  async #rebind(client: PluginClient, volume: PluginVolume): Promise<boolean> {
    const { binds, mountpoint } = this.#ports;
    try {
      await this.#unbind(volume.name);
      const path = await client.path(volume.name);
      if (!path.startsWith('/') || !this.#open.has(volume.name)) {
        return false;
      }
      await binds.bind(volume, path, mountpoint(volume.name));
      return true;
    } catch {
      return false;
    }
  }

  async #request(client: PluginClient, { name, options, plugin }: PluginVolume): Promise<string> {
    if (plugin.isDiscovered !== true && !(await client.has(name))) {
      this.#ports.log.warn(
        { volume: name, plugin: client.name },
        'creating a volume that its plugin has lost',
      );
      await client.create(name, options);
    }
    const open = { driver: plugin.driver, id: newHexId(randomBytes) };
    await this.#ports.db.put('plugin-mount', name, open);
    this.#open.set(name, open);
    const mounted = await client.mount(name, open.id).catch(async (error: unknown) => {
      if (isRejection(error)) {
        await this.#forget(name);
      }
      throw error;
    });
    const path = mounted === '' ? await client.path(name) : mounted;
    if (!path.startsWith('/')) {
      throw pluginError(
        'internal',
        `volume plugin ${client.name} reported no absolute path for volume ${name}`,
      );
    }
    return path;
  }

  #closeUnused(name: string): Promise<void> {
    const closing =
      this.#closing.get(name) ??
      this.#mutex
        .run(name, async () => (this.#inUse.has(name) ? undefined : this.#close(name, { isFinal: false })))
        .catch((error: unknown) => {
          this.#ports.log.debug({ volume: name, err: errorMessage(error) }, 'failed to unmount a volume');
        })
        .finally(() => this.#closing.delete(name));
    this.#closing.set(name, closing);
    return closing;
  }

  /** With `isFinal`, a rejected Unmount is not retried, because it could undo the next Mount. */
  async #close(name: string, { isFinal }: { readonly isFinal: boolean }): Promise<void> {
    await this.#unbind(name);
    const open = this.#open.get(name);
    if (open === undefined) {
      return;
    }
    const client = await this.#ports.client(open.driver);
    try {
      await client.unmount(name, open.id);
    } catch (error) {
      if (!isRejection(error)) {
        throw error;
      }
      const rejections = (this.#rejections.get(name) ?? 0) + 1;
      this.#rejections.set(name, rejections);
      if (!isFinal && rejections < REJECTIONS_MAX) {
        throw error;
      }
      this.#ports.log.warn({ volume: name, err: errorMessage(error) }, 'a plugin rejected an unmount');
    }
    await this.#forget(name);
  }

  #unbind(name: string): Promise<void> {
    this.#probes.delete(name);
    this.#guarded.delete(name);
    return this.#ports.binds.unbind(this.#ports.mountpoint(name));
  }

  async #forget(name: string): Promise<void> {
    this.#open.delete(name);
    this.#rejections.delete(name);
    await this.#ports.db.remove('plugin-mount', name);
  }
}
