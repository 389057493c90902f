import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';

import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';

import { migrateContainerRecords } from './001-container-records.ts';
import { migrateVolumeRecords } from './002-volume-records.ts';
import { migrateImageList } from './003-image-list.ts';
import { migrateBuildCache } from './004-build-cache.ts';
import { migrateDataRoot } from './migrate.ts';

const NOW_MS = 5_000;
const HEALTHCHECK = { test: ['CMD', 'true'], intervalMs: 30_000, retries: 3 };
const BIND = { type: 'none', o: 'bind', device: '/srv' };
const ATTACHMENTS = [
  { network: 'front', aliases: ['a'] },
  { network: 'f00d', aliases: ['b'] },
  { network: 'overlay-id' },
];

/** Records in the form of 0.1.0. The volumes and the images have the same form in 0.2.0. */
const WEB = {
  id: 'web',
  config: {
    image: 'web',
    mounts: [
      { type: 'volume', source: 'host', target: '/host', driverOptions: BIND },
      { type: 'volume', target: '/declared' },
    ],
    network: { attachments: ATTACHMENTS },
  },
  effective: { exposedPorts: ['80/tcp'], stopSignal: 'SIGQUIT', healthcheck: HEALTHCHECK },
  mounts: ['/declared', '/cache'].map((destination) => ({ type: 'volume', destination, isAnonymous: true })),
  state: { status: 'running', pid: 7 },
  network: { request: { containerId: 'web', attachments: ATTACHMENTS }, prepared: { netnsPath: '/ns' } },
};
const PLAIN = {
  id: 'plain',
  config: { image: 'plain' },
  effective: { exposedPorts: [], stopSignal: 'SIGTERM', healthcheck: null },
  mounts: [],
  network: null,
};
const volume = (name: string, options = {}) => ({
  name,
  createdAtMs: 1,
  labels: {},
  options,
  isAnonymous: false,
});
const IMAGE = { manifestDigest: 'sha256:m', taggedAtMs: 1 };
const IMAGES = { version: 1, images: { 'sha256:i': IMAGE }, references: { web: { imageId: 'sha256:i' } } };

let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-migrate-'));
  vi.spyOn(Date, 'now').mockReturnValue(NOW_MS);
});

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(root, { recursive: true });
});

const migrate = (): Promise<void> => migrateDataRoot(root, pino({ level: 'silent' }));
const readJson = (path: string): unknown => JSON.parse(readFileSync(join(root, path), 'utf8'));

function write(path: string, content: object | string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), typeof content === 'string' ? content : JSON.stringify(content));
}

/** Writes rows, keyed by `kind/id`, with the schema of all releases. */
function writeRecords(records: Record<string, unknown>): void {
  mkdirSync(join(root, 'engine'), { recursive: true });
  const db = new DatabaseSync(join(root, 'engine/state.db'));
  db.exec(`PRAGMA journal_mode = WAL; PRAGMA user_version = 1;
    CREATE TABLE IF NOT EXISTS objects (
      kind TEXT NOT NULL, id TEXT NOT NULL, record TEXT NOT NULL, PRIMARY KEY (kind, id)) WITHOUT ROWID`);
  for (const [key, record] of Object.entries(records)) {
    db.prepare('INSERT OR REPLACE INTO objects VALUES (?, ?, ?)').run(
      ...key.split('/'),
      JSON.stringify(record),
    );
  }
  db.close();
}

function readRecords(): Record<string, unknown> {
  const db = new DatabaseSync(join(root, 'engine/state.db'));
  const rows = db.prepare("SELECT kind || '/' || id AS key, record FROM objects").all();
  // The previous release rejects a database with a higher number.
  expect(db.prepare('PRAGMA user_version').get()).toMatchObject({ user_version: 1 });
  db.close();
  return Object.fromEntries(
    rows.map(({ key, record }) => [String(key), JSON.parse(String(record)) as unknown]),
  );
}

function writeFirstRelease(): void {
  writeRecords({
    'meta/engine-id': 'e1',
    'container/web': WEB,
    'container/plain': PLAIN,
    'volume/db': volume('db'),
    'volume/host': volume('host', BIND),
  });
  write('network/networks.json', { v: 1, networks: [{ id: 'f00d1234', name: 'front' }] });
  write('engine/references.json', IMAGES);
  write('engine/builds/storage/overlay-images/images.json', []);
  write('engine/builds/tmp/file', '');
  write('engine/builds/mounts/cache/file', 'downloaded');
}

