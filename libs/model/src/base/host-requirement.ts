import { z } from 'zod';

/**
 * A permission to access the hosts that a service runs on. Administrators have all of them, and deployers those in
 * `Cluster.deployerRights`.
 */
export const HostPermission = z.enum(['host.paths', 'host.privileges', 'host.network']);
export type HostPermission = z.infer<typeof HostPermission>;

/** A setting in a service spec that requires a host permission. */
export interface HostRequirement {
  readonly right: HostPermission;
  /** A description for messages, such as "mounts host path /srv/data". */
  readonly what: string;
  /** The field path in the spec. */
  readonly path: string;
  /** The access that it grants, as `kind:resource`. `kind:*` covers all resources of a kind. */
  readonly grants: readonly string[];
}

const DISPLAY_LENGTH_MAX = 200;

/** Truncates a spec value for use in a message. */
export function truncate(text: string): string {
  return text.length > DISPLAY_LENGTH_MAX ? `${text.slice(0, DISPLAY_LENGTH_MAX)}...` : text;
}
