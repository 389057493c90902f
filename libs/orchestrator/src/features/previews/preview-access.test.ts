import { PREVIEW_DEFAULTS, STACK_LABEL, type PreviewSettings } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { beforeEach, expect, test } from 'vitest';

import { createProject } from '../../admin/projects/projects.ts';
import { TestStore, aSpec } from '../../testing/test-store.ts';
import { basicAuthUsersOf } from '../routes/basic-auth-users.ts';
import { ensurePassword, protectService, unprotectedServices } from './preview-access.ts';
import { setPreviewSettings } from './preview-commands.ts';

const ID = 'previews--shop-pr-1';
const owner = { actor: 'local:root', kind: 'local', name: 'root' } as const;
/** Settings and a preview without a password, as release 0.4.0 stored them. */
const STORED: PreviewSettings = {
  ...PREVIEW_DEFAULTS,
  domain: 'p.test',
  pullRequests: true,
  branches: [],
  variables: {},
  owner,
  setAtMs: 1,
};
let db: TestStore;
let count = 0;
const env = { newId: (): string => `id${String((count += 1))}` };

beforeEach(() => {
  db = new TestStore();
  count = 0;
  db.run((tx) => {
    createProject(tx, { name: 'previews' });
    const commit = { id: 'c', subject: '' };
    const git = { address: '', paths: ['.'], owner, setAtMs: 1, commit, deployedAtMs: 1, revision: 1 };
    tx.create('stack', {
      id: 'shop',
      name: 'shop',
      revision: 1,
      deployedBy: 'ann',
      releases: { history: [], good: [] },
      git: { ...git, previews: STORED },
    });
    tx.create('preview', {
      id: ID,
      source: 'shop',
      head: { branch: 'a', commit: 'a' },
      activeAtMs: 0,
      isAdmitted: true,
    });
    const labels = { [STACK_LABEL]: ID, 'skep.domain': 'shop-pr-1.p.test', 'skep.domain-api': 'api.p.test' };
    tx.create('service', { id: 'web', spec: aSpec(`${ID}_web`, { labels }), specVersion: 1 });
  });
});

/** Protects the service, and returns the users of each of its routes. */
function protect(): unknown[] {
  expect(unprotectedServices(db.view)).toEqual(['web']);
  db.run((tx) => protectService(tx, 'web', true, env));
  expect(unprotectedServices(db.view)).toEqual([]);
  const { spec } = db.view.get('service', 'web')!;
  return routesOf(spec).map((route) => basicAuthUsersOf(spec, route, (id) => db.view.get('secret', id)));
}

test('a running preview gets the generated password, and a new one, without a deploy', () => {
  db.run((tx) => ensurePassword(tx, 'shop', env));
  expect(protect()).toMatchObject([{ value: ['preview:id1'] }, { value: ['preview:id1'] }]);
  db.run((tx) => setPreviewSettings(tx, 'shop', { ...STORED, password: 'next' }));
  expect(protect()).toMatchObject([{ value: ['preview:next'] }, { value: ['preview:next'] }]);
});

test('a service loses its domains if the update with the password was rolled back', () => {
  db.run((tx) => ensurePassword(tx, 'shop', env));
  db.run((tx) =>
    tx.patch('service', 'web', {
      updateStatus: { state: 'rollback_completed', startedAtMs: 0, message: '' },
    }),
  );
  expect(protect()).toEqual([]);
});

test('a public preview stays public', () => {
  db.run((tx) => setPreviewSettings(tx, 'shop', { ...STORED, password: 'unused', isPublic: true }));
  expect(unprotectedServices(db.view)).toEqual([]);
});
