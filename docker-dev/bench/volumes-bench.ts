import { createCipheriv, randomBytes } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import type { BackupJobView, VolumeTransferView } from '@skep/contract';
import { SwarmError, errorMessage } from '@skep/kernel';
import { benchOptions, figureTable, type BenchFigure } from '@skep/kernel/testing';
import type { SavedVolume } from '@skep/model';

import { must } from '../lab/command.ts';
import type { Host } from '../lab/host.ts';
import type { Lab } from '../lab/lab.ts';
import { callSocket, mustCall } from '../lab/local-api.ts';
import { SAMPLE_IMAGE } from '../lab/paths.ts';
import { waitUntil } from '../lab/processes.ts';
import { withTemporaryLab } from './temporary-lab.ts';

/** Moves and backs up a volume between two hosts of a lab, and copies the same files with tar. */

const flags = benchOptions() as {
  readonly json: boolean;
  readonly only: readonly string[];
  readonly moves: boolean;
  readonly mb: number;
  readonly files: number;
};

const MB = 1_000_000;
const PAGE_BYTES = 8192;
const SMALL_BYTES = 4096;
const LARGE_FILES = 8;
const TAR_PORT = 7999;
const WAIT = { timeoutMs: 1_800_000, everyMs: 20 };

/** Random bytes that do not compress, several times faster than the system's generator. */
const noise = createCipheriv('aes-128-ctr', randomBytes(16), randomBytes(16));
const random = (bytes: number): Buffer => noise.update(Buffer.alloc(bytes));

interface DataSet {
  readonly name: string;
  readonly title: string;
  fill(root: string): void;
  /** Rewrites 1 % of the data, spread over all of it. */
  change(root: string): void;
}

const largeBytes = Math.round((flags.mb * MB) / LARGE_FILES / PAGE_BYTES) * PAGE_BYTES;
const smallPath = (root: string, at: number): string => join(root, String(Math.floor(at / 1000)), String(at));

function eachLargeFile(root: string, mode: string, write: (fd: number) => void): void {
  for (let at = 0; at < LARGE_FILES; at += 1) {
    const fd = openSync(join(root, String(at)), mode);
    write(fd);
    closeSync(fd);
  }
}

const DATA_SETS: readonly DataSet[] = [
  {
    name: 'large',
    title: `${String(flags.mb)} MB in ${String(LARGE_FILES)} files`,
    fill: (root) =>
      eachLargeFile(root, 'w', (fd) => {
        for (let offset = 0; offset < largeBytes; offset += 4 * MB) {
          writeSync(fd, random(Math.min(4 * MB, largeBytes - offset)));
        }
      }),
    change: (root) =>
      eachLargeFile(root, 'r+', (fd) => {
        for (let offset = 0; offset < largeBytes; offset += 100 * PAGE_BYTES) {
          writeSync(fd, random(PAGE_BYTES), 0, PAGE_BYTES, offset);
        }
      }),
  },
  {
    name: 'small',
    title: `${String(flags.files)} files of 4 KiB`,
    fill: (root) => {
      for (let at = 0; at < flags.files; at += 1) {
        if (at % 1000 === 0) {
          mkdirSync(join(smallPath(root, at), '..'));
        }
        writeFileSync(smallPath(root, at), random(SMALL_BYTES));
      }
    },
    change: (root) => {
      for (let at = 0; at < flags.files; at += 100) {
        writeFileSync(smallPath(root, at), random(SMALL_BYTES));
      }
    },
  },
];

/** Returns the peak resident memory of a host's swarmd, in MB. */
function peakMemoryMb({ agent }: Host): number {
  const status = readFileSync(`/proc/${String(agent?.pid)}/status`, 'utf8');
  return (Number(/^VmHWM:\s*(\d+)/m.exec(status)?.[1]) * 1024) / MB;
}

class VolumeBench {
  readonly #source: Host;
  readonly #target: Host;
  readonly #data: DataSet;
  readonly #scratch: string;

  constructor(lab: Lab, data: DataSet) {
    this.#source = lab.host('h1');
    this.#target = lab.host('h2');
    this.#data = data;
    this.#scratch = join(lab.paths.root, `scratch-${data.name}`);
  }

