import { PREVIEW_DEFAULTS, type PreviewHead, type PreviewSettings } from '@skep/model';
import { beforeEach, expect, test } from 'vitest';

import { createProject } from '../../admin/projects/projects.ts';
import { TestStore } from '../../testing/test-store.ts';
import { applyPreviewChanges, planPreviews } from './plan-previews.ts';
import {
  approvePreview,
  completeRemoval,
  redeployPreview,
  removePreview,
  setPreviewSettings,
} from './preview-commands.ts';
import { needsSeed, startSeed } from './preview-seed.ts';
import { permittedCommitOf, previewStatusOf, previewsOf, resolvePreview } from './preview-state.ts';

const owner = { actor: 'local:root', principal: { kind: 'local', name: 'root' } } as never;
const SETTINGS: PreviewSettings = {
  ...PREVIEW_DEFAULTS,
  domain: 'p.test',
  pullRequests: true,
  branches: [],
  variables: {},
  owner,
  setAtMs: 1,
};
const ONE = 'previews--shop-pr-1';
const target = { source: 'shop', preview: '1' };
let db: TestStore;

const request = (number: number, commit = 'aaaaaaa', isFork = false): PreviewHead => ({
  branch: 'fix',
  commit,
  pullRequest: { number, title: 'Fix', author: 'ann', url: '', isFork },
});
const addStack = (name: string, fields: object = {}): unknown =>
  db.run((tx) =>
    tx.create('stack', {
      id: name,
      name,
      revision: 1,
      deployedBy: 'ann',
      releases: { history: [], good: [] },
      ...fields,
    }),
  );
const configure = (changes: Partial<PreviewSettings>): void =>
  db.run((tx) => setPreviewSettings(tx, 'shop', { ...SETTINGS, ...changes }));

/** Applies the plans for a list of the Git server, and returns the state of each preview. */
function settle(
  heads: readonly PreviewHead[] | undefined,
  ended: readonly string[] = [],
): Record<string, string> {
  const plan = () =>
    planPreviews(db.view, new Map([['shop', heads && { heads, ended: new Set(ended) }]]), db.nowMs);
  for (let [passes, changes] = [0, plan()]; changes.length > 0; [passes, changes] = [passes + 1, plan()]) {
    expect(passes).toBeLessThan(20);
    db.run((tx) => applyPreviewChanges(tx, changes));
  }
  return Object.fromEntries(
    previewsOf(db.view, 'shop').map((each) => [each.id, previewStatusOf(db.view, each).state]),
  );
}

beforeEach(() => {
  db = new TestStore();
  db.run((tx) => createProject(tx, { name: 'previews' }));
  const commit = { id: 'c', subject: '' };
  addStack('shop', {
    git: {
      address: '',
      paths: ['.'],
      owner,
      setAtMs: 1,
      commit,
      deployedAtMs: 1,
      revision: 1,
      previews: SETTINGS,
    },
  });
});

test('only a request that was seen closed loses its preview', () => {
  expect(settle([request(1)])).toEqual({ [ONE]: 'deploying' });
  expect(settle(undefined)).toEqual({ [ONE]: 'deploying' });
  expect(settle([request(1, ''), request(2, '')])).toEqual({ [ONE]: 'deploying' });
  expect(db.view.get('preview', ONE)?.head.commit).toBe('aaaaaaa');
  expect(settle([])).toEqual({ [ONE]: 'deploying' });
  expect(settle([], ['1'])).toEqual({ [ONE]: 'removing' });
});

test('a preview counts toward the maximum until its data is deleted', () => {
  configure({ maxCount: 1 });
  settle([request(1)]);
  expect(settle([request(2)], ['1'])).toEqual({ [ONE]: 'removing', 'previews--shop-pr-2': 'queued' });
  db.run((tx) => completeRemoval(tx, ONE));
  expect(settle([request(2)])).toMatchObject({ 'previews--shop-pr-2': 'deploying' });
});

test('a preview expires during an outage too, and returns with a push or a redeploy', () => {
  const expire = (): void => {
    db.nowMs += SETTINGS.expireAfterMs;
    expect(settle(undefined)).toEqual({ [ONE]: 'removing' });
    db.run((tx) => completeRemoval(tx, ONE));
  };
  settle([request(1)]);
  expire();
  expect(settle([request(1)])).toEqual({ [ONE]: 'removed' });
  expect(settle([request(1, 'bbbbbbb')])).toEqual({ [ONE]: 'deploying' });
  expire();
  db.run((tx) => redeployPreview(tx, target));
  expect(settle([request(1, 'bbbbbbb')])).toEqual({ [ONE]: 'deploying' });
});

