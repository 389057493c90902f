import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { retireRaftLog } from './retire-raft-log.ts';

const warnings: unknown[] = [];
const log = { warn: (fields: unknown) => warnings.push(fields) };
let root = '';
let raftDir = '';

beforeEach(() => {
  warnings.length = 0;
  root = mkdtempSync(join(tmpdir(), 'skep-log-'));
  raftDir = join(root, 'raft');
  mkdirSync(raftDir);
  writeFileSync(join(raftDir, 'wal'), 'entries');
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

test.each([undefined, 'no JSON', '{"version":1,"isLastLeader":false}'])(
  'deletes the Raft log of an ordinary manager, with removal marker %s',
  async (mark) => {
    if (mark !== undefined) {
      writeFileSync(join(raftDir, 'removed.json'), mark);
    }
    await retireRaftLog(raftDir, log);
    expect(warnings).toEqual([]);
    expect(existsSync(raftDir)).toBe(false);
    expect(existsSync(`${raftDir}.left-behind`)).toBe(false);
  },
);

test('archives the Raft log of a last leader, replacing an earlier archive', async () => {
  mkdirSync(`${raftDir}.left-behind`);
  writeFileSync(join(raftDir, 'removed.json'), '{"version":1,"isLastLeader":true}');
  await retireRaftLog(raftDir, log);
  expect(warnings).toEqual([{ kept: `${raftDir}.left-behind` }]);
  expect(readFileSync(join(`${raftDir}.left-behind`, 'wal'), 'utf8')).toBe('entries');
  expect(existsSync(raftDir)).toBe(false);
});
