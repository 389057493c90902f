import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { expect, test } from 'vitest';

const PROGRAM = fileURLToPath(new URL('testing/apply-plans.ts', import.meta.url));

test(
  'changes over netlink leave the kernel as ip and nft see the complete plan',
  { timeout: 240_000 },
  async () => {
    const { stdout } = await promisify(execFile)('unshare', ['--net', process.execPath, PROGRAM]);
    const { differences, transactions } = JSON.parse(stdout) as {
      differences: string[];
      transactions: number;
    };
    expect(differences).toEqual([]);
    expect(transactions).toBeGreaterThan(5);
  },
);
