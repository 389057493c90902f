import { defined } from '@skep/kernel';
import { UnixPeer, type AuditRecord, type Session } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';
import { z } from 'zod';

/** What authenticated a request. */
export const Authentication = z.object({
  userId: z.string().optional(),
  sessionId: z.string().optional(),
  tokenId: z.string().optional(),
  peer: UnixPeer.optional(),
});
export type Authentication = z.infer<typeof Authentication>;

type Identity = Pick<AuditRecord, 'user' | 'credential'>;

/** Returns the person and the credential of a request, with their current names. */
export function identityOf(tx: ReadTx, { userId, sessionId, tokenId, peer }: Authentication): Identity {
  if (peer !== undefined) {
    return {
      user: { name: peer.loginUser ?? peer.loginUid?.toString() ?? peer.user ?? String(peer.uid) },
      credential: defined({ type: 'unix', id: String(peer.uid), name: peer.user }),
    };
  }
  const token = tokenId === undefined ? undefined : tx.get('apiToken', tokenId);
  const id = userId ?? token?.ownerId;
  const user = id === undefined ? undefined : tx.get('user', id);
  const identity = user === undefined ? {} : { user: { id: user.id, name: user.name } };
  if (tokenId !== undefined) {
    const type = token?.certificate === undefined ? 'token' : 'certificate';
    return { ...identity, credential: defined({ type, id: tokenId, name: token?.name }) };
  }
  return sessionId === undefined ? identity : { ...identity, credential: { type: 'session', id: sessionId } };
}

/** Returns the identity of a sign-in, which has no credential yet: the session that it creates. */
export function signInIdentityOf(tx: WriteTx): Identity {
  for (const { kind, base, next } of tx.changes()) {
    if (kind === 'session' && base === undefined && next !== undefined) {
      return identityOf(tx, { userId: (next as Session).userId, sessionId: next.id });
    }
  }
  return {};
}
