import { errorMessage, isDeepEqual } from '@skep/kernel';
import type { Logger } from 'pino';

import { PluginClient, pluginError, type PluginScope } from './plugin-client.ts';
import { discoverPlugins, mayHavePlugins, type Discovered } from './plugin-discovery.ts';

/** A volume plugin that responded to its last health check. */
export interface ActivePlugin {
  readonly client: PluginClient;
  readonly scope: PluginScope;
}

interface Entry {
  readonly address: Discovered;
  active?: ActivePlugin | undefined;
  /** Why the last health check failed. */
  problem?: string | undefined;
  /** The scope at the last successful health check. */
  scope?: PluginScope;
  /** The plugin is of another kind, such as a network plugin. */
  isOtherKind?: boolean;
  checking?: Promise<void> | undefined;
}

/** The volume plugins that are installed on this host, and their health. */
export class PluginRegistry {
  readonly #directories: readonly string[];
  readonly #log: Logger;
  readonly #listeners = new Set<() => void>();
  readonly #seen = new Set<string>();
  #entries = new Map<string, Entry>();
  #reported: readonly string[] = [];

  constructor(directories: readonly string[], log: Logger) {
    this.#directories = directories;
    this.#log = log;
  }

  active(): ActivePlugin[] {
    return [...this.#entries.values()].flatMap(({ active }) => active ?? []);
  }

  /** Whether no plugin is known or installed, so that {@link refresh} would change nothing. */
  isIdle(): boolean {
    return this.#entries.size === 0 && !mayHavePlugins(this.#directories);
  }

  /** Whether a plugin has responded since the engine started. */
  wasActive(name: string): boolean {
    return this.#seen.has(name);
  }

  /** The plugins that are installed, but failed their last health check. */
  unavailable(): { name: string; problem: string; scope: PluginScope | undefined }[] {
    return [...this.#entries].flatMap(([name, { problem, scope }]) =>
      problem === undefined ? [] : [{ name, problem, scope }],
    );
  }

  /** Calls `listener` when the set of active plugins changes. Returns the function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Reads the plugin directories and checks each plugin. Never rejects. */
  async refresh(): Promise<void> {
    await this.#scan();
    await Promise.all([...this.#entries].map(([name, entry]) => this.#check(name, entry)));
  }

  /**
   * Checks a plugin now, so that a request with a long timeout is not sent to one that hangs.
   * @throws SwarmError `not_found` if it is not installed, `unavailable` if it does not respond.
   */
  async require(name: string): Promise<ActivePlugin> {
    await this.#scan();
    const entry = this.#entries.get(name);
    if (entry !== undefined) {
      await this.#check(name, entry);
    }
    if (entry?.active !== undefined) {
      return entry.active;
    }
    throw entry?.problem === undefined
      ? pluginError(
          'not_found',
          `error looking up volume plugin ${name}: plugin "${name}" not found; start it on this host`,
        )
      : pluginError('unavailable', entry.problem);
  }

  async #scan(): Promise<void> {
    const found = await discoverPlugins(this.#directories);
    this.#entries = new Map(
      [...found].map(([name, address]) => {
        const known = this.#entries.get(name);
        return [name, known !== undefined && isDeepEqual(known.address, address) ? known : { address }];
      }),
    );
    this.#report();
  }

  #check(name: string, entry: Entry): Promise<void> {
    entry.checking ??= this.#probe(name, entry).finally(() => {
      entry.checking = undefined;
      this.#report();
    });
    return entry.checking;
  }

  async #probe(name: string, entry: Entry): Promise<void> {
    const { address } = entry;
    try {
      if ('problem' in address) {
        throw pluginError('unavailable', `volume plugin ${name} is unavailable: ${address.problem}`);
      }
      const client = new PluginClient(name, address);
      entry.isOtherKind ||= entry.active === undefined && !(await client.activate());
      if (!entry.isOtherKind) {
        entry.scope = await client.scope();
        entry.active = { client, scope: entry.scope };
        this.#seen.add(name);
      }
      entry.problem = undefined;
    } catch (error) {
      if (entry.problem === undefined) {
        this.#log.warn({ plugin: name, err: errorMessage(error) }, 'a plugin is unavailable');
      }
      entry.active = undefined;
      entry.problem = errorMessage(error);
    }
  }

  #report(): void {
    const drivers = this.active().map(({ client }) => client.name);
    if (!isDeepEqual(drivers, this.#reported)) {
      this.#reported = drivers;
      this.#log.info({ drivers }, 'the available volume plugins changed');
      this.#listeners.forEach((listener) => listener());
    }
  }
}
