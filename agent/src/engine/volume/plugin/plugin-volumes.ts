import { pollTimers, pollUntil, resolvesWithin } from '@skep/io/timers';
import { errorMessage, every, isSwarmError } from '@skep/kernel';
import type { Logger } from 'pino';

import { hostBindMounts, mountAt, type BindMounts } from './bind-mounts.ts';
import { QUICK_MS, isRejection, pluginError } from './plugin-client.ts';
import { PluginMounts, type PluginMountPorts } from './plugin-mounts.ts';
import { PluginRegistry, type ActivePlugin } from './plugin-registry.ts';
import { undeclaredStorageProblem, type PluginVolume, type VolumePlugin } from './plugin-storage.ts';

const CHECK_MS = 2_000;
const LIST_MS = 60_000;
/** Further volumes of a plugin are found by name only. */
const LISTED_MAX = 1_000;
const FIRST_CHECK_MS = 1_000;
/** After a reboot, a plugin may start later than the containers that need it. */
const STARTUP_MS = 30_000;

export interface PluginOptions {
  readonly directories: readonly string[];
  readonly log: Logger;
  /** Used by tests. */
  readonly binds?: BindMounts;
}

export interface PluginVolumePorts extends PluginOptions, Pick<PluginMountPorts, 'db' | 'mountpoint'> {
  readonly records: () => readonly PluginVolume[];
  /** Adds a record with the result of `find`, unless the name has one or is invalid. */
  readonly add: (name: string, find: () => Promise<VolumePlugin | undefined>) => Promise<unknown>;
  /** Removes the record of a volume that no container uses, if `isGone` confirms it. */
  readonly drop: (name: string, isGone: () => Promise<boolean>) => Promise<void>;
}

/** The volume drivers that are plugins. The caller keeps the records, and locks a volume for each operation on it. */
export class PluginVolumes {
  readonly registry: PluginRegistry;
  readonly mounts: PluginMounts;
  readonly #ports: PluginVolumePorts;
  readonly #listedAtMs = new Map<string, number>();
  readonly #openedAtMs = performance.now();
  #firstCheck: Promise<void> = Promise.resolve();
  #stop: (() => void) | undefined;

  constructor(ports: PluginVolumePorts) {
    this.#ports = ports;
    this.registry = new PluginRegistry(ports.directories, ports.log);
    this.mounts = new PluginMounts({
      ...ports,
      binds: ports.binds ?? hostBindMounts,
      client: async (driver) => (await this.registry.require(driver)).client,
    });
  }

