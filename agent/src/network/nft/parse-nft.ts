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

const SetListing = z.looseObject({
  nftables: z.array(
    z.looseObject({
      set: z.looseObject({ name: z.string(), elem: z.array(z.unknown()).default([]) }).optional(),
    }),
  ),
});

/**
 * Returns the simple elements of a set in a listing of sets. Empty if the set is missing, undefined if the table is.
 */
export function plainElements(text: string, name: string): ReadonlySet<string> | undefined {
  if (text === '') {
    return undefined;
  }
  const { nftables } = SetListing.parse(JSON.parse(text));
  const elements = nftables.flatMap(({ set }) => (set?.name === name ? set.elem : []));
  return new Set(elements.filter((element) => typeof element === 'string'));
}

/** Returns the tables (`ip skep`) in a listing of chains. Empty for an invalid listing. */
export function tableNames(text: string): ReadonlySet<string> {
  return new Set(chainsIn(text).map(({ family, table }) => `${family} ${table}`));
}
