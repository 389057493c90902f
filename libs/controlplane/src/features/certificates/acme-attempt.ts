import { backoffMs, errorMessage, formatDurationMs, isDeepEqual } from '@skep/kernel';
import {
  type Certificate,
  type CertificateBundle,
  type CertificateConfig,
  type ChallengeRecord,
} from '@skep/model';
import {
  afterFailure,
  afterIssuance,
  afterRenewalPoll,
  certificateStatusOf,
  challengeTypeOf,
  preflightFailure,
  shouldOrderUnchecked,
  unsupportedHostFailure,
  type AttemptFailure,
  type ChallengeType,
} from '@skep/orchestrator';
import type { PatchFields } from '@skep/store';

import { leaderContext, type EventDraft } from '../../consensus/state/state-access.ts';
import { failedEvent, issuedEvent, leftoverEvent } from './certificate-events.ts';
import type { AcmeAccount, CertificatePorts, NetworkContext, OrderState } from './certificate-ports.ts';
import { IssuanceError, detailOf, failAs } from './issuance-error.ts';

const POLL_BACKOFF = { baseMs: 250, maxMs: 10_000 } as const;
/** The time for each of validation and DNS propagation. After it, the next attempt resumes the order. */
const WAIT_MAX_MS = 300_000;
/** In a successful response, `Retry-After` is only a suggestion. ZeroSSL suggests a day after a failed validation. */
const POLL_DELAY_MAX_MS = 30_000;
const CLEANUP_RETRIES_MS = [1000, 10_000, 60_000] as const;
const WRITE_RETRY_MS = 1000;

export interface AttemptContext extends NetworkContext {
  readonly settingsRevision: number;
}

type Order = NonNullable<Certificate['order']>;
type AccountKey = NonNullable<CertificateConfig['account']>;

/**
 * One attempt to obtain a certificate from an ACME CA. The order and its key are stored before the order is used, and
 * every later step follows from the order's state at the CA. Any leader can therefore resume it.
 */
export class AcmeAttempt {
  readonly #ports: CertificatePorts;
  readonly #context: AttemptContext;
  readonly #challengeType: ChallengeType;
  /** The stored object, with the writes of this attempt. */
  #certificate: Certificate;
  /** Set if this attempt orders although the check has failed. */
  #failedCheck: AttemptFailure | undefined;

  constructor(ports: CertificatePorts, certificate: Certificate, context: AttemptContext) {
    this.#ports = ports;
    this.#certificate = certificate;
    this.#context = context;
    this.#challengeType = challengeTypeOf(certificate.name, context.settings);
  }