  /** Starts the periodic checks. Call it after the running containers are adopted, because it unmounts other volumes. */
  async start(): Promise<void> {
    this.#firstCheck = this.registry.refresh();
    this.#stop = every(pollTimers, CHECK_MS, () => {
      if (!this.registry.isIdle()) {
        void this.check();
      }
    });
    void this.check();
    await resolvesWithin(this.#firstCheck, FIRST_CHECK_MS);
  }

  close(): void {
    this.#stop?.();
    this.#stop = undefined;
  }

  /** Checks the plugins, repeats failed unmounts, and updates the records from the plugins' lists. Never rejects. */
  async check(): Promise<void> {
    await this.registry.refresh();
    const active = this.registry.active();
    for (const name of this.#listedAtMs.keys()) {
      if (!active.some(({ client }) => client.name === name)) {
        this.#listedAtMs.delete(name);
      }
    }
    const isDue = ({ client }: ActivePlugin): boolean =>
      performance.now() - (this.#listedAtMs.get(client.name) ?? -LIST_MS) >= LIST_MS;
    if (this.#stop !== undefined) {
      await Promise.all([
        this.mounts.retryUnmounts(),
        ...active.filter(isDue).map((each) => this.#list(each)),
      ]);
    }
  }

  /** The names of the plugins that respond. */
  drivers(): string[] {
    return this.registry.active().map(({ client }) => client.name);
  }

  /** Describes each plugin that is installed or has volumes, but does not respond. */
  problems(): string[] {
    const unavailable = this.registry.unavailable();
    const known = new Set([...this.drivers(), ...unavailable.map(({ name }) => name)]);
    const drivers = new Set(this.#ports.records().map(({ plugin }) => plugin.driver));
    return [
      ...unavailable.map(({ problem }) => problem),
      ...[...drivers]
        .filter((name) => !known.has(name))
        .map((name) => `volume plugin ${name} is not running; start it on this host`),
    ];
  }

  /** Creates a volume in a plugin. As in Docker, a volume that the plugin already has is used as it is. */
  async create(driver: string, name: string, options: PluginVolume['options']): Promise<VolumePlugin> {
    const { client, scope } = await this.registry.require(driver);
    if (await client.has(name)) {
      return { driver, scope, isDiscovered: Object.keys(options).length === 0 };
    }
    await client.create(name, options);
    return { driver, scope };
  }

  /**
   * Returns the plugin that has a volume without a record on this node.
   * @throws SwarmError `unavailable` with `isStrict`, if a plugin with cluster-wide volumes cannot be queried.
   */
  async find(name: string, { isStrict }: { readonly isStrict: boolean }): Promise<VolumePlugin | undefined> {
    await this.#firstCheck;
    // A plugin that has stopped or not started yet has no socket, so only its records show its scope.
    const plugins = [
      ...this.#ports.records().map(({ plugin }) => plugin),
      ...this.registry.unavailable().map(({ name: driver, scope }) => ({ driver, scope })),
    ];
    const unknown = new Set(plugins.filter(({ scope }) => scope === 'global').map(({ driver }) => driver));
    this.drivers().forEach((driver) => unknown.delete(driver));
    const results = await Promise.all(
      this.registry.active().map((plugin) =>
        findIn(plugin, name).catch(() => {
          if (plugin.scope === 'global') {
            unknown.add(plugin.client.name);
          }
          return undefined;
        }),
      ),
    );
    const found = results.find((result) => result !== undefined);
    if (found === undefined && isStrict && unknown.size > 0) {
      throw pluginError(
        'unavailable',
        `volume plugin ${[...unknown].join(', ')} is unavailable and may have volume ${name}; ` +
          `start the plugin, or create a local volume with "docker volume create --driver local ${name}"`,
      );
    }
    return found;
  }

  async mount(volume: PluginVolume): Promise<void> {
    const { driver } = volume.plugin;
    const timeoutMs = this.#openedAtMs + STARTUP_MS - performance.now();
    if (!this.registry.wasActive(driver)) {
      await pollUntil(() => this.drivers().includes(driver), { timeoutMs, intervalMs: 200 });
    }
    await this.mounts.mount(volume);
  }

  /** @throws SwarmError `failed_precondition` if a task on a mounted volume could fail over without its data. */
  async checkForTask(name: string): Promise<void> {
    const volume = this.#ports.records().find((record) => record.name === name);
    const mount = await mountAt(this.#ports.mountpoint(name));
    const problem = volume && mount && undeclaredStorageProblem(volume, mount);
    if (problem !== undefined) {
      throw pluginError('failed_precondition', problem);
    }
  }

  /** Removes a volume from its plugin. With `force`, it also succeeds if the plugin is not installed. */
  async remove({ name, plugin }: PluginVolume, { force }: { readonly force: boolean }): Promise<void> {
    const active = await this.registry.require(plugin.driver).catch((error: unknown) => {
      if (!isSwarmError(error, 'not_found')) {
        throw error;
      }
      if (!force) {
        const remedy = 'start it, or remove only the record with "docker volume rm --force" on its host';
        throw pluginError(
          'unavailable',
          `remove ${name}: volume plugin ${plugin.driver} is not running; ${remedy}`,
        );
      }
      return undefined;
    });
    await this.mounts.closeForRemoval(name, active === undefined);
    await active?.client.remove(name).catch(async (error: unknown) => {
      // Another node may have removed it.
      if (!isRejection(error) || (await active.client.list().catch(() => [name])).includes(name)) {
        throw error;
      }
    });
  }

  /** Records the volumes of a plugin, so that their names stay reserved while it is down. */
  async #list(plugin: ActivePlugin): Promise<void> {
    const { client, scope } = plugin;
    const { records, add, drop, log } = this.#ports;
    this.#listedAtMs.set(client.name, performance.now());
    try {
      const names = await client.list();
      for (const name of names.slice(0, LISTED_MAX)) {
        // The list is outdated if the volume was removed meanwhile.
        await add(name, () => findIn(plugin, name));
      }
      const listed = new Set(names);
      for (const { name, plugin: owner } of scope === 'global' ? records() : []) {
        if (owner.driver === client.name && owner.isDiscovered === true && !listed.has(name)) {
          await drop(name, async () => !(await client.has(name)));
        }
      }
    } catch (error) {
      log.warn({ plugin: client.name, err: errorMessage(error) }, 'failed to list the volumes of a plugin');
    }
  }
}

async function findIn({ client, scope }: ActivePlugin, name: string): Promise<VolumePlugin | undefined> {
  return (await client.has(name, QUICK_MS)) ? { driver: client.name, scope, isDiscovered: true } : undefined;
}