test('a push during a removal takes effect after it', () => {
  settle([request(1)]);
  db.run((tx) => removePreview(tx, target));
  expect(settle([request(1, 'bbbbbbb')])).toEqual({ [ONE]: 'removing' });
  expect(db.errorOf((tx) => redeployPreview(tx, target))).toContain('is being removed');
  db.run((tx) => completeRemoval(tx, ONE));
  expect(settle([request(1, 'bbbbbbb')])).toEqual({ [ONE]: 'deploying' });
});

test('an approval covers one commit of a fork, and later pushes do not prolong its preview', () => {
  const approve = (commit: string): string =>
    db.errorOf((tx) => approvePreview(tx, { ...target, commit, by: 'ann' }));
  expect(settle([request(1, 'aaaaaaa', true)])).toEqual({ [ONE]: 'awaitingApproval' });
  expect(db.view.get('preview', ONE)?.isAdmitted).toBeUndefined();
  expect(approve('bbbbbbb')).toMatch(/^version_conflict/);
  approve('aaaaaaa');
  expect(settle([request(1, 'aaaaaaa', true)])).toEqual({ [ONE]: 'deploying' });
  db.nowMs += SETTINGS.expireAfterMs - 1000;
  expect(settle([request(1, 'bbbbbbb', true)])).toEqual({ [ONE]: 'awaitingApproval' });
  expect(permittedCommitOf(db.view.get('preview', ONE)!)).toBe('aaaaaaa');
  db.nowMs += 1000;
  expect(settle([request(1, 'bbbbbbb', true)])).toEqual({ [ONE]: 'removing' });
});

test('a preview never takes the name of a stack, or of another preview', () => {
  addStack(ONE);
  const branch = (name: string): PreviewHead => ({ branch: name, commit: 'a' });
  expect(Object.keys(settle([request(1), branch('a/B'), branch('a_b'), branch('日本')])).sort()).toEqual(
    ['a-b', 'a-b-2', 'pr-1-2', 'x'].map((suffix) => `previews--shop-${suffix}`),
  );
});

test('a flood of pull requests leaves a limited number of records', () => {
  const states = Object.values(settle(Array.from({ length: 500 }, (_, index) => request(index + 1))));
  expect([states.length, states.filter((state) => state === 'deploying').length]).toEqual([
    200,
    SETTINGS.maxCount,
  ]);
});

test('a move to another project, and turning previews off, remove them without a list', () => {
  settle([request(1)]);
  db.run((tx) => createProject(tx, { name: 'qa' }));
  configure({ project: 'qa' });
  expect(settle(undefined)).toEqual({ [ONE]: 'removing' });
  db.run((tx) => tx.remove('preview', ONE));
  expect(settle([request(1)])).toEqual({ 'qa--shop-pr-1': 'deploying' });
  db.run((tx) => setPreviewSettings(tx, 'shop', undefined));
  settle(undefined);
  expect(db.view.list('preview')).toMatchObject([{ removal: { cause: 'closed' } }]);
});

test('does not seed a preview whose stack was deployed just before a failover', () => {
  const settings = { ...SETTINGS, seed: { stack: 'shop' } };
  settle([request(1)]);
  const preview = resolvePreview(db.view, 'shop', '1');
  expect(needsSeed(db.view, preview, settings)).toBe(true);
  addStack(ONE);
  expect(needsSeed(db.view, preview, settings)).toBe(false);
  expect(() => db.run((tx) => startSeed(tx, preview, settings.seed, { newId: () => 'group' }))).toThrow(
    'has already started',
  );
});

test('each commit of a bot needs an approval', () => {
  const head = (commit: string): PreviewHead => ({ ...request(1, commit), isBot: true });
  expect(settle([head('aaaaaaa')])).toEqual({ [ONE]: 'awaitingApproval' });
  db.run((tx) => approvePreview(tx, { ...target, commit: 'aaaaaaa', by: 'ann' }));
  expect(settle([head('aaaaaaa')])).toEqual({ [ONE]: 'deploying' });
  expect(settle([head('bbbbbbb')])).toEqual({ [ONE]: 'awaitingApproval' });
});

test('a preview that was seeded with the original files loses its volumes, and starts again', () => {
  settle([request(1)]);
  db.run((tx) => tx.patch('preview', ONE, { seed: { phase: 'ready', groupId: 'group' } }));
  expect(settle(undefined)).toEqual({ [ONE]: 'removing' });
  db.run((tx) => completeRemoval(tx, ONE));
  expect(settle(undefined)).toEqual({ [ONE]: 'deploying' });
  expect(db.view.get('preview', ONE)?.seed).toBeUndefined();
});
