/** The editor that resumes a draft. */
export type DraftPlace =
  | { readonly kind: 'deploy' }
  | { readonly kind: 'service'; readonly id: string }
  /** The compose file of a service. */
  | { readonly kind: 'text'; readonly id: string }
  /** An empty name means a new stack. */
  | { readonly kind: 'stack'; readonly name: string };

/** Returns the key prefix of a user's drafts in a cluster. */
export function draftOwner(clusterId: string, person: string): string {
  return `${clusterId}/${person}/`;
}

/** Parses a draft key. Returns `undefined` for the draft of a recommendation, which only its link opens. */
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
