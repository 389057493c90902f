/** The editor that resumes a draft. */
export type DraftTarget =
  | { readonly kind: 'deploy' }
  | { readonly kind: 'service'; readonly id: string }
  /** The compose file of a service. */
  | { readonly kind: 'text'; readonly id: string }
  /** An empty name means a new stack. */
  | { readonly kind: 'stack'; readonly name: string };

export function draftKeyPrefix(clusterId: string, user: string): string {
  return `${clusterId}/${user}/`;
}

/** Parses a draft key. Returns `undefined` for the draft of a recommendation, which only its link opens. */
export function parseDraftKey(prefix: string, key: string): DraftTarget | undefined {
  const [kind, of = '', ...rest] = key.startsWith(prefix) ? key.slice(prefix.length).split('/') : [];
  if (rest.length > 0) {
    return kind === 'service' && rest.join('/') === 'text' ? { kind: 'text', id: of } : undefined;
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