  async run(): Promise<BenchFigure[]> {
    const { name, title } = this.#data;
    mkdirSync(this.#scratch, { mode: 0o777 });
    chmodSync(this.#scratch, 0o777);
    await this.#startService();
    this.#data.fill(this.#rootOn(this.#source));
    const tarSeconds = await this.#tar();
    const { copySeconds, downSeconds } = await this.#move();
    rmSync(join(this.#scratch, 'tar'), { recursive: true });
    const backups = flags.moves ? [] : await this.#backUp();
    await this.#api('DELETE', `/services/${name}`);
    await this.#waitForStep('stopping');
    this.#continue();
    rmSync(join(this.#scratch, 'backups'), { recursive: true, force: true });
    const memory = Math.max(peakMemoryMb(this.#source), peakMemoryMb(this.#target));
    return [
      {
        work: `${title}: copy time of a move`,
        unit: 's',
        value: copySeconds,
        peer: { name: 'tar', value: tarSeconds },
        goal: '0.8x',
      },
      { work: `${title}: downtime of a move, 1% changed`, unit: 's', value: downSeconds, goal: '5' },
      ...backups,
      { work: `${title}: peak memory of swarmd`, unit: 'MB', value: memory },
    ];
  }

  async #api<T>(method: string, path: string, body?: unknown): Promise<T> {
    return (await mustCall(this.#source.paths.apiSocket, { method, path: `/api/v1${path}`, body })) as T;
  }

  #rootOn({ paths }: Host): string {
    return join(paths.dataRoot, 'volumes', this.#data.name, '_data');
  }

  /** The service and its backup hook each wait for a file, so that the data can change at the worst moment. */
  async #startService(): Promise<void> {
    const { name } = this.#data;
    const gate = (step: string): string =>
      `touch /scratch/${step}; until rm /scratch/continue 2>/dev/null; do sleep 0.02; done`;
    await this.#api('POST', '/services', {
      name,
      mode: { type: 'replicated', replicas: 1 },
      labels: { 'skep.backup.before': gate('hook') },
      task: {
        container: {
          image: SAMPLE_IMAGE,
          command: [
            'sh',
            '-c',
            `trap '${gate('stopping')}; exit' TERM; touch /scratch/started; sleep 9999 & wait`,
          ],
          stopGracePeriodNs: 60e9,
          mounts: [
            { type: 'volume', source: name, target: '/data' },
            {
              type: 'volume',
              source: `${name}-scratch`,
              target: '/scratch',
              volume: {
                labels: { 'skep.disposable': 'true' },
                driver: { name: 'local', options: { type: 'none', o: 'bind', device: this.#scratch } },
              },
            },
          ],
        },
        placement: { constraints: ['node.hostname == h1'] },
      },
    });
    await this.#waitForStep('started');
  }

  async #waitForStep(step: string): Promise<void> {
    const marker = join(this.#scratch, step);
    await waitUntil(`the container has reached "${step}"`, () => Promise.resolve(existsSync(marker)), WAIT);
    rmSync(marker);
  }

  #continue(): void {
    writeFileSync(join(this.#scratch, 'continue'), '');
  }

  /** Baseline: copies with tar over plain TCP, and flushes to disk as a move does. */
  async #tar(): Promise<number> {
    const copy = join(this.#scratch, 'tar');
    mkdirSync(copy);
    await settle(this.#rootOn(this.#source));
    const socat = `socat -b ${String(MB)} -u`;
    const receive = `${socat} TCP-LISTEN:${String(TAR_PORT)},reuseaddr - | tar -C ${copy} -xp && sync -f ${copy}`;
    const to = `TCP:${this.#target.paths.address}:${String(TAR_PORT)},retry=100,interval=0.02`;
    const send = `tar -C ${this.#rootOn(this.#source)} -c . | ${socat} - ${to}`;
    const startMs = performance.now();
    await Promise.all([
      must(this.#target.enter(['sh', '-c', receive]), WAIT),
      must(this.#source.enter(['sh', '-c', send]), WAIT),
    ]);
    return (performance.now() - startMs) / 1000;
  }

  async #move(): Promise<{ readonly copySeconds: number; readonly downSeconds: number }> {
    await settle(this.#rootOn(this.#source));
    const startMs = performance.now();
    const { item } = await this.#api<{ item: VolumeTransferView }>('POST', '/volume-transfers', {
      volume: this.#data.name,
      to: 'h2',
    });
    const failure = this.#waitForTransfer(item.id);
    await Promise.race([this.#waitForStep('stopping'), failure]);
    const copySeconds = (performance.now() - startMs) / 1000;
    this.#data.change(this.#rootOn(this.#source));
    const stopMs = performance.now();
    this.#continue();
    await Promise.all([this.#waitForStep('started'), failure]);
    return { copySeconds, downSeconds: (performance.now() - stopMs) / 1000 };
  }

  async #waitForTransfer(id: string): Promise<void> {
    for (;;) {
      const { item } = await this.#api<{ item: VolumeTransferView }>('GET', `/volume-transfers/${id}`);
      if (item.phase === 'completed') {
        return;
      }
      if (item.endedAtMs !== undefined) {
        throw new SwarmError('internal', `the move failed: ${item.error ?? ''}`);
      }
      await delay(item.phase === 'copying' ? 500 : 100);
    }
  }

  async #backUp(): Promise<BenchFigure[]> {
    const path = join(this.#scratch, 'backups');
    const root = this.#rootOn(this.#target);
    mkdirSync(path);
    chmodSync(path, 0o777);
    await this.#api('PUT', '/cluster/backup-schedule', {
      destination: { type: 'folder', path },
      frequency: { type: 'interval', intervalMs: 86_400_000 },
      retention: { last: 5 },
      passphrase: 'only for this benchmark',
      volumes: [this.#data.name],
    });
    await this.#waitForStep('hook');
    this.#continue();
    const { uploadedBytes = 0, sizeBytes = 0 } = await this.#backUpOnce(() => {
      this.#data.change(root);
      this.#continue();
      return Promise.resolve();
    });
    // Live passes would catch up with a single change. This one is repeated until the container is frozen.
    const { frozenMs = 0 } = await this.#backUpOnce(async () => {
      const sinceSeconds = Date.now() / 1000;
      this.#continue();
      do {
        this.#data.change(root);
        await delay(200);
      } while (!(await this.#wasFrozenSince(sinceSeconds)));
    });
    await this.#api('DELETE', '/cluster/backup-schedule');
    const { title } = this.#data;
    return [
      { work: `${title}: freeze time of a backup, 1% changed`, unit: 's', value: frozenMs / 1000, goal: '2' },
      {
        work: `${title}: upload of a second backup`,
        unit: '%',
        value: (100 * uploadedBytes) / sizeBytes,
        goal: '5',
      },
    ];
  }

  /** Runs a backup, and calls `inHook` while it waits in its hook. */
  async #backUpOnce(inHook: () => Promise<void>): Promise<SavedVolume> {
    let { item: job } = await this.#api<{ item: BackupJobView }>('POST', '/cluster/backup-jobs', {
      type: 'backup',
    });
    await this.#waitForStep('hook');
    await inHook();
    while (job.state === 'queued' || job.state === 'running') {
      await delay(500);
      job = (await this.#api<{ item: BackupJobView }>('GET', `/cluster/backup-jobs/${job.id}`)).item;
    }
    const [saved] = job.backup?.volumes ?? [];
    if (saved?.frozenMs === undefined) {
      throw new SwarmError('internal', `the backup failed: ${job.error?.message ?? saved?.error ?? ''}`);
    }
    return saved;
  }

  async #wasFrozenSince(seconds: number): Promise<boolean> {
    const filters = encodeURIComponent(JSON.stringify({ event: ['pause'] }));
    const path = `/events?since=${String(seconds)}&until=${String(Date.now() / 1000)}&filters=${filters}`;
    const { body } = await callSocket(this.#target.paths.dockerSocket, { method: 'GET', path });
    return JSON.stringify(body ?? '').includes('pause');
  }
}

/**
 * Flushes dirty pages, lets the files' timestamps age, and reads the files into the page cache. A host that reclaims idle
 * pages would otherwise give the first measurement a warm cache, and the second a cold one.
 */
async function settle(root: string): Promise<void> {
  await Promise.all([must(['sync'], WAIT), delay(2_500)]);
  await must(['sh', '-c', `tar -C ${root} -c . | cat >/dev/null; sync`], WAIT);
}

try {
  const figures = await withTemporaryLab({ hosts: 2, managers: 1, isBare: false }, 'volumes', async (lab) => {
    const all: BenchFigure[] = [];
    for (const data of DATA_SETS.filter(({ name }) => flags.only.includes(name))) {
      process.stderr.write(`${data.title}\n`);
      all.push(...(await new VolumeBench(lab, data).run()));
    }
    return all;
  });
  console.log(flags.json ? JSON.stringify({ table: figures }) : figureTable(figures));
} catch (error) {
  console.error(`volumes: ${errorMessage(error)}`);
  process.exitCode = 1;
}
