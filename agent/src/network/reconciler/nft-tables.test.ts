import { expect, test, vi } from 'vitest';

import { applyNft } from '../kernel/apply.ts';
import { planNetworks } from '../plan/plan.ts';
import { SAMPLE_INPUT } from '../testing/sample-cluster.ts';
import { NftTables } from './nft-tables.ts';

vi.mock('../kernel/apply.ts', () => ({ applyNft: vi.fn() }));

test('replaces the tables if a change fails because another program has just flushed them', async () => {
  const nft = vi.mocked(applyNft);
  const tables = new NftTables('skep');
  const [complete, smaller] = [planNetworks(SAMPLE_INPUT), planNetworks({ ...SAMPLE_INPUT, containers: [] })];
  expect(await tables.apply(complete)).toBe('replaced');
  expect(await tables.apply(smaller)).toBe('updated');
  nft.mockRejectedValueOnce(new Error('No such file or directory'));
  expect(await tables.apply(complete)).toBe('replaced');
  expect(nft.mock.lastCall).toEqual(nft.mock.calls[0]);
  nft.mockRejectedValue(new Error('syntax error'));
  await expect(tables.apply(smaller)).rejects.toThrow('syntax error');
});
