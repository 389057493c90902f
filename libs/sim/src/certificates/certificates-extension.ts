import { ControllerLoop } from '@skep/controlplane';
import {
  ATTEMPTS_MAX,
  CertificateController,
  type AcmeAccount,
  type CertificatePorts,
} from '@skep/controlplane/certificates';
import { defined } from '@skep/kernel';
import { DEFAULT_CERTIFICATE_SETTINGS, type Certificate } from '@skep/model';
import { isWildcardHost } from '@skep/model/domain-name';
import { patchCertificateConfig } from '@skep/orchestrator';
import { Violation } from '@skep/orchestrator/checkers';
import type { AppliedEntry, Kind, ReadTx, WriteTx } from '@skep/store';

import { FastTime } from '../core/fast-time.ts';
import type { Problem } from '../swarm/convergence.ts';
import type { Duties, ManagerParts } from '../swarm/manager-extension.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';
import { CertificateChecker } from './certificate-checker.ts';
import { FakeCa, LIFETIME_MS } from './fake-ca.ts';

/** A certificate is valid for 30 simulated seconds, and is renewed after 18 to 20. */
const SPEED = 60;
const HOSTS = [...['a', 'b', 'c', 'd', '*'].map((label) => `${label}.example.com`), 'app.internal'];
/** The leader's check of this host always fails, as behind NAT without hairpin. */
const UNREACHABLE_HOST = 'd.example.com';
/** The CA revokes each certificate of this host, and announces it in the renewal information. */
const REVOKED_HOST = 'c.example.com';

/** One term of a leader. */
interface LeaderTerm {
  readonly isRunning: () => boolean;
  /** The number of requests in flight. */
  requests: number;
}

/**
 * Runs the certificate controller against a CA that loses requests and responses, fails validations and limits rates.
 * Each host must have one order at a time, across failovers, and get its certificate in the end.
 */
