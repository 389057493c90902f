import { Inject, Injectable } from '@nestjs/common';
import type { RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { coded, type Change } from '@skep/controlplane/audit';
import { SwarmError, type Clock, type RandomBytes } from '@skep/kernel';
import type { User } from '@skep/model';
import type { Factor } from '@skep/model/second-factor';
import { addFactor, assertCanAddFactor } from '@skep/orchestrator/admin/access/second-factor';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import type { ReadTx, WriteTx } from '@skep/store';

import { userTarget } from '../../audit/targets.ts';
import { Ids } from '../../core/ids.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import type { RequestContext } from '../../request/request-context.ts';
import { CredentialChecker } from '../credential-checker.ts';
import { FactorCipher, userOfTicket, type Ticket } from './factor-cipher.ts';
import { creationOptions, relyingPartyOf, verifyAttestation } from './passkeys.ts';
import { createRecoveryCodes } from './recovery-codes.ts';
import { createTotpSecret, loadTotpMatcher, parseTotpCode } from './totp.ts';

type Confirmation = RequestOf<'completeEnrollment'>['body'];

/** A factor that its user has confirmed. The caller stores it with `apply`. */
export interface ConfirmedFactor {
  readonly user: User;
  readonly type: Factor['type'];
  /** Only the first factor has them. */
  readonly recoveryCodes: string[] | undefined;
  readonly change: Change<User>;
  /** `keptId` is the caller's session or token. */
  readonly apply: (tx: WriteTx, keptId?: string) => User;
}

/** Adds second factors in two steps. Nothing is stored until the user has proved that the new factor works. */
@Injectable()
export class EnrollmentService {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CredentialChecker) private readonly credentials: CredentialChecker,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
  ) {}

  async start(
    body: RequestOf<'startEnrollment'>['body'],
    context: RequestContext,
  ): Promise<ResponseOf<'startEnrollment'>> {
    const { type, origin = '' } = body;
    const user = await this.credentials.checkPassword(body, context, 'secondFactor.create');
    // These checks come first, so that a request that must fail consumes no code.
    if (type === 'passkey') {
      relyingPartyOf(origin);
    }
    this.controlPlane.view((tx) => assertCanAddFactor(tx, user, type));
    const { version } =
      user.secondFactor === undefined
        ? user
        : await this.credentials.checkFactor(user, body, context, 'secondFactor.create');
    const issue = (fields: Pick<Ticket, 'totpSecret' | 'origin'>): string =>
      this.controlPlane.view((tx) =>
        new FactorCipher(tx).issueTicket('enrollment', {
          userId: user.id,
          version,
          issuedAtMs: this.clock.nowMs(),
          ...fields,
        }),
      );
    if (type === 'passkey') {
      const ticket = issue({ origin });
      return { ticket, passkeyOptions: await creationOptions(user, { challenge: ticket, origin }) };
    }
    const clusterName = this.controlPlane.view((tx) => tx.cluster()?.spec.name) ?? '';
    const totp = await createTotpSecret(`${user.name}@${clusterName}`, this.randomBytes);
    return { ticket: issue({ totpSecret: totp.secret }), totp };
  }

  /** @throws SwarmError `failed_precondition` for an invalid ticket, `invalid_argument` for a wrong code or passkey. */
  async confirm(body: Confirmation): Promise<ConfirmedFactor> {
    const ticket = this.controlPlane.view((tx) => new FactorCipher(tx).readTicket('enrollment', body.ticket));
    if (ticket === undefined) {
      throw expired();
    }
    const user = this.controlPlane.view((tx) => requireUser(tx, ticket, this.clock.nowMs()));
    const factor =
      ticket.totpSecret === undefined
        ? await this.#confirmPasskey(body, ticket.origin ?? '')
        : await this.#confirmTotp(body, user, ticket.totpSecret);
    const { codes, sha256s } = createRecoveryCodes(user.id, this.randomBytes);
    return {
      user,
      type: factor.type,
      recoveryCodes: user.secondFactor === undefined ? codes : undefined,
      change: { action: 'secondFactor.create', target: userTarget, detail: describeFactor(factor) },
      apply: (tx, keptId) =>
        addFactor(tx, requireUser(tx, ticket, tx.nowMs), { factor, recoveryCodeSha256s: sha256s, keptId }),
    };
  }

  async #confirmTotp({ code = '' }: Confirmation, user: User, secret: string): Promise<Factor> {
    const [match, nowMs] = [await loadTotpMatcher(), this.clock.nowMs()];
    const lastStep = match(secret, parseTotpCode(code) ?? '', nowMs);
    if (lastStep === undefined) {
      throw invalidField(
        'code',
        `the code is wrong; check it, and that your device has the time of the leader, ${new Date(nowMs).toISOString()}`,
      );
    }
    const encryptedSecret = this.controlPlane.view((tx) =>
      new FactorCipher(tx).encryptSecret(user.id, secret),
    );
    return { id: this.ids.newId(), type: 'totp', createdAtMs: nowMs, encryptedSecret, lastStep };
  }

  async #confirmPasskey(
    { ticket, passkey, name = 'Passkey' }: Confirmation,
    origin: string,
  ): Promise<Factor> {
    if (passkey === undefined) {
      throw invalidField('passkey', 'passkey is required, because the ticket is for a passkey');
    }
    const credential = await verifyAttestation(passkey, { challenge: ticket, origin });
    const createdAtMs = this.clock.nowMs();
    return { id: this.ids.newId(), type: 'passkey', createdAtMs, name, origin, ...credential };
  }
}

/** Returns the audit detail that identifies a factor. */
export function describeFactor(factor: Factor): ReturnType<typeof coded> {
  return factor.type === 'totp' ? coded('totp') : coded('passkey', factor.name);
}

function requireUser(tx: ReadTx, ticket: Ticket, nowMs: number): User {
  const user = userOfTicket(tx, ticket, nowMs);
  if (user === undefined) {
    throw expired();
  }
  return user;
}

function expired(): SwarmError {
  return new SwarmError(
    'failed_precondition',
    'the enrollment is older than 10 minutes, or the account has changed since it started; start again',
    { details: { rejection: 'expired' } },
  );
}
