import { readFile } from 'node:fs/promises';

import { Mutex } from '@skep/io/concurrency';
import { isErrno, writeFileAtomically } from '@skep/io/fs';
import { chainIds, type ImageStore } from '@skep/oci';
import type { Logger } from 'pino';
import { z } from 'zod';

import type { BuildCacheRecord } from '../../api/build-api.ts';
import { stepResultSchema, type StepResult } from './step-result.ts';

const SAVE_DELAY_MS = 1000;
const ALIASES_MAX = 8;
const SETTINGS_MAX = 10_000;

const recordSchema = z.object({
  result: stepResultSchema,
  chainId: z.string(),
  /** The definition keys that led to this content most recently. */
  aliases: z.array(z.string()),
  parent: z.string().optional(),
  description: z.string(),
  lastUsedAtMs: z.number(),
  usageCount: z.number(),
});
const fileSchema = z.object({ version: z.literal(1), records: z.array(recordSchema) });

type StepRecord = z.infer<typeof recordSchema>;

/** Maps cache keys to layers of the image store. Losing this index only costs a rebuild. */
export class StepCache {
  readonly #path: string;
  readonly #images: ImageStore;
  readonly #log: Logger;
  /** By content key. */
  readonly #records = new Map<string, StepRecord>();
  readonly #aliases = new Map<string, string>();
  readonly #settings = new Set<string>();
  #hasGarbage = false;
  #timer: NodeJS.Timeout | undefined;
  readonly #saving = new Mutex();

  constructor(path: string, { images, log }: { readonly images: ImageStore; readonly log: Logger }) {
    this.#path = path;
    this.#images = images;
    this.#log = log;
    images.retainCache(() =>
      [...this.#records.values()].flatMap(({ result, chainId }) => [result.layer.digest, chainId]),
    );
  }

  async load(): Promise<void> {
    try {
      const { records } = fileSchema.parse(JSON.parse(await readFile(this.#path, 'utf8')));
      records.forEach((record) => this.#insert(record));
    } catch (err: unknown) {
      if (!isErrno(err, 'ENOENT')) {
        this.#log.warn({ err }, 'cannot read the build cache index: the next builds run all steps');
      }
    }
  }

  /** Looks up a content key or a definition key. */
  find(key: string): StepResult | undefined {
    return this.#records.get(this.#aliases.get(key) ?? key)?.result;
  }

  /** Adds a result, or records another use of it. */
  use(
    step: Pick<StepRecord, 'result' | 'chainId' | 'parent' | 'description'>,
    alias: string,
    nowMs: number,
  ): void {
    const {
      aliases = [],
      usageCount = 0,
      chainId = step.chainId,
    } = this.#records.get(step.result.contentKey) ?? {};
    this.#hasGarbage ||= chainId !== step.chainId;
    const ownedAliases = aliases.filter(
      (each) => each !== alias && this.#aliases.get(each) === step.result.contentKey,
    );
    this.#delete(step.result.contentKey);
    this.#insert({
      ...step,
      aliases: [...ownedAliases, alias].slice(-ALIASES_MAX),
      lastUsedAtMs: nowMs,
      usageCount: usageCount + 1,
    });
    this.#scheduleSave();
  }

  /** Returns whether an earlier build had this step without a layer. It only affects the classic builder's output. */
  useSetting(key: string): boolean {
    const wasSeen = this.#settings.has(key);
    if (this.#settings.size >= SETTINGS_MAX) {
      this.#settings.clear();
    }
    this.#settings.add(key);
    return wasSeen;
  }

  /** A size includes the archive and the unpacked files. */
  records(isInUse: (id: string) => boolean): readonly BuildCacheRecord[] {
    const shared = new Set(this.#images.list().flatMap(({ config }) => chainIds(config.diffIds)));
    return [...this.#records].map(
      ([id, { result, chainId, parent, description, lastUsedAtMs, usageCount }]) => ({
        id,
        parent,
        description,
        lastUsedAtMs,
        usageCount,
        kind: 'step',
        isInUse: isInUse(id),
        isShared: shared.has(chainId),
        sizeBytes: result.layer.size + (this.#images.layers.get(chainId)?.sizeBytes ?? 0),
        createdAtMs: result.createdAtMs,
      }),
    );
  }

  async remove(ids: readonly string[]): Promise<void> {
    if (ids.length > 0) {
      ids.forEach((id) => this.#delete(id));
      this.#scheduleSave();
    }
    this.#settings.clear();
    await this.#images.collect();
    await this.flush();
  }

  /** Deletes the layers of results that a build without the cache has replaced, unless an image needs them. */
  async collectReplaced(): Promise<void> {
    if (this.#hasGarbage) {
      this.#hasGarbage = false;
      await this.#images.collect();
    }
  }

  /** Writes pending changes. The index never names a layer that is not durable yet. */
  flush(): Promise<void> {
    if (this.#timer !== undefined) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      this.#saving
        .run(async () => {
          const text = JSON.stringify({ version: 1, records: [...this.#records.values()] });
          await this.#images.layers.flush();
          await writeFileAtomically(this.#path, text);
        })
        .catch((err: unknown) => this.#log.warn({ err }, 'cannot save the build cache index'));
    }
    return this.#saving.idle();
  }

  #scheduleSave(): void {
    this.#timer ??= setTimeout(() => void this.flush(), SAVE_DELAY_MS).unref();
  }

  #insert(record: StepRecord): void {
    this.#records.set(record.result.contentKey, record);
    record.aliases.forEach((alias) => this.#aliases.set(alias, record.result.contentKey));
  }

  #delete(id: string): void {
    const ownedAliases = this.#records.get(id)?.aliases.filter((alias) => this.#aliases.get(alias) === id);
    ownedAliases?.forEach((alias) => this.#aliases.delete(alias));
    this.#records.delete(id);
  }
}
