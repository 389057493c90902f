/** Where a draft is gone on with. */
export type DraftPlace =
  | { readonly kind: 'deploy' }
  | { readonly kind: 'service'; readonly id: string }
  /** The compose file of a service. */
  | { readonly kind: 'text'; readonly id: string }
  /** Without a name: a new one. */
  | { readonly kind: 'stack'; readonly name: string };

/** What the drafts of one person in one cluster begin with. */
export function draftOwner(clusterId: string, person: string): string {
  return `${clusterId}/${person}/`;
}

/** Drafts of a proposal, which only its own link opens, have no place. */
export function draftPlace(owner: string, key: string): DraftPlace | undefined {
  const [kind, of = '', ...more] = key.startsWith(owner) ? key.slice(owner.length).split('/') : [];
  if (more.length > 0) {
    return kind === 'service' && more.join('/') === 'text' ? { kind: 'text', id: of } : undefined;
  }
  switch (kind) {
    case 'deploy':
      return { kind };
    case 'service':
      return { kind, id: of };
    case 'stack':
      return { kind, name: of };
    default:
      return undefined;
  }
}
