import { tryParseJson } from '@skep/kernel';
import { z } from 'zod';

const ChainListing = z.looseObject({
  nftables: z.array(
    z.looseObject({
      chain: z
        .looseObject({
          family: z.string(),
          table: z.string(),
          name: z.string(),
        })
        .optional(),
    }),
  ),
});

function chainsIn(text: string): NonNullable<z.infer<typeof ChainListing>['nftables'][number]['chain']>[] {
  const { data } = ChainListing.safeParse(tryParseJson(text));
  return (data?.nftables ?? []).flatMap(({ chain }) => (chain === undefined ? [] : [chain]));
}

/** Returns the tables (`ip skep`) in a listing of chains. Empty for an invalid listing. */
export function tableNames(text: string): ReadonlySet<string> {
  return new Set(chainsIn(text).map(({ family, table }) => `${family} ${table}`));
}
