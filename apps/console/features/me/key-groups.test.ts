import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { PAGE_LIST } from '../../navigation/pages.ts';
import { KEY_GROUPS, keysOn } from './key-groups.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The pages on which each file's shortcuts are active. `/` means all pages. */
const PAGES: Readonly<Record<string, readonly string[]>> = {
  'components/logs/log-viewer.tsx': ['/logs', '/service', '/task', '/container'],
  'components/tasks/tasks-table.tsx': ['/service', '/node', '/map'],
  'features/containers/containers-screen.tsx': ['/containers'],
  'features/map/map-screen.tsx': ['/map'],
  'features/map/tile-interactions.tsx': ['/map'],
  'features/overview/application-list.tsx': ['/'],
  'features/payloads/payloads-screen.tsx': ['/secrets', '/configs'],
  'features/service/service-screen.tsx': ['/service'],
  'features/services/services-screen.tsx': ['/services'],
  'features/shell/activity-bell.tsx': ['/'],
  'features/shell/frame.tsx': ['/'],
  'features/task/task-screen.tsx': ['/task'],
  'features/undo/undo-bar.tsx': ['/'],
  'ui/table/data-table.tsx': ['/'],
};

/**
 * Extracts the keys that a source file passes to `useShortcuts` or to table rows. It relies on the formatter's indentation.
 */
function keysIn(source: string): readonly string[] {
  const lines = source.split('\n');
  return lines.flatMap((line, from) => {
    if (!/\buseShortcuts\(|\bkeys=\{\{/.test(line)) {
      return [];
    }
    const depth = line.search(/\S/);
    const end = line.endsWith('{')
      ? lines.findIndex((each, at) => at > from && each.search(/\S/) === depth)
      : from;
    const block = lines.slice(from, end + 1).join('\n');
    return [...block.matchAll(/[{,]\s+(?:'([^']+)'|(\w)): /g)].map(
      ([, quoted, plain]) => quoted ?? plain ?? '',
    );
  });
}

/** Returns the individual keys listed for a page. One row can list several. */
function listedOn(page: string): readonly string[] {
  const rows = keysOn(page).flatMap(({ keys }) => keys.map(([key]) => key));
  return rows.flatMap((row) => (row.startsWith('g ') ? [row] : row.split(' ')));
}

test('lists every shortcut that a page handles', () => {
  const files = ['features', 'components', 'ui'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`),
  );
  const handled = files
    .filter((file) => file.endsWith('.tsx'))
    .flatMap((file) => keysIn(readFileSync(join(ROOT, file), 'utf8')).map((key) => ({ file, key })));
  expect([...new Set(handled.map(({ file }) => file))].toSorted()).toEqual(Object.keys(PAGES));
  const missing = handled.flatMap(({ file, key }) =>
    (PAGES[file] ?? []).filter((page) => !listedOn(page).includes(key)).map((page) => `${key} on ${page}`),
  );
  expect(missing).toEqual([]);
});

test('every shortcut of the page table is listed', () => {
  const shortcuts = PAGE_LIST.flatMap(({ shortcut }) => shortcut ?? []);
  expect(shortcuts.toSorted()).toEqual(
    listedOn('/')
      .filter((key) => key.startsWith('g '))
      .toSorted(),
  );
});

test('no key is listed twice for a page', () => {
  const pages = new Set(KEY_GROUPS.flatMap((group) => group.pages ?? []));
  for (const page of pages) {
    const keys = keysOn(page).flatMap((group) => group.keys.map(([key]) => key));
    expect(keys, page).toEqual([...new Set(keys)]);
  }
});

test('a page lists its own and the global shortcuts', () => {
  expect(keysOn('/secrets').map(({ name }) => name)).toEqual(['everywhere', 'lists', 'secrets', 'shells']);
});