export class CertificatesExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly #time: FastTime;
  readonly #ca = new FakeCa(() => this.#nowMs);
  readonly #checker = new CertificateChecker(this.#ca, UNREACHABLE_HOST);
  /** The committed certificates, by host. */
  readonly #certificates = new Map<string, Certificate>();
  /** The term in which each order was created. */
  readonly #orderTerms = new Map<string, LeaderTerm>();
  readonly figures = { certificatesIssued: 0, ordersRejected: 0, ordersResumed: 0 };
  #newestTerm: LeaderTerm | undefined;
  /** The wall-clock time at the start of the run. */
  #epochMs = 0;
  /** Whether a leader has renewed a certificate that it obtained after the faults. */
  #hasRenewed = false;
  readonly #issuedWithoutFaults = new Map<string, LeaderTerm | undefined>();

  constructor(context: ExtensionContext) {
    this.#context = context;
    this.#time = new FastTime(context.world.queue, SPEED);
  }

  get #nowMs(): number {
    return Math.round(this.#time.from(this.#epochMs + this.#context.world.queue.nowMs));
  }

  setUp(tx: WriteTx): void {
    this.#epochMs = tx.nowMs - this.#context.world.queue.nowMs;
    const dnsProvider = { type: 'hook', name: 'fake' } as const;
    const settings = { ...DEFAULT_CERTIFICATE_SETTINGS, directoryUrl: 'https://ca.example', dnsProvider };
    patchCertificateConfig(tx, { settings });
    const labels = { 'skep.domain': HOSTS.join() };
    const mode = { type: 'replicated', replicas: 0 } as const;
    const spec = { name: 'sites', labels, mode, task: { container: { image: 'good:1' } } };
    tx.create('service', { id: 'sites', spec, specVersion: 1 });
  }

  duties(manager: ManagerParts): Duties {
    const { ports, process, watch } = manager;
    const { plant, random } = this.#context;
    const { life } = process;
    const common = { ...ports, ...this.#time.ports(ports) };
    const loop = new ControllerLoop(common, (term) => {
      const isRunning = (): boolean => process.isUp && process.life === life && !term.signal.aborted;
      const leaderTerm = { isRunning, requests: 0 };
      this.#newestTerm = leaderTerm;
      const certificatePorts: CertificatePorts = {
        ...common,
        watch,
        view: (fn) => ports.view((tx) => fn(this.#seenState(tx))),
        update: this.#update(manager),
        // Planted fault: the jitter moves a renewal past the expiry.
        random: () => (plant === 'renewTooLate' ? 8 : random.nextInt(1000) / 1000),
        network: this.#network(manager, leaderTerm),
        crypto: this.#ca.crypto(ports.newId),
      };
      return new CertificateController(certificatePorts, term);
    });
    return { leader: [loop] };
  }

  /** Planted faults: an attempt does not see the order, or the backoff, that an earlier one has stored. */
  #seenState(tx: ReadTx): ReadTx {
    const { plant } = this.#context;
    if (plant !== 'forgetPendingOrder' && plant !== 'forgetBackoff') {
      return tx;
    }
    const forget = (each: Certificate): Certificate =>
      plant === 'forgetPendingOrder'
        ? defined({ ...each, order: undefined, challengeRecord: undefined })
        : defined({ ...each, ...(each.failure && { failure: undefined, nextAttemptAtMs: undefined }) });
    const list = (kind: Kind): unknown =>
      kind === 'certificate' ? tx.list(kind).map(forget) : tx.list(kind);
    return withOverrides(tx, { list } as Partial<ReadTx>);
  }

  /** Planted fault: the write of an order returns before it is committed. */
  #update({ ports }: ManagerParts): CertificatePorts['update'] {
    return (context, fn) => {
      let value: unknown;
      const result = ports.update(context, (tx) => (value = fn(tx)));
      if (
        this.#context.plant !== 'useOrderBeforeCommit' ||
        (value as Certificate | undefined)?.order === undefined
      ) {
        return result;
      }
      result.catch(() => undefined);
      return Promise.resolve({ value, rev: 0 }) as typeof result;
    };
  }

  #network(manager: ManagerParts, term: LeaderTerm): CertificatePorts['network'] {
    const request = <T>(handle: () => T, canFail = true): Promise<T> =>
      this.#request(manager, term, handle, canFail);
    return {
      openAccount: () => request(() => this.#account(term, request)),
      renewalInfo: (url) =>
        request(() => {
          const { host, changedAtMs } = this.#ca.order(url);
          // Planted fault: the controller does not see the revocation.
          const isRevoked = host === REVOKED_HOST && this.#context.plant !== 'ignoreRevocation';
          // The other windows are after the expiry, and must not postpone a renewal.
          const startMs = changedAtMs + (isRevoked ? 0 : LIFETIME_MS);
          return { startMs, endMs: startMs + 1000 };
        }),
      probe: (host) =>
        request(() => [
          {
            address: '192.0.2.1',
            result: host === UNREACHABLE_HOST || this.#isFault(0.1) ? 'closed' : 'proxy',
          },
        ]),
      challengeName: (host) => request(() => host),
      updateRecord: (action, { value }) =>
        request(() => {
          if (action === 'cleanup') {
            this.#ca.records.delete(value);
          } else if (this.#ca.order(value).status === 'pending') {
            this.#ca.records.add(value);
          }
        }, action === 'present'),
      isPublished: ({ value }) => request(() => this.#ca.records.has(value) && !this.#isFault(0.3)),
    };
  }

  #account(term: LeaderTerm, request: <T>(handle: () => T) => Promise<T>): AcmeAccount {
    const { world, random } = this.#context;
    const ca = this.#ca;
    return {
      createOrder: (host) =>
        request(() => {
          if (this.#isFault(0.1)) {
            throw ca.rateLimit(host, 600_000);
          }
          const url = ca.createOrder(host);
          this.#orderTerms.set(url, term);
          return url;
        }),
      readOrder: (url) => {
        world.check(() => this.#checker.onOrderUsed(url));
        return request(() => ca.stateOf(url));
      },
      respond: (url) =>
        request(() => {
          const { host } = ca.advance(url, 'pending', 'processing');
          world.queue.after(random.nextInt(world.isSafetyPhase ? 3000 : 100), () => {
            const isValid = (!isWildcardHost(host) || ca.records.has(url)) && !this.#isFault(0.15);
            this.figures.ordersRejected += Number(!isValid);
            ca.advance(url, 'processing', isValid ? 'ready' : 'invalid');
          });
        }),
      finalize: (url, _host, keyPem) =>
        request(() => {
          ca.advance(url, 'ready', 'valid').keyPem = keyPem;
        }),
      download: (url) =>
        request(() => {
          this.figures.ordersResumed += Number(this.#orderTerms.get(url) !== term);
          return url;
        }),
    };
  }

  #isFault(probability: number): boolean {
    return this.#context.world.isSafetyPhase && this.#context.random.chance(probability);
  }

  /** One round trip. While faults are injected, it is slow, and the request or the response can be lost. */
  async #request<T>(
    { process }: ManagerParts,
    term: LeaderTerm,
    handle: () => T,
    canFail: boolean,
  ): Promise<T> {
    const { world, random } = this.#context;
    const travel = async (): Promise<void> => {
      await new Promise<void>((resolve) =>
        process.post(1 + random.nextInt(world.isSafetyPhase ? 150 : 10), resolve),
      );
      if (canFail && this.#isFault(0.02)) {
        throw new Error('connection reset');
      }
    };
    term.requests += 1;
    world.check(() => {
      if (term.requests > ATTEMPTS_MAX) {
        throw new Violation('anytime_attemptsAreLimited', `${String(term.requests)} requests are in flight`);
      }
    });
    try {
      await travel();
      const response = handle();
      await travel();
      return response;
    } finally {
      term.requests -= 1;
    }
  }

  onApplied(_tx: ReadTx, { events }: AppliedEntry): void {
    for (const after of events.flatMap((event) => (event.kind === 'certificate' ? (event.new ?? []) : []))) {
      const before = this.#certificates.get(after.name);
      this.#certificates.set(after.name, after);
      this.#checker.onCommit(before, after);
      if (after.bundle !== undefined && after.bundle.notAfterMs !== before?.bundle?.notAfterMs) {
        this.#onIssued(after.name, after.bundle.notAfterMs);
      }
    }
  }

  /** After the faults, a leader that stays in office must replace each certificate that it has obtained in time. */
  #onIssued(host: string, notAfterMs: number): void {
    const { world } = this.#context;
    const term = this.#newestTerm;
    this.figures.certificatesIssued += 1;
    world.trace.record(world.queue.nowMs, `certificate for ${host} issued`);
    // An order can be older than the end of the faults, and its certificate close to its expiry.
    if (world.isSafetyPhase || notAfterMs - this.#nowMs < LIFETIME_MS * 0.9) {
      return;
    }
    this.#hasRenewed ||= host !== REVOKED_HOST && this.#issuedWithoutFaults.get(host) === term;
    this.#issuedWithoutFaults.set(host, term);
    const [property, deadlineMs] =
      host === REVOKED_HOST
        ? ['anytime_revokedIsReplaced', notAfterMs - LIFETIME_MS / 2]
        : ['anytime_renewedBeforeExpiry', notAfterMs];
    world.queue.after((deadlineMs - this.#nowMs) / SPEED, () =>
      world.check(() => {
        const isCurrent = this.#certificates.get(host)?.bundle?.notAfterMs === notAfterMs;
        if (isCurrent && term === this.#newestTerm && term?.isRunning() === true) {
          throw new Violation(property, `the certificate of ${host} was not replaced in time`);
        }
      }),
    );
  }

  problem(): Problem | undefined {
    const host = HOSTS.find((each) => (this.#certificates.get(each)?.bundle?.notAfterMs ?? 0) <= this.#nowMs);
    const text = host === undefined ? 'no certificate was renewed' : `${host} has no valid certificate`;
    return host === undefined && this.#hasRenewed
      ? undefined
      : { property: 'eventually_certificatesAreValid', text };
  }
}
