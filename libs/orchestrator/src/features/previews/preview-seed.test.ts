import { PREVIEW_DEFAULTS, type Mount, type Preview, type ServiceSpec } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { createProject } from '../../admin/projects/projects.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { assertSeed, isSeedOutdated, startSeed, type SeedOptions } from './preview-seed.ts';
import { exportersOf, withScrubMounts } from './scrub-volumes.ts';

const ID = 'previews--shop-pr-1';
const scrub = { service: 'db', command: 'scrub' };
let db: TestStore;

beforeEach(() => {
  db = new TestStore();
  db.run((tx) => {
    createProject(tx, { name: 'team' });
    for (const name of ['shop', 'blog', 'team--shop']) {
      tx.create('stack', {
        id: name,
        name,
        revision: 1,
        deployedBy: 'ann',
        releases: { history: [], good: [] },
      });
    }
  });
});

test.each<[string, SeedOptions, RegExp]>([
  ['team--shop', { stack: 'blog', scrub }, /project team has no stack blog/],
  ['shop', { stack: 'team--shop', scrub }, /project default has no stack team--shop/],
  ['shop', { stack: 'shop' }, /--scrub, or accept that with --no-scrub/],
  ['shop', { stack: 'shop', isUnscrubbed: true }, /add --seed-volume/],
  ['shop', { stack: 'shop', scrub: { ...scrub, dump: 'x' } }, /require each other/],
])('%s cannot be seeded with %j', (source, seed, message) => {
  expect(() => assertSeed(db.view, source, seed)).toThrow(message);
});

test('data is outdated if other settings, or unknown ones, have selected it', () => {
  const seed = { stack: 'shop', scrub };
  const head = { branch: 'a', commit: 'a' };
  const created = db.run((tx) => tx.create('preview', { id: ID, source: 'team--shop', head, activeAtMs: 0 }));
  db.run((tx) => startSeed(tx, created, seed, { newId: () => 'group' }));
  const preview = db.view.get('preview', ID)!;
  const isOutdated = (each: Preview, options?: SeedOptions): boolean =>
    isSeedOutdated(each, { ...PREVIEW_DEFAULTS, seed: options } as never);
  expect([isOutdated(preview, seed), isOutdated(preview), isOutdated(created, seed)]).not.toContain(true);
  expect(isOutdated(preview, { ...seed, scrub: { ...scrub, command: 'more' } })).toBe(true);
  expect(isOutdated({ ...preview, seed: { phase: 'ready', groupId: 'group' } })).toBe(true);
});

function service(key: string, volumes: readonly string[], after = ''): ServiceSpec {
  const mounts = volumes.map((text): Mount => {
    const [name = '', mode] = text.split(':');
    return { type: 'volume', source: name, target: `/${name}`, readOnly: mode === 'ro' };
  });
  return { ...aSpec(key), labels: { 'skep.after': after }, task: { container: { image: 'a', mounts } } };
}

const SERVICES = [
  service('web', ['uploads', 'fonts:ro'], 'setup:completed,db:healthy'),
  service('setup', ['data']),
  service('db', ['data']),
];

function sourcesIn(seed: Partial<NonNullable<Preview['seed']>>, services = SERVICES): string[][] {
  const preview = { id: ID, seed: { copied: ['fonts'], ...seed } } as Preview;
  const converted = withScrubMounts(services, preview, 'web');
  expect(withScrubMounts(converted, preview, 'web')).toEqual(converted);
  return converted.map(({ task }) => [...new Set(task.container.mounts?.map(({ source = '' }) => source))]);
}

test('a scrub writes only to originals and its result, and a load mounts no original', () => {
  expect([...exportersOf(SERVICES, 'web')]).toEqual([
    ['web', ['uploads']],
    ['db', ['data']],
  ]);
  expect(sourcesIn({ phase: 'scrubbing' })).toEqual([
    ['uploads.skep-original', 'fonts', 'web.skep-result', 'web.notes.skep-original'],
    ['data.skep-original'],
    ['data.skep-original', 'db.skep-result', 'db.notes.skep-original'],
  ]);
  expect(sourcesIn({ phase: 'loading', loader: 'db' }).at(-1)).toEqual(['data', 'db.skep-result']);
});

test('rejects the mount of an original, and a scrub of a volume that was restored unchanged', () => {
  expect(() => sourcesIn({ phase: 'ready' }, [service('web', ['data.skep-original'])])).toThrow('reserved');
  expect(() => sourcesIn({ phase: 'scrubbing' }, [service('web', ['fonts'])])).toThrow('changed during');
});

test('the services keep no logs while they have the original data', () => {
  const driversIn = (phase: string): unknown[] =>
    withScrubMounts(SERVICES, { id: ID, seed: { phase } } as Preview, 'web').map(
      ({ task }) => task.logDriver?.name,
    );
  expect(driversIn('scrubbing')).toEqual(['none', 'none', 'none']);
  expect(driversIn('loading')).toEqual([undefined, undefined, undefined]);
});
