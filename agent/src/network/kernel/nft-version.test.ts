import { expect, test } from 'vitest';

import { checkNftVersion } from './nft-version.ts';

test.each([
  ['nftables v1.0.2 (Lester Gooch)', false],
  ['nftables v1.0.6 (Lester Gooch #5)', true],
  ['nftables v1.0.10', true],
  ['nftables v1.1.3 (Commodore Bullmoose #4)', true],
  ['nftables', false],
])('%s has numbered maps: %s', async (output, expected) => {
  expect(await checkNftVersion(output)).toBe(expected);
});

test.each(['0.9.8', '1.0.1'])('rejects nft %s and names the required version', async (version) => {
  await expect(checkNftVersion(`nftables v${version}`)).rejects.toThrow(
    `nft ${version} is too old for container networks: install nftables 1.0.2 or later`,
  );
});