function expectConverted(): void {
  const attachments = [{ network: 'front', aliases: ['a', 'b'] }, { network: 'overlay-id' }];
  const shown = {
    exposedPorts: ['80/tcp'],
    volumes: ['/cache'],
    stopSignal: 'SIGQUIT',
    healthcheck: HEALTHCHECK,
  };
  expect(readRecords()).toEqual({
    'meta/engine-id': 'e1',
    'container/web': {
      ...WEB,
      config: { ...WEB.config, network: { attachments } },
      effective: { ...WEB.effective, shown },
      network: { ...WEB.network, request: { containerId: 'web', attachments } },
    },
    'container/plain': {
      ...PLAIN,
      effective: { ...PLAIN.effective, shown: { exposedPorts: [], volumes: [] } },
    },
    // The copy IDs are those that 0.4.0 derives for these records.
    'volume/db': { ...volume('db'), copyId: 'cf98c4e27f295ada26004eb653b38899' },
    'volume/host': { ...volume('host', BIND), copyId: '1b6fd122ab67a5b0e34ba8c858052f82', origin: 'mount' },
  });
  expect(readJson('engine/references.json')).toEqual({
    ...IMAGES,
    images: { 'sha256:i': { ...IMAGE, usedAtMs: NOW_MS } },
    convertedLayers: {},
  });
  expect(readdirSync(join(root, 'engine/builds')).sort()).toEqual(['mounts', 'work']);
  expect(readFileSync(join(root, 'engine/builds/mounts/cache/file'), 'utf8')).toBe('downloaded');
  expect(readJson('format.json')).toEqual({ format: 4 });
}

describe('the data of 0.1.0', () => {
  const steps = [migrateContainerRecords, migrateVolumeRecords, migrateImageList, migrateBuildCache];
  beforeEach(writeFirstRelease);

  test.each([0, 1, 2, 3, 4])('is converted after a power loss that follows %i steps', async (count) => {
    for (const step of steps.slice(0, count)) {
      await step(root);
    }
    await migrate();
    expectConverted();
  });

  test('is converted after a power loss within a step', async () => {
    write('engine/references.json.0a1b2c3d.tmp', '{"version":1,"ima');
    write('format.json.0a1b2c3d.tmp', '');
    write('engine/builds/work/discarded-abcdef/storage/file', '');
    await migrate();
    expectConverted();
  });

  test('keeps its format after a failed step, and the next start resumes', async () => {
    write('engine/builds/work', 'not a directory');
    await expect(migrate()).rejects.toThrow(/^cannot migrate .*EEXIST.*start Skep again/);
    expect(existsSync(join(root, 'format.json'))).toBe(false);
    rmSync(join(root, 'engine/builds/work'));
    await migrate();
    expectConverted();
  });

  test('is converted only once', async () => {
    await migrate();
    write('engine/builds/other/file', '');
    await migrate();
    expect(existsSync(join(root, 'engine/builds/other'))).toBe(true);
  });
});

test('the data of 0.4.0 stays unchanged', async () => {
  const records = {
    'container/web': { ...WEB, hasSpool: true, effective: { ...WEB.effective, shown: { volumes: [] } } },
    'volume/host': { ...volume('host', BIND), copyId: 'c1', origin: 'user' },
    'plugin-volume/share': { ...volume('share'), copyId: 'c2', plugin: { driver: 'nfs' } },
  };
  const images = { ...IMAGES, images: { 'sha256:i': { ...IMAGE, usedAtMs: 2 } }, convertedLayers: { a: {} } };
  writeRecords(records);
  write('engine/references.json', images);
  write('engine/builds/steps.json', {});
  await migrate();
  expect(readRecords()).toEqual(records);
  expect(readFileSync(join(root, 'engine/references.json'), 'utf8')).toBe(JSON.stringify(images));
  expect(readdirSync(join(root, 'engine/builds'))).toEqual(['steps.json']);
});

test('a new data directory gets only the format file', async () => {
  await migrate();
  expect(readdirSync(root)).toEqual(['format.json']);
});

test('a corrupt image list is left for the image store to report', async () => {
  write('engine/references.json', '{');
  await migrate();
  expect(readFileSync(join(root, 'engine/references.json'), 'utf8')).toBe('{');
});

test.each([
  ['{"format":99}', /written by a newer version of Skep \(format 99;/],
  ['{"format":', /format\.json is corrupt/],
])('the format file %s stops the start, and nothing changes', async (text, message) => {
  writeFirstRelease();
  write('format.json', text);
  await expect(migrate()).rejects.toThrow(message);
  expect(readRecords()['container/web']).toEqual(WEB);
});
