import { tryParseJson } from '@skep/kernel';
import { z } from 'zod';

import { DENY_RULES, FAMILIES, deniedSet, type DenyRule } from './policy-terms.ts';

/** The kernel's count of the denied packets between two addresses, to one port. */
export interface DeniedFlow {
  readonly rule: DenyRule;
  readonly source: string;
  readonly destination: string;
  /** `5432/tcp` */
  readonly port: string;
  readonly packets: number;
}

const Listing = z.object({
  nftables: z.array(
    z.object({ set: z.object({ name: z.string(), elem: z.array(z.unknown()).default([]) }).optional() }),
  ),
});

const Element = z.object({
  elem: z.object({
    val: z.object({ concat: z.tuple([z.string(), z.string(), z.union([z.string(), z.int()]), z.int()]) }),
    counter: z.object({ packets: z.int() }),
  }),
});

const RULES = new Map(
  DENY_RULES.flatMap((rule) => FAMILIES.map((family) => [deniedSet(rule, family), rule] as const)),
);

/** nft prints a number if the host has no /etc/protocols. */
const PROTOCOLS: Readonly<Record<string, string>> = { 6: 'tcp', 17: 'udp', 132: 'sctp' };

/** Parses `nft -j list sets` of the policy table. Undefined if the table could not be listed. */
export function parseDeniedFlows(text: string): DeniedFlow[] | undefined {
  return Listing.safeParse(tryParseJson(text)).data?.nftables.flatMap(({ set }) => {
    const rule = RULES.get(set?.name ?? '');
    return rule === undefined
      ? []
      : (set?.elem ?? []).flatMap((each) => {
          const { val, counter } = Element.safeParse(each).data?.elem ?? {};
          if (val === undefined || counter === undefined) {
            return [];
          }
          const [source, destination, protocol, port] = val.concat;
          const name = PROTOCOLS[protocol] ?? String(protocol);
          return [{ rule, source, destination, port: `${String(port)}/${name}`, packets: counter.packets }];
        });
  });
}

/** Removes the sets that the kernel fills from the text of a table, so that a denial does not look like a change. */
export function withoutDeniedSets(listing: string): string {
  return listing.replaceAll(/^\tset denied_\w+ \{$[^]*?^\t\}$/gm, '');
}
