import { Inject, Injectable } from '@nestjs/common';
import type { PasswordLinkView, RequestOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded } from '@skep/controlplane/audit';
import { SwarmError, defined, type Clock, type RandomBytes } from '@skep/kernel';
import type { User } from '@skep/model';
import { setPasswordLink, updateUser } from '@skep/orchestrator/admin/access/access';
import type { ReadTx } from '@skep/store';

import { isSameSecret, newCredential, sha256Of } from '../access/credential.ts';
import { userTarget } from '../audit/targets.ts';
import { Writer, signInContext } from '../audit/writer.ts';
import type { ManagerConfig } from '../core/config.ts';
import { publicUrl } from '../core/public-url.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, RANDOM_BYTES } from '../core/tokens.ts';
import type { Caller, RequestContext } from '../request/request-context.ts';
import { PasswordHasher } from './password.ts';
import { SignInThrottle } from './sign-in-throttle.ts';

const TOKEN_PREFIX = 'SKEPPWD-';
/** Long enough to cover a weekend. */
const LINK_TTL_MS = 3 * 86_400_000;

interface CreatedLink {
  readonly user: User;
  readonly expiresAtMs: number;
}

type ChosenPassword = RequestOf<'choosePassword'>['body'];

/** One-time links with which new users set a password and existing users reset it. */
@Injectable()
export class PasswordLinks {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(PasswordHasher) private readonly hasher: PasswordHasher,
    @Inject(SignInThrottle) private readonly throttle: SignInThrottle,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  async create(ref: string, caller: Caller): Promise<PasswordLinkView> {
    const { text, sha256 } = newCredential(TOKEN_PREFIX, this.randomBytes);
    const { value, rev } = await this.writer.write(
      caller,
      {
        action: 'user.update',
        target: ({ user }: CreatedLink) => userTarget(user),
        detail: coded('linkMade'),
      },
      (tx) => {
        const expiresAtMs = tx.nowMs + LINK_TTL_MS;
        return { expiresAtMs, user: setPasswordLink(tx, ref, { tokenSha256: sha256, expiresAtMs }) };
      },
    );
    const url = `${this.controlPlane.view((tx) => publicUrl(tx, this.config))}/welcome#token=${text}&name=${value.user.name}`;
    return { rev, token: text, url, expiresAtMs: value.expiresAtMs };
  }

  /**
   * Sets the password of the link's user and invalidates the link, atomically.
   * @throws SwarmError `unauthenticated` for an invalid, used or expired link.
   */
  async redeem({ token, password, locale }: ChosenPassword, context: RequestContext): Promise<User> {
    const attempt = { subject: 'a password link', address: context.from };
    this.throttle.begin(attempt);
    const digest = sha256Of(token);
    const { name } = this.controlPlane.view((tx) => userOfLink(tx, digest, this.clock.nowMs()));
    this.throttle.succeeded(attempt);
    const passwordHash = await this.hasher.hash(password);
    const { value } = await this.controlPlane.update(
      signInContext<User>(name, context, {
        action: 'user.update',
        target: userTarget,
        detail: coded('linkUsed'),
      }),
      (tx) => updateUser(tx, defined({ user: userOfLink(tx, digest, tx.nowMs).id, passwordHash, locale })),
    );
    return value;
  }
}

function userOfLink(tx: ReadTx, digest: string, nowMs: number): User {
  const user = tx
    .list('user')
    .find(({ link }) => link !== undefined && isSameSecret(link.tokenSha256, digest));
  if (user?.link === undefined || user.link.expiresAtMs <= nowMs || user.disabled === true) {
    throw new SwarmError(
      'unauthenticated',
      'the link is invalid, already used or older than 3 days; ask an administrator for a new one',
    );
  }
  return user;
}
