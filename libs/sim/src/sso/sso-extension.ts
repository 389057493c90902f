import { encryptSsoSecret, ssoLoop, type Refresh } from '@skep/controlplane/sso';
import { SwarmError, type RandomBytes } from '@skep/kernel';
import type { SsoSettings, User } from '@skep/model';
import { signInSsoUser } from '@skep/orchestrator/admin/access/sso-users';
import { Violation } from '@skep/orchestrator/checkers';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx, WriteTx } from '@skep/store';

import { confirmByWrite } from '../alerts/outage-extension.ts';
import { schedulePoisson } from '../core/poisson.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import type { Command } from '../swarm/requests.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const SUBJECTS = Array.from({ length: 16 }, (_, index) => `user-${String(index)}`);
const CHANGES_PER_MINUTE = 12;

const SETTINGS: SsoSettings = {
  issuer: 'https://id.test',
  clientId: 'skep',
  displayName: 'SSO',
  consoleUrls: [],
  scopes: [],
  promptsForConsent: false,
  usernameClaim: 'sub',
  groupsClaims: ['groups'],
  allowedGroups: ['staff', 'platform'],
  allowedDomains: [],
  roleMappings: [{ group: 'platform', role: 'admin' }],
  checkIntervalMs: 10_000,
  gracePeriodMs: 3_600_000,
};

interface Account {
  isEnabled: boolean;
  groups: readonly string[];
  /** Whether the provider has rejected one of the account's tokens. */
  wasRejected: boolean;
}

/**
 * Users sign in at a provider that rotates refresh tokens, fails, disables accounts and changes groups. No user may be
 * suspended without a rejection, no leader may use a token twice, and all changes must arrive in the end.
 */
export class SsoExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly figures = { ssoRefreshes: 0, ssoRejections: 0, ssoFailures: 0 };
  readonly #accounts = new Map<string, Account>(
    SUBJECTS.map((subject) => [subject, { isEnabled: true, groups: ['staff'], wasRejected: false }]),
  );
  /** The controller that used each token. */
  readonly #used = new Map<string, object>();
  #issued = 0;
  /** The users after the latest committed entry. */
  #users: readonly User[] = [];
  readonly #randomBytes: RandomBytes = (count) =>
    Uint8Array.from({ length: count }, () => this.#context.random.nextInt(256));

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  setUp(tx: WriteTx): void {
    tx.patch('cluster', requireCluster(tx).id, { sso: SETTINGS });
    SUBJECTS.forEach((subject) => this.#signIn(subject)(tx));
  }

  start(): void {
    const { world, random } = this.#context;
    schedulePoisson(
      { queue: world.queue, random, isOn: () => world.isSafetyPhase },
      CHANGES_PER_MINUTE,
      () => {
        const account = random.pick([...this.#accounts.values()]);
        account.isEnabled = random.chance(0.7);
        account.groups = random.pick([['staff'], ['platform']]);
      },
    );
  }

  nextCommand(): Command {
    return this.#signIn(this.#context.random.pick(SUBJECTS));
  }

  #signIn(subject: string): Command {
    const { isEnabled, groups } = this.#accounts.get(subject) ?? { isEnabled: false, groups: [] };
    const secret = { purpose: 'refresh token', value: this.#issue() } as const;
    const identity = { issuer: SETTINGS.issuer, subject, username: subject, groups };
    return (tx) => {
      const encryptedRefreshToken = encryptSsoSecret(requireCluster(tx), secret, this.#randomBytes);
      const input = { identity, verifiedAtMs: tx.nowMs, encryptedRefreshToken, passwordHash: '' };
      return isEnabled ? signInSsoUser(tx, input, { newId: () => `id-${subject}` }) : undefined;
    };
  }

  #issue(): string {
    this.#issued += 1;
    return `token-${String(this.#issued)}`;
  }

  duties(manager: ManagerParts): Duties {
    let term = {};
    const loop = ssoLoop({
      ...manager.ports,
      randomBytes: this.#randomBytes,
      confirmQuorum: () => confirmByWrite(manager),
      provider: {
        probe: () => this.#delay(manager),
        assertClientAccepted: () => this.#delay(manager),
        refresh: async (_settings, grant) => {
          const user = term;
          await this.#delay(manager);
          return this.#refresh(grant, user);
        },
      },
    });
    const start = (): void => {
      term = {};
      loop.start();
    };
    return { leader: [{ start, stop: () => loop.stop() }] };
  }

  /** The time of one request. While faults are injected, it may be long, or end in an error. */
  async #delay({ process }: ManagerParts): Promise<void> {
    const { world, random } = this.#context;
    const isSlow = world.isSafetyPhase && random.chance(0.2);
    await new Promise<void>((resolve) => {
      process.post(1 + random.nextInt(isSlow ? 4000 : 50), resolve);
    });
    if (world.isSafetyPhase && random.chance(0.1)) {
      this.figures.ssoFailures += 1;
      throw new SwarmError('failed_precondition', 'the provider failed');
    }
  }

  #refresh({ subject, refreshToken }: { subject: string; refreshToken: string }, term: object): Refresh {
    const { world, plant } = this.#context;
    const account = this.#accounts.get(subject);
    const previousUser = this.#used.get(refreshToken);
    this.#used.set(refreshToken, term);
    world.check(() => {
      if (previousUser === term) {
        throw new Violation('anytime_refreshTokenIsUsedOnce', `one leader used ${refreshToken} twice`);
      }
    });
    if (account?.isEnabled !== true || previousUser !== undefined) {
      this.figures.ssoRejections += 1;
      this.#accounts.set(subject, { isEnabled: false, groups: [], ...account, wasRejected: true });
      return { type: 'rejected', reason: 'invalid_grant' };
    }
    this.figures.ssoRefreshes += 1;
    const next = plant === 'dropRotatedToken' ? undefined : this.#issue();
    return { type: 'confirmed', claims: { sub: subject, groups: account.groups }, refreshToken: next };
  }

  onApplied(tx: ReadTx): void {
    this.#users = tx.list('user');
    for (const { name, sso } of this.#users) {
      if (sso?.suspension !== undefined && this.#accounts.get(name)?.wasRejected !== true) {
        throw new Violation('anytime_suspensionNeedsRejection', `${name} is suspended: ${sso.suspension}`);
      }
    }
  }

  problem(): Problem | undefined {
    const outdated = this.#users.find(({ name, role, sso }) => {
      const account = this.#accounts.get(name);
      const isCurrent =
        account?.isEnabled === true && (role === 'admin') === account.groups.includes('platform');
      return sso?.suspension === undefined && !isCurrent;
    });
    return outdated === undefined
      ? undefined
      : { property: 'eventually_accessFollowsProvider', text: `${outdated.name} has outdated access` };
  }
}
