import { z } from 'zod';

import { defined } from '@skep/kernel';
import { Actor, Role, UnixPeer, isLoginToken, type ApiToken, type User } from '@skep/model';

/** The authenticated identity of a request. A follower sends it as JSON when it forwards the request to the leader. */
export const Principal = z.strictObject({
  /** `duty`: a user on whose behalf a background controller acts. No request has this kind. */
  kind: z.enum(['user', 'token', 'local', 'duty']),
  /** `user:<name>`, `token:<name> (<owner>)` or `local:root@<host>`: the name in audit entries. */
  id: z.string(),
  name: z.string(),
  /** The role in `project` for a permission of projects, and otherwise the cluster role. */
  role: Role,
  /** The project in which the principal acts. It is absent for the default project. */
  project: z.string().optional(),
  userId: z.string().optional(),
  sessionId: z.string().optional(),
  tokenId: z.string().optional(),
  /** The process on the local socket. */
  peer: UnixPeer.optional(),
  locale: z.string().optional(),
  sessionExpiresAtMs: z.int().optional(),
  /** It acts on untrusted input, so it is at most a deployer of its project. No request has this field. */
  isConfined: z.literal(true).optional(),
  from: z.string(),
  via: Actor.shape.via,
});
export type Principal = z.infer<typeof Principal>;

/** The header that carries a forwarded principal to the leader's local socket. */
export const PRINCIPAL_HEADER = 'x-skep-principal';
/** The value of that header for anonymous requests. */
export const NO_PRINCIPAL = 'none';
/** The header in which local clients identify themselves: `cli`, `docker`, `api`. */
export const VIA_HEADER = 'x-skep-via';

export function actorOf(principal: Principal): Actor {
  return { name: principal.id, from: principal.from, via: principal.via };
}

/** Only the owner makes the name of a token unique. A CLI login acts as its user. */
export function tokenActorName(token: ApiToken, owner: User | undefined): string {
  if (owner === undefined) {
    return `${token.certificate === undefined ? 'token' : 'certificate'}:${token.name}`;
  }
  return token.certificate !== undefined || isLoginToken(token)
    ? `user:${owner.name}`
    : `token:${token.name} (${owner.name})`;
}

export function localPrincipal(hostname: string, via: string | undefined): Principal {
  const parsed = Actor.shape.via.safeParse(via);
  return {
    kind: 'local',
    id: `local:root@${hostname}`,
    name: `root@${hostname}`,
    role: 'admin',
    from: hostname,
    via: parsed.success ? parsed.data : 'cli',
  };
}

export function sessionPrincipal(
  user: User,
  session: { id?: string; expiresAtMs: number },
  from: string,
): Principal {
  return defined({
    kind: 'user',
    id: `user:${user.name}`,
    name: user.name,
    role: user.role,
    userId: user.id,
    sessionId: session.id,
    locale: user.locale,
    sessionExpiresAtMs: session.expiresAtMs,
    from,
    via: 'console',
  });
}

/** Parses a forwarded principal. @throws if it does not match this build's schema. */
export function parsePrincipal(text: string): Principal {
  return Principal.parse(JSON.parse(Buffer.from(text, 'base64url').toString('utf8')));
}

export function formatPrincipal(principal: Principal): string {
  return Buffer.from(JSON.stringify(principal), 'utf8').toString('base64url');
}

/** Compares by ID, because a name can be copied or reused. */
export function isSameCredential(a: Principal, b: Principal): boolean {
  return a.kind === b.kind && a.userId === b.userId && a.sessionId === b.sessionId && a.tokenId === b.tokenId;
}
