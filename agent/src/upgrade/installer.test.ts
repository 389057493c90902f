import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { Installer } from './installer.ts';

test('ignores an order that a power loss left filled with zeros', () => {
  const directory = mkdtempSync(join(tmpdir(), 'skep-installer-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'installation'));
  writeFileSync(join(directory, 'installation', 'order.json'), Buffer.alloc(40));
  const installer = new Installer({ directory, method: 'command', command: 'true', isService: false });
  expect(installer.last()).toBeUndefined();
});
