import type { NetworkAttachment, NetworkProvider } from '../../api/network-provider.ts';

/** Returns the canonical reference of a network. An unknown network keeps the given reference. */
export function canonicalReference(
  provider: Pick<NetworkProvider, 'referenceOf'> | undefined,
  reference: string,
): string {
  return provider?.referenceOf?.(reference) ?? reference;
}

/**
 * Merges attachments to the same network under its canonical reference. Aliases and links accumulate; for other fields
 * the last value wins.
 */
export function mergeAttachments(
  provider: Pick<NetworkProvider, 'referenceOf'> | undefined,
  attachments: readonly NetworkAttachment[],
): readonly NetworkAttachment[] {
  const merged = new Map<string, NetworkAttachment>();
  for (const attachment of attachments) {
    const network = canonicalReference(provider, attachment.network);
    const before = merged.get(network);
    merged.set(network, {
      ...before,
      ...attachment,
      ...mergeNames('aliases', before, attachment),
      ...mergeNames('links', before, attachment),
      network,
    });
  }
  return [...merged.values()];
}

function mergeNames(
  field: 'aliases' | 'links',
  before: NetworkAttachment | undefined,
  after: NetworkAttachment,
): Partial<NetworkAttachment> {
  const names = [...new Set([...(before?.[field] ?? []), ...(after[field] ?? [])])];
  return names.length === 0 ? {} : { [field]: names };
}
