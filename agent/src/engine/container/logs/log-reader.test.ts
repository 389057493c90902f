import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import type { LogOptions } from '../../api/container-api.ts';
import { readLogs } from './log-reader.ts';
import { parseLogLine } from './log-record.ts';

test('parses a conmon log line and converts its time to UTC', () => {
  expect(parseLogLine(Buffer.from('2026-11-21T01:28:05.752988088+02:00 stderr P half a line'))).toEqual({
    stream: 'stderr',
    timestamp: '2026-11-20T23:28:05.752988088Z',
    timeMs: Date.parse('2026-11-20T23:28:05.000Z') + 752.988088,
    data: Buffer.from('half a line'),
  });
  expect(parseLogLine(Buffer.from('nonsense'))).toBeUndefined();
});

describe('a reader of a rotating log', () => {
  let directory = '';
  let path = '';
  let isLive = true;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skep-logs-'));
    path = join(directory, 'log');
    isLive = true;
  });
  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  const lines = (...numbers: number[]) =>
    numbers.map((number) => `2026-01-01T00:00:0${number}.000000000Z stdout F ${number}\n`).join('');
  const write = (...numbers: number[]) => appendFileSync(path, lines(...numbers));

  function rotate(): void {
    for (let number = 8; number >= 1; number -= 1) {
      if (existsSync(`${path}.${number}`)) {
        renameSync(`${path}.${number}`, `${path}.${number + 1}`);
      }
    }
    renameSync(path, `${path}.1`);
  }

  function replace(target: string, ...numbers: number[]): void {
    writeFileSync(`${path}.new`, lines(...numbers));
    renameSync(`${path}.new`, target);
  }

  /** Reads all lines. The reader pauses after the first one, while `meanwhile` runs and the container exits. */
  async function read(options: LogOptions, meanwhile: () => void = () => undefined): Promise<number[]> {
    const numbers: number[] = [];
    for await (const { data } of readLogs(
      { path, isLive: () => isLive, onEnd: () => () => undefined },
      options,
    )) {
      if (numbers.push(Number(String(data))) === 1) {
        meanwhile();
        isLive = false;
      }
    }
    return numbers;
  }

  test('gets the lines of a file that was started just before the exit', async () => {
    write(1);
    const numbers = await read({ follow: true }, () => {
      write(2);
      rotate();
      write(3);
    });
    expect(numbers).toEqual([1, 2, 3]);
  });

  test('gets the lines of every file that was rotated while it was paused', async () => {
    write(1);
    const numbers = await read({ follow: true }, () => {
      for (const number of [2, 3, 4]) {
        rotate();
        write(number);
      }
    });
    expect(numbers).toEqual([1, 2, 3, 4]);
  });

  test.each([
    [false, [1, 2, 3]],
    [true, [1, 2, 3, 4]],
  ])('neither skips nor repeats older files that are renamed (follow: %s)', async (follow, expected) => {
    for (const number of [1, 2]) {
      write(number);
      rotate();
    }
    write(3);
    const numbers = await read({ follow }, () => {
      rotate();
      write(4);
    });
    expect(numbers).toEqual(expected);
  });

  test('finds all files in the middle of a rotation', async () => {
    writeFileSync(`${path}.2`, lines(1));
    write(2);
    expect(await read({})).toEqual([1, 2]);
  });

  test('repeats nothing when its file is shortened', async () => {
    write(1, 2);
    const numbers = await read({ follow: true }, () => {
      rotate();
      write(3);
      rotate();
      write(4);
      replace(`${path}.2`, 2);
    });
    expect(numbers).toEqual([1, 2, 3, 4]);
  });

  test('repeats nothing when conmon replaces the file at its hard limit', async () => {
    write(1);
    rotate();
    write(2);
    expect(await read({ follow: true }, () => replace(path, 3))).toEqual([1, 2, 3]);
  });

  test('closes its files when it stops early', async () => {
    write(1);
    rotate();
    write(2);
    const opened = () => readdirSync('/proc/self/fd').filter((fd) => linkOf(fd).startsWith(path));
    const records = readLogs({ path, isLive: () => true, onEnd: () => () => undefined }, { follow: true });
    await records.next();
    expect(opened()).not.toEqual([]);
    await records.return(undefined);
    expect(opened()).toEqual([]);
  });
});

function linkOf(fd: string): string {
  const link = `/proc/self/fd/${fd}`;
  return existsSync(link) ? readlinkSync(link) : '';
}
