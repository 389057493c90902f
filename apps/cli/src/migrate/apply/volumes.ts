import { createHash } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';

import { LINEARIZABLE } from '@skep/contract';
import { pollUntil } from '@skep/io/timers';
import { SwarmError, errorMessage, formatBytes } from '@skep/kernel';

import { noteWarnings } from '../../terminal/output.ts';
import { containerName, usersOf, type EngineContainer } from '../docker/objects.ts';
import { IMPORT_LABEL, ORIGIN_LABEL } from '../plan/markers.ts';
import type { VolumePlan } from '../plan/plan.ts';
import { VolumeCopy } from '../volumes/volume-copy.ts';
import type { Migration } from './migration.ts';

/** Live passes repeat while they send this much, because the final pass would too. */
const SMALL_PASS_BYTES = 64 * 1024 * 1024;
const LIVE_PASSES_MAX = 3;
const RELEASE = { timeoutMs: 30_000, intervalMs: 200 };
const REPORT = { timeoutMs: 60_000, intervalMs: 100 };

/** Moves the data of one volume from a Docker node to a Skep node. */
export class VolumeMove {
  readonly #migration: Migration;
  readonly #volume: VolumePlan;
  readonly #request: {
    readonly params: { readonly volume: string; readonly import: string };
    readonly query: { readonly node: string };
  };
  readonly #catalogPath: string;
  readonly #title: string;
  #copy: Promise<VolumeCopy> | undefined;
  /** Set by a final pass. */
  #digest: string | undefined;

  constructor(migration: Migration, volume: VolumePlan) {
    const { name, move, previous } = volume;
    // A node lets an import replace its own data, so the ID changes with each commit.
    const id = createHash('sha256')
      .update(JSON.stringify([move.from.id, move.to.id, name, previous]))
      .digest('hex')
      .slice(0, 32);
    this.#migration = migration;
    this.#volume = volume;
    this.#title = `volume ${name} of ${move.from.hostname}`;
    this.#request = { params: { volume: name, import: id }, query: { node: move.to.id } };
    this.#catalogPath = join(migration.options.outputDir, '.catalogs', id);
  }

  /** Copies the data while the services run. */
  async copyAhead(): Promise<void> {
    const copy = await this.#open();
    let total = 0;
    for (let pass = 1; pass <= LIVE_PASSES_MAX; pass += 1) {
      // A pass fails if the application replaces a directory at the wrong moment.
      const bytes = await copy.livePass().catch((error: unknown) => {
        if (pass === LIVE_PASSES_MAX) {
          throw this.#describe(error);
        }
        return undefined;
      });
      total += bytes ?? 0;
      if (bytes !== undefined && bytes < SMALL_PASS_BYTES) {
        break;
      }
    }
    this.#migration.line.end(`${this.#title}: copied ${formatBytes(total)} ahead`);
  }

  /** Copies and verifies the rest, once the services have stopped. `isCommitted`: an earlier run has done that. */
  async copyRest({ isCommitted }: Pick<VolumePlan, 'isCommitted'>): Promise<void> {
    const { name, move } = this.#volume;
    const engine = this.#migration.docker.engineOf(move.from.id);
    let users: EngineContainer[] = [];
    const isReleased = async (): Promise<boolean> => {
      users = usersOf(await engine.get<EngineContainer[]>('/containers/json'), name);
      return users.length === 0;
    };
    if (!(await pollUntil(isReleased, RELEASE))) {
      throw new SwarmError(
        'failed_precondition',
        `volume ${name} is still in use by ${users.map(containerName).join(', ')} on ${move.from.hostname}`,
      );
    }
    const copy = await this.#open();
    if (isCommitted && (await copy.sourceDigest()) === this.#volume.previous?.digest) {
      return;
    }
    if (isCommitted && !this.#canReplace()) {
      throw new SwarmError(
        'failed_precondition',
        `volume ${name} has changed in Docker since it was copied; to copy it again, pass --allow replace-volumes`,
      );
    }
    const { bytes, digest } = await copy
      .finalPass()
      .catch((error: unknown) => Promise.reject(this.#describe(error)));
    this.#digest = digest;
    this.#migration.line.end(`${this.#title}: copied the last ${formatBytes(bytes)}, and verified the copy`);
  }

  /** Turns the result of {@link copyRest} into the volume. */
  async commit(origin: string): Promise<void> {
    if (this.#digest !== undefined) {
      const labels = {
        ...this.#volume.labels,
        [ORIGIN_LABEL]: origin,
        [IMPORT_LABEL]: `${this.#request.params.import} ${this.#digest}`,
      };
      await this.#migration.connection.client.call('commitVolumeImport', {
        ...this.#request,
        body: { labels, replace: this.#canReplace() },
      });
    }
  }

  /** Waits until the scheduler knows the volume, so that no task starts on an empty one elsewhere. */
  async waitUntilKnown(): Promise<void> {
    const { name, move } = this.#volume;
    const query = { volume: [name], node: [move.to.id] };
    const isKnown = async (): Promise<boolean> =>
      (await this.#migration.connection.client.call('listVolumePlacements', { query, headers: LINEARIZABLE }))
        .items.length > 0;
    if (!(await pollUntil(isKnown, REPORT))) {
      throw new SwarmError(
        'deadline_exceeded',
        `the node has not reported volume ${name} to the managers; see "swarm doctor"`,
      );
    }
  }

  /** Deletes the temporary files on both sides, also those of an earlier run. A failure is only a warning. */
  async discard(): Promise<void> {
    const { params, query } = this.#request;
    for (const id of [params.import, this.#volume.previous?.importId].filter(
      (value) => value !== undefined,
    )) {
      await rm(join(dirname(this.#catalogPath), id), { force: true });
      await this.#migration.connection.client
        .call('discardVolumeImport', { params: { ...params, import: id }, query })
        .catch((error: unknown) =>
          noteWarnings([`cannot delete the staged copy of ${params.volume}: ${errorMessage(error)}`]),
        );
    }
  }

  #canReplace(): boolean {
    return this.#migration.options.allowed.includes('replace-volumes');
  }

  #describe(error: unknown): SwarmError {
    const { name, move } = this.#volume;
    return new SwarmError(
      'failed_precondition',
      `cannot copy volume ${name} from ${move.from.hostname}: ${errorMessage(error)}`,
      { cause: error },
    );
  }

  #open(): Promise<VolumeCopy> {
    return (this.#copy ??= this.#start());
  }

  async #start(): Promise<VolumeCopy> {
    const { connection, docker, helpers, line } = this.#migration;
    const { name, move } = this.#volume;
    await mkdir(dirname(this.#catalogPath), { recursive: true, mode: 0o700 });
    return new VolumeCopy({
      engine: docker.engineOf(move.from.id),
      container: await helpers.mountVolume(move.from.id, name),
      catalogPath: this.#catalogPath,
      staged: {
        list: () => connection.bytes('listVolumeImport', this.#request),
        write: async (body) =>
          void (await buffer(await connection.bytes('writeVolumeImport', { ...this.#request, body }))),
      },
      onProgress: (fraction, bytes) => {
        if (bytes >= SMALL_PASS_BYTES) {
          line.show(
            `${this.#title}: ${String(Math.floor(fraction * 100))}% of ${formatBytes(bytes)}`,
            this.#title,
          );
        }
      },
    });
  }
}
