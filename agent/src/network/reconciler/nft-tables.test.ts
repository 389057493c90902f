import { beforeEach, expect, test, vi } from 'vitest';

import { applyNft, type KernelWriter } from '../kernel/apply.ts';
import { plannerOfInputs } from '../testing/plan-networks.ts';
import { SAMPLE_INPUT } from '../testing/sample-cluster.ts';
import { NftTables } from './nft-tables.ts';

vi.mock('../kernel/apply.ts', () => ({ applyNft: vi.fn() }));

const nft = vi.mocked(applyNft);
const commit = vi.fn<KernelWriter['commit']>();
const SMALLER = { ...SAMPLE_INPUT, containers: [] };

beforeEach(() => void vi.resetAllMocks());

test('runs nft only for the first plan, and sends nothing for an unchanged one', async () => {
  const [tables, plan] = [new NftTables('skep', { commit }), plannerOfInputs()];
  for (const input of [SAMPLE_INPUT, SMALLER, SMALLER]) {
    await tables.apply(plan(input));
  }
  expect([nft.mock.calls.length, commit.mock.calls.length]).toEqual([1, 1]);
});

test('replaces the tables if a change fails because another program has just flushed them', async () => {
  const [tables, plan] = [new NftTables('skep', { commit }), plannerOfInputs()];
  expect(await tables.apply(plan(SAMPLE_INPUT))).toBe('replaced');
  expect(await tables.apply(plan(SMALLER))).toBe('updated');
  commit.mockRejectedValue(new Error('No such file or directory'));
  expect(await tables.apply(plan(SAMPLE_INPUT))).toBe('replaced');
  expect(nft.mock.calls).toEqual([nft.mock.calls[0], nft.mock.calls[0]]);
  nft.mockRejectedValue(new Error('syntax error'));
  await expect(tables.apply(plan(SMALLER))).rejects.toThrow('syntax error');
});
