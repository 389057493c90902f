import { HISTORY_EVENT, toTime, type HistoryEvent, type HistoryRecord } from '@skep/buildkit';
import { Mutex } from '@skep/io/concurrency';
import { SwarmError } from '@skep/kernel';
import type { Logger } from 'pino';

import type { BuildLog } from './build-log.ts';
import { HistoryFiles } from './history-files.ts';

/** Retention of completed builds. `docker buildx history ls` requests the same number. */
const RECORDS_MAX = 50;
const OPTIONS_MAX = 256;
const OPTION_LENGTH_MAX = 1024;

type BuildStart = Pick<HistoryRecord, 'ref' | 'frontend' | 'frontendAttrs' | 'exporters'>;
export type BuildOutcome = Partial<Pick<HistoryRecord, 'error' | 'exporterResponse'>>;

interface Entry {
  record: HistoryRecord;
  /** Set until the log is on disk. */
  log?: BuildLog | undefined;
}

/** Running builds and the latest completed ones. A build never waits for a write here, and never fails because of one. */
export class BuildHistory {
  readonly #files: HistoryFiles;
  readonly #logger: Logger;
  /** Oldest first. */
  readonly #entries = new Map<string, Entry>();
  readonly #watchers = new Set<(event: HistoryEvent) => void>();
  #loading: Promise<void> | undefined;
  readonly #writes = new Mutex();

  constructor(directory: string, logger: Logger) {
    this.#files = new HistoryFiles(directory);
    this.#logger = logger;
  }

  /** Records a running build. Returns the function that records its outcome. */
  async begin(build: BuildStart, log: BuildLog): Promise<(outcome: BuildOutcome) => void> {
    await this.#load();
    const record: HistoryRecord = {
      ...build,
      ...log.counts,
      frontendAttrs: storedOptions(build.frontendAttrs),
      createdAt: toTime(Date.now()),
      completedAt: null,
      error: null,
      exporterResponse: {},
    };
    const entry: Entry = { record, log };
    this.#entries.set(build.ref, entry);
    this.#notify(HISTORY_EVENT.started, record);
    return (outcome) => {
      log.close();
      entry.record = { ...record, ...log.counts, ...outcome, completedAt: toTime(Date.now()) };
      // A long build must not be the first to expire when it completes.
      this.#entries.delete(build.ref);
      this.#entries.set(build.ref, entry);
      this.#notify(HISTORY_EVENT.completed, entry.record);
      void this.#write(async () => {
        await this.#files.save(entry.record, log.read());
        entry.log = undefined;
      });
      const completed = [...this.#entries.values()].filter((each) => each.record.completedAt !== null);
      completed.slice(0, -RECORDS_MAX).forEach((expired) => void this.#delete(expired.record));
    };
  }

  /** Returns all records, newest first. */
  async list(): Promise<HistoryRecord[]> {
    await this.#load();
    return [...this.#entries.values()].map(({ record, log }) => ({ ...record, ...log?.counts })).reverse();
  }

  async has(ref: string): Promise<boolean> {
    await this.#load();
    return this.#entries.has(ref);
  }

  /** Reports every change until `signal` fires. */
  watch(watcher: (event: HistoryEvent) => void, signal: AbortSignal): void {
    signal.throwIfAborted();
    this.#watchers.add(watcher);
    signal.addEventListener('abort', () => this.#watchers.delete(watcher), { once: true });
  }

  /** Yields the encoded progress of a build, and follows it while it runs. */
  async *logs(ref: string, signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
    const { log } = await this.#find(ref);
    yield* log?.read(signal) ?? (await this.#files.readLog(ref));
  }

  async remove(ref: string): Promise<void> {
    const { record } = await this.#find(ref);
    if (record.completedAt === null) {
      throw new SwarmError('failed_precondition', `build ${ref} is running: wait for it or cancel it first`);
    }
    await this.#delete(record);
  }

  /** Waits for pending writes. */
  flush(): Promise<void> {
    return this.#writes.idle();
  }

  async #find(ref: string): Promise<Entry> {
    await this.#load();
    const entry = this.#entries.get(ref);
    if (entry === undefined) {
      throw new SwarmError(
        'not_found',
        `build ${ref.slice(0, 100)} not found: see "docker buildx history ls"`,
      );
    }
    return entry;
  }

  #delete(record: HistoryRecord): Promise<void> {
    this.#entries.delete(record.ref);
    this.#notify(HISTORY_EVENT.deleted, record);
    return this.#write(() => this.#files.remove(record.ref));
  }

  #notify(type: number, record: HistoryRecord): void {
    this.#watchers.forEach((watcher) => watcher({ type, record }));
  }

  /** Runs writes in order and logs their failures. */
  #write(work: () => Promise<void>): Promise<void> {
    const written = this.#writes.run(work);
    written.catch((err: unknown) => this.#logger.warn({ err }, 'cannot write the build history'));
    return written;
  }

  #load(): Promise<void> {
    this.#loading ??= this.#files.load().then(
      (records) => records.forEach((record) => this.#entries.set(record.ref, { record })),
      (err: unknown) => this.#logger.warn({ err }, 'cannot read the build history'),
    );
    return this.#loading;
  }
}

/** Limits the size of the options, and masks credentials in URLs such as a Git context or a proxy. */
function storedOptions(options: Readonly<Record<string, string>>): Record<string, string> {
  const shorten = (text: string): string =>
    text.length > OPTION_LENGTH_MAX ? `${text.slice(0, OPTION_LENGTH_MAX)}...` : text;
  return Object.fromEntries(
    Object.entries(options)
      .slice(0, OPTIONS_MAX)
      .map(([name, value]) => [shorten(name), shorten(value.replace(/^(https?:\/\/)[^/]*@/, '$1xxxxx@'))]),
  );
}
