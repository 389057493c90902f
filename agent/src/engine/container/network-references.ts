import type { NetworkAttachment, NetworkProvider } from '../api/network-provider.ts';

/** Returns the canonical reference of a network. An unknown network keeps the given reference. */
export function settledReference(
  provider: Pick<NetworkProvider, 'referenceOf'> | undefined,
  reference: string,
): string {
  return provider?.referenceOf?.(reference) ?? reference;
}

/**
 * Merges attachments to the same network under its canonical reference. Aliases and links accumulate; for other fields
 * the last value wins.
 */
export function uniteAttachments(
  provider: Pick<NetworkProvider, 'referenceOf'> | undefined,
  attachments: readonly NetworkAttachment[],
): readonly NetworkAttachment[] {
  const united = new Map<string, NetworkAttachment>();
  for (const attachment of attachments) {
    const network = settledReference(provider, attachment.network);
    const before = united.get(network);
    united.set(network, {
      ...before,
      ...attachment,
      ...joined('aliases', before, attachment),
      ...joined('links', before, attachment),
      network,
    });
  }
  return [...united.values()];
}

function joined(
  field: 'aliases' | 'links',
  before: NetworkAttachment | undefined,
  after: NetworkAttachment,
): Partial<NetworkAttachment> {
  const names = [...new Set([...(before?.[field] ?? []), ...(after[field] ?? [])])];
  return names.length === 0 ? {} : { [field]: names };
}
