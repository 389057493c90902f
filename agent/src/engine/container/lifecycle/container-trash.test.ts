import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';

import { ContainerTrash } from './container-trash.ts';

const root = mkdtempSync(join(tmpdir(), 'trash-'));
afterAll(() => {
  rmSync(root, { recursive: true });
});

test('moves directories at once, deletes them in the background, and ignores a missing one', async () => {
  const warn = vi.fn();
  const trash = new ContainerTrash(join(root, 'scratch'), { warn });
  for (const name of ['one', 'two']) {
    mkdirSync(join(root, name, 'upper'), { recursive: true });
    writeFileSync(join(root, name, 'upper/file'), 'content');
    await trash.put(join(root, name), name);
    expect(existsSync(join(root, name))).toBe(false);
  }
  await trash.put(join(root, 'three'), 'three');
  await vi.waitUntil(() => readdirSync(join(root, 'scratch')).length === 0, { timeout: 10_000 });
  expect(warn).not.toHaveBeenCalled();
});
