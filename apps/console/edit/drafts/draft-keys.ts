import { DEFAULT_PROJECT } from '@skep/model/project-names';

/** The editor that resumes a draft. */
export type DraftTarget =
  | { readonly kind: 'deploy' }
  | { readonly kind: 'service'; readonly id: string }
  /** The compose file of a service. */
  | { readonly kind: 'text'; readonly id: string }
  /** The staged changes of a service by its ID, or of a stack by its name. */
  | { readonly kind: 'staged-service'; readonly id: string }
  | { readonly kind: 'staged-stack'; readonly name: string }
  /** A new stack from a Git repository. */
  | { readonly kind: 'git' }
  | { readonly kind: 'template'; readonly name: string }
  /** An empty name means a new stack. */
  | { readonly kind: 'stack'; readonly name: string };

/** Each project has its own drafts. Those of the default project have no project in their keys. */
export function draftKeyPrefix(clusterId: string, user: string, project = DEFAULT_PROJECT): string {
  return `${clusterId}/${user}/${project === DEFAULT_PROJECT ? '' : `@${project}/`}`;
}

/** Parses a draft key. Returns `undefined` for a draft without a fixed URL, such as a recommendation's draft. */
export function parseDraftKey(prefix: string, key: string): DraftTarget | undefined {
  const [kind, of = '', ...rest] = key.startsWith(prefix) ? key.slice(prefix.length).split('/') : [];
  if (kind === 'template') {
    // A template from a repository is named REPOSITORY/NAME.
    return { kind, name: [of, ...rest].join('/') };
  }
  if (rest.length > 0) {
    return kind === 'service' && rest.join('/') === 'text' ? { kind: 'text', id: of } : undefined;
  }
  switch (kind) {
    case 'deploy':
    case 'git':
      return { kind };
    case 'service':
    case 'staged-service':
      return { kind, id: of };
    case 'stack':
    case 'staged-stack':
      return { kind, name: of };
    default:
      return undefined;
  }
}