  /** Obtains the certificate, and stores it or the failure. Rejects only if the attempt is aborted. */
  async run(accountKey: AccountKey): Promise<void> {
    const { clock, random, log } = this.#ports;
    let bundle: CertificateBundle;
    try {
      bundle = await this.#obtain(accountKey);
    } catch (error) {
      const params = { detail: detailOf(error) };
      await this.#storeFailure(
        error instanceof IssuanceError
          ? this.#withFailedCheck(error.failure)
          : { code: 'certificate.unavailable', params },
      );
      return;
    }
    await this.#store(afterIssuance(bundle, clock.nowMs(), random()), [
      issuedEvent(this.#certificate, bundle),
    ]);
    log.info({ host: this.#certificate.name, issuer: bundle.issuer }, 'certificate issued');
  }

  /** Asks the CA when to renew. If that fails, the renewal keeps its time. */
  async pollRenewalInfo(): Promise<void> {
    const { network, clock, random, log } = this.#ports;
    const { name: host, bundle } = this.#certificate;
    const info = await network.renewalInfo(bundle?.chainPem ?? '', this.#context).catch((error: unknown) => {
      log.info({ host, reason: detailOf(error) }, 'failed to get renewal information');
      return undefined;
    });
    const context = { nowMs: clock.nowMs(), random: random() };
    // A user may have requested a renewal in the meantime.
    await this.#store((stored) => afterRenewalPoll(stored, info, context));
  }

  /** Removes the challenge record. A leftover record must not block a renewal, so the last failure is only reported. */
  async cleanUp(retries = 0): Promise<void> {
    const { challengeRecord: record } = this.#certificate;
    if (record === undefined) {
      return;
    }
    const events = await this.#ports.network.updateRecord('cleanup', record, this.#context).then(
      () => [],
      (error: unknown) => [leftoverEvent(this.#certificate, record.name, detailOf(error))],
    );
    const delayMs = events.length > 0 ? CLEANUP_RETRIES_MS[retries] : undefined;
    if (delayMs === undefined) {
      await this.#store({ challengeRecord: undefined }, events);
    } else {
      await this.#sleep(delayMs);
      await this.cleanUp(retries + 1);
    }
  }

  async #obtain({ keyPem, thumbprint }: AccountKey): Promise<CertificateBundle> {
    const { network, crypto, clock } = this.#ports;
    const { name: host } = this.#certificate;
    let { order } = this.#certificate;
    throwIfFailed(unsupportedHostFailure(host, this.#context.settings));
    if (order === undefined) {
      await this.#preflight(thumbprint);
    }
    const account = await network.openAccount(keyPem, this.#context);
    if (order === undefined) {
      order = {
        url: await account.createOrder(host, this.#certificate.bundle?.chainPem),
        keyPem: crypto.createKey(),
        createdAtMs: clock.nowMs(),
      };
      await this.#store({ order });
    }
    const chainPem = await this.#complete(account, order);
    try {
      const bundle = crypto.readBundle({ chainPem, keyPem: order.keyPem }, clock.nowMs());
      if (!bundle.hosts.includes(host)) {
        throw new Error(`it is for ${bundle.hosts.join(', ')}`);
      }
      return bundle;
    } catch (error) {
      const detail = `the issued certificate is unusable: ${detailOf(error)}`;
      throw new IssuanceError({ code: 'certificate.rejected', params: { detail }, isOrderLost: true });
    }
  }

  async #preflight(thumbprint: string): Promise<void> {
    if (this.#challengeType !== 'http-01' || this.#context.settings.skipCheck) {
      return;
    }
    const { network, clock } = this.#ports;
    const failure = await network.probe(this.#certificate.name, thumbprint, this.#context).then(
      (probes) => this.#ports.view((tx) => preflightFailure(tx, probes)),
      (error: unknown): AttemptFailure => ({
        code: 'certificate.dnsLookup',
        params: { detail: detailOf(error) },
      }),
    );
    if (failure !== undefined && !shouldOrderUnchecked(this.#certificate, failure, clock.nowMs())) {
      throw new IssuanceError(failure);
    }
    this.#failedCheck = failure;
  }

  /** If the CA confirms a failed check, the check remains the reason, and is repeated at its short interval. */
  #withFailedCheck(failure: AttemptFailure): AttemptFailure {
    const check = this.#failedCheck;
    return check === undefined || failure.code !== 'certificate.validation'
      ? failure
      : {
          ...failure,
          code: check.code,
          params: { ...check.params, caDetail: failure.params['detail'] ?? '' },
        };
  }

  /** Advances the order until it is valid, and returns the chain. */
  async #complete(account: AcmeAccount, { url, keyPem }: Order): Promise<string> {
    const { clock } = this.#ports;
    const done = new Set<'pending' | 'ready'>();
    let deadlineMs = clock.monotonicMs() + WAIT_MAX_MS;
    for (let polls = 0; ;) {
      const state = await account.readOrder(url, this.#challengeType);
      if (state.status === 'valid') {
        return account.download(state.certificateUrl);
      }
      if (state.status === 'invalid') {
        const params = { detail: detailOf(state.detail) };
        throw new IssuanceError({ code: 'certificate.validation', params, isOrderLost: true });
      }
      if (state.status !== 'processing' && !done.has(state.status)) {
        done.add(state.status);
        const step =
          state.status === 'ready'
            ? account.finalize(state.finalizeUrl, this.#certificate.name, keyPem)
            : this.#prepareChallenge(state.challenge.value).then(() => account.respond(state.challenge.url));
        await step.catch(async (error: unknown) => {
          // The CA rejects a step that the previous leader's request has completed in the meantime.
          const isRejected = error instanceof IssuanceError && error.failure.code === 'certificate.rejected';
          if (!isRejected || (await account.readOrder(url, this.#challengeType)).status === state.status) {
            throw error;
          }
        });
        [polls, deadlineMs] = [0, clock.monotonicMs() + WAIT_MAX_MS];
      }
      const retryAfterMs = state.status === 'processing' ? state.retryAfterMs : undefined;
      const delayMs = Math.max(
        Math.min(retryAfterMs ?? 0, POLL_DELAY_MAX_MS),
        backoffMs(polls, POLL_BACKOFF),
      );
      if (clock.monotonicMs() + delayMs > deadlineMs) {
        throw new IssuanceError(timeoutFailure(state));
      }
      polls += 1;
      await this.#sleep(delayMs);
    }
  }

  /** Publishes the TXT record of a DNS-01 challenge. The proxies respond to HTTP-01 without preparation. */
  async #prepareChallenge(value: string): Promise<void> {
    if (this.#challengeType !== 'dns-01') {
      return;
    }
    const { network } = this.#ports;
    const name = await network
      .challengeName(this.#certificate.name, this.#context)
      .catch(failAs('certificate.dnsLookup'));
    const record = { name, value };
    if (!isDeepEqual(record, this.#certificate.challengeRecord)) {
      await this.cleanUp();
      await this.#store({ challengeRecord: record });
    }
    await network
      .updateRecord('present', record, this.#context)
      .catch(failAs('certificate.dnsUpdate', { record: name }));
    const { dnsWaitMs } = this.#context.settings;
    await (dnsWaitMs === undefined ? this.#awaitPropagation(record) : this.#sleep(dnsWaitMs));
  }

  async #awaitPropagation(record: ChallengeRecord): Promise<void> {
    const { network, clock } = this.#ports;
    const deadlineMs = clock.monotonicMs() + WAIT_MAX_MS;
    for (let polls = 0; clock.monotonicMs() < deadlineMs; polls += 1) {
      if (await network.isPublished(record, this.#context).catch(failAs('certificate.dnsLookup'))) {
        return;
      }
      await this.#sleep(backoffMs(polls, POLL_BACKOFF));
    }
    const params = { record: record.name, timeout: formatDurationMs(WAIT_MAX_MS) };
    throw new IssuanceError({ code: 'certificate.dnsPropagation', params });
  }

  /** Stores a failure. It becomes an event when it is first reported, and when its reason changes. */
  async #storeFailure(failure: AttemptFailure): Promise<void> {
    const { clock, random, log } = this.#ports;
    const before = this.#certificate;
    const nowMs = clock.nowMs();
    const { settingsRevision } = this.#context;
    const fields = afterFailure(before, failure, { nowMs, random: random(), settingsRevision });
    const reported = certificateStatusOf({ ...before, ...fields } as Certificate, nowMs).failure;
    const isNew =
      reported !== undefined && reported.code !== certificateStatusOf(before, nowMs).failure?.code;
    await this.#store(fields, isNew ? [failedEvent(before, failure)] : []);
    const entry = { host: before.name, code: failure.code, ...failure.params };
    log[isNew ? 'warn' : 'debug'](entry, 'failed to obtain a certificate');
  }

  /** Retries a write until the attempt is aborted, because a lost write would cause another order. */
  async #store(
    fields: PatchFields<Certificate> | ((stored: Certificate) => PatchFields<Certificate>),
    events: readonly EventDraft[] = [],
  ): Promise<void> {
    const { id, name } = this.#certificate;
    for (;;) {
      this.#context.signal.throwIfAborted();
      try {
        const { value } = await this.#ports.update(leaderContext<Certificate>(this.#ports, events), (tx) =>
          tx.patch(
            'certificate',
            id,
            typeof fields === 'function' ? fields(tx.get('certificate', id) ?? this.#certificate) : fields,
          ),
        );
        this.#certificate = value;
        return;
      } catch (error) {
        this.#ports.log.debug({ host: name, reason: errorMessage(error) }, 'failed to store a certificate');
        await this.#sleep(WRITE_RETRY_MS);
      }
    }
  }

  async #sleep(delayMs: number): Promise<void> {
    const { signal } = this.#context;
    signal.throwIfAborted();
    await new Promise<void>((resolve) => {
      const cancel = this.#ports.timers.after(delayMs, end);
      signal.addEventListener('abort', end);
      function end(): void {
        cancel();
        signal.removeEventListener('abort', end);
        resolve();
      }
    });
    signal.throwIfAborted();
  }
}

/** Gives up an order whose validation the CA has postponed, because a new order is validated at once. */
function timeoutFailure(state: OrderState): AttemptFailure {
  const params = { detail: `the order did not complete within ${formatDurationMs(WAIT_MAX_MS)}` };
  return state.status === 'processing' &&
    state.isValidating === true &&
    (state.retryAfterMs ?? 0) > WAIT_MAX_MS
    ? { code: 'certificate.validation', params, isOrderLost: true }
    : { code: 'certificate.unavailable', params };
}

function throwIfFailed(failure: AttemptFailure | undefined): void {
  if (failure !== undefined) {
    throw new IssuanceError(failure);
  }
}
