import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { moveLogFiles, readMovedLogs } from './moved-logs.ts';

const line = (second: number, text: string): string =>
  `2026-01-01T00:00:0${String(second)}.000000000Z stdout F ${text}\n`;

describe('moved logs', () => {
  let root = '';
  let log = '';
  let target = '';

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'moved-logs-'));
    log = join(root, 'container', 'output.log');
    target = join(root, 'retained', 'task');
    mkdirSync(join(root, 'container'));
    writeFileSync(`${log}.1`, line(1, 'one'));
    writeFileSync(log, line(2, 'two') + line(3, 'three'));
    writeFileSync(join(root, 'container', 'hosts'), '');
  });

  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  async function read(tail?: number): Promise<string[]> {
    const lines = [];
    for await (const { data } of readMovedLogs(target, tail === undefined ? {} : { tail }, true)) {
      lines.push(data.toString());
    }
    return lines;
  }

  it('moves only the log files, without copying them', async () => {
    const [newest, rotated] = [statSync(log), statSync(`${log}.1`)];
    expect(await moveLogFiles(log, target)).toBe(newest.size + rotated.size);
    expect(readdirSync(join(root, 'container'))).toEqual(['hosts']);
    expect(statSync(join(target, 'container.log')).ino).toBe(newest.ino);
  });

  it('reads rotated files first, and supports tail', async () => {
    await moveLogFiles(log, target);
    expect(await read()).toEqual(['one\n', 'two\n', 'three\n']);
    expect(await read(1)).toEqual(['three\n']);
  });

  it('keeps the moved files when the move is repeated', async () => {
    await moveLogFiles(log, target);
    expect(await moveLogFiles(log, target)).toBe(0);
    expect(await read()).toHaveLength(3);
  });
});
