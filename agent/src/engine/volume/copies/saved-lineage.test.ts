import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { readLineageFile } from './saved-lineage.ts';

/** The first version of the format. Disks have such files, so do not change it. */
const STORED =
  '{"name":"db","copyId":"c1","createdAtMs":7,"labels":{"a":"b"},"lineage":{"dataId":"d1","clock":{"w1":3},"epoch":2,"stale":"moved"},"hadData":true,"revision":"r1"}\n';

function read(name: string, text: string): unknown {
  const root = mkdtempSync(join(tmpdir(), 'skep-lineage-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, name));
  writeFileSync(join(root, name, 'lineage.json'), text);
  return readLineageFile(root, name);
}

test('reads a stored lineage, and ignores the fields of later versions', () => {
  expect(read('db', STORED)).toEqual(JSON.parse(STORED));
  expect(read('db', STORED.replace(/"(epoch|hadData)"/g, '"later":1,$&'))).toEqual(JSON.parse(STORED));
});

test('ignores a truncated file, and the file of a duplicate under another name', () => {
  expect(read('db', STORED.slice(0, 40))).toBeUndefined();
  expect(read('db-copy', STORED)).toBeUndefined();
});
