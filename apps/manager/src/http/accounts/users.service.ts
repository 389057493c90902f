import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, ResponseOf, UserView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded } from '@skep/controlplane/audit';
import { SwarmError, defined, type Clock, type RandomBytes } from '@skep/kernel';
import { isLoginToken, type ApiToken, type User } from '@skep/model';
import {
  createUser,
  revokeCredentials,
  revokeSessions,
  isSessionExpired,
  removeUser,
  updateUser,
} from '@skep/orchestrator/admin/access/access';
import { mustEnroll } from '@skep/orchestrator/admin/access/second-factor';
import { ssoAccessError } from '@skep/orchestrator/admin/access/sso-users';
import { resolveUser } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import { userTarget } from '../../audit/targets.ts';
import { Writer } from '../../audit/writer.ts';
import { CredentialChecker } from '../../auth/credential-checker.ts';
import { PasswordHasher } from '../../auth/password.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { toPage } from '../../request/list.ts';
import type { Caller } from '../../request/request-context.ts';
import { toTokenView, toUserView } from '../../views/views.ts';

/** A user without a cluster role is stored as a viewer with a flag. */
function storedRole(role: User['role'] | 'none'): Pick<User, 'role' | 'isProjectMember'> {
  return role === 'none' ? { role: 'viewer', isProjectMember: true } : { role };
}

@Injectable()
export class UsersService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(PasswordHasher) private readonly hasher: PasswordHasher,
    @Inject(CredentialChecker) private readonly credentials: CredentialChecker,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  list(query: RequestOf<'listUsers'>['query']): ResponseOf<'listUsers'> {
    return this.controlPlane.view((tx) => {
      const page = toPage(tx.list('user'), query, ({ id, name }) => ({ id, name }));
      return { ...page, items: page.items.map(this.#viewIn(tx)), rev: tx.logIndex };
    });
  }

  get(ref: string): UserView {
    return this.controlPlane.view((tx) => this.#viewIn(tx)(resolveUser(tx, ref)));
  }

  #viewIn(tx: ReadTx): (user: User) => UserView {
    const nowMs = this.clock.nowMs();
    const open = Map.groupBy(
      tx.list('session').filter((session) => !isSessionExpired(session, nowMs)),
      ({ userId }) => userId,
    );
    const logins = Map.groupBy(this.#validTokens(tx).filter(isLoginToken), ({ ownerId }) => ownerId);
    return (user) => ({
      ...toUserView(user, open.get(user.id)?.length ?? 0, nowMs),
      ...defined<Pick<UserView, 'ssoError'>>({ ssoError: ssoAccessError(tx, user, nowMs) }),
      logins: logins.get(user.id)?.length ?? 0,
      ...(mustEnroll(tx, user) ? { mustEnroll: true } : {}),
    });
  }

  #validTokens(tx: ReadTx): ApiToken[] {
    const nowMs = this.clock.nowMs();
    return tx
      .list('apiToken')
      .filter(({ expiresAtMs, certificate }) => expiresAtMs > nowMs && certificate === undefined);
  }

  async create(
    { password, ...rest }: RequestOf<'createUser'>['body'],
    caller: Caller,
  ): Promise<ResponseOf<'createUser'>> {
    // An account without a password gets a random one, so that managers of every version reject all sign-ins.
    const randomPassword = Buffer.from(this.randomBytes(32)).toString('base64url');
    const passwordHash = await this.hasher.hash(password ?? randomPassword);
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'user.create', target: userTarget, detail: coded('role', rest.role) },
      (tx) => createUser(tx, defined({ ...rest, ...storedRole(rest.role), passwordHash }), this.ids),
    );
    return { rev, item: this.get(value.id) };
  }

  async patch(
    ref: string,
    { password, ...changes }: RequestOf<'patchUser'>['body'],
    caller: Caller,
  ): Promise<ResponseOf<'patchUser'>> {
    const passwordHash = password === undefined ? undefined : await this.hasher.hash(password);
    const { role, ...rest } = changes;
    const changed = [...Object.keys(changes), ...(password === undefined ? [] : ['password'])];
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'user.update', target: userTarget, detail: coded('changed', changed.join(', ')) },
      (tx) =>
        updateUser(
          tx,
          defined({
            user: ref,
            ...rest,
            ...(role && storedRole(role)),
            passwordHash,
            keptTokenId: caller.principal.tokenId,
          }),
        ),
    );
    return { rev, item: this.get(value.id) };
  }

  /** The session or token of the caller stays valid. */
  async endSessions(ref: string, caller: Caller): Promise<ResponseOf<'endUserSessions'>> {
    let revokedTokens: string[] = [];
    const { value, rev } = await this.writer.write(
      caller,
      { action: 'session.remove', target: userTarget, detail: coded('allCredentials') },
      (tx) => {
        const user = resolveUser(tx, ref);
        const keptId = caller.principal.sessionId ?? caller.principal.tokenId;
        revokedTokens = revokeCredentials(tx, user.id, keptId)
          .map(({ name }) => name)
          .sort();
        return user;
      },
    );
    const remainingTokens = this.controlPlane.view((tx) =>
      this.#validTokens(tx)
        .filter(({ ownerId }) => ownerId === value.id)
        .map((token) => toTokenView(tx, token))
        .toSorted((a, b) => a.name.localeCompare(b.name)),
    );
    return { rev, item: this.get(value.id), revokedTokens, remainingTokens };
  }

  async remove(ref: string, caller: Caller): Promise<ResponseOf<'removeUser'>> {
    const { rev } = await this.writer.write(caller, { action: 'user.remove', target: userTarget }, (tx) =>
      removeUser(tx, ref),
    );
    return { rev };
  }

  /**
   * Updates the caller's language and password. @throws SwarmError `failed_precondition` for callers without an
   * account.
   */
  async updateSelf(caller: Caller, body: RequestOf<'updateMe'>['body']): Promise<User> {
    const { userId, kind, sessionId } = caller.principal;
    const user = this.controlPlane.view((tx) => (userId === undefined ? undefined : tx.get('user', userId)));
    if (kind !== 'user' || user === undefined) {
      throw new SwarmError(
        'failed_precondition',
        'only user accounts have settings; sign in with a password',
      );
    }
    const { password } = body;
    const passwordHash =
      password === undefined ? undefined : await this.#newPassword(user, password, caller.principal.from);
    const { value } = await this.writer.write(
      caller,
      {
        action: 'user.update',
        target: userTarget,
        detail: coded('ownChanged', Object.keys(body).join(', ')),
      },
      (tx) => {
        const changes = defined({ passwordHash, locale: body.locale });
        if (passwordHash === undefined) {
          return tx.patch('user', user.id, changes);
        }
        revokeSessions(tx, user.id, sessionId);
        return tx.patch('user', user.id, { ...changes, link: undefined });
      },
    );
    return value;
  }

  async #newPassword(
    user: User,
    password: { readonly current: string; readonly new: string },
    from: string,
  ): Promise<string> {
    if (
      !(await this.credentials.verifyPassword(user, {
        username: user.name,
        password: password.current,
        from,
      }))
    ) {
      throw new SwarmError('permission_denied', 'the current password is wrong', {
        fields: [{ path: 'password.current', code: 'wrong_password', message: 'is wrong' }],
      });
    }
    return this.hasher.hash(password.new);
  }
}
