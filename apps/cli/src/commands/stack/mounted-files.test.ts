import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { parseStack } from '@skep/compose';

import { listMounted } from './mounted-files.ts';

test.each([
  [100, true],
  [101, false],
  [201, false],
])('a directory of %i mostly empty files is copied completely or not at all', (count, isCopied) => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-mounted-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files: Record<string, Uint8Array> = {};
  for (let index = 0; index < count; index += 1) {
    const data = Buffer.from(index === 0 || index === count - 1 ? 'a' : '');
    writeFileSync(join(folder, String(1000 + index)), data, { mode: 0o644 });
    files[`conf/${String(1000 + index)}`] = data;
  }
  const result = parseStack({
    name: 'shop',
    text: 'services: {web: {image: a, volumes: ["./conf:/conf:ro"]}}',
    files: { ...files, 'conf/': listMounted(folder)! },
  });
  expect(result.ok ? result.stack.configs.length : 0).toBe(isCopied ? count : 0);
  expect(result.diagnostics.some(({ message }) => message.includes('100 copied files'))).toBe(!isCopied);
});
