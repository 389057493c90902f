import { errorMessage, isDeepEqual } from '@skep/kernel';
import { type Certificate, type CertificateConfig } from '@skep/model';
import {
  afterIssuance,
  applyCertificateChanges,
  certificateConfigOf,
  patchCertificateConfig,
  planCertificates,
  type CertificateChange,
  type CertificatePlan,
  servedRoutesOf,
} from '@skep/orchestrator';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { setAcmeThumbprint } from '@skep/orchestrator/features/certificates/certificate';
import type { PatchFields, StoreEvent, Subscription, WriteTx } from '@skep/store';

import type { RootCa } from '../../cluster/ca/authority.ts';
import type { Controller, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext, type EventDraft } from '../../consensus/state/state-access.ts';
import { AcmeAttempt } from './acme-attempt.ts';
import { issuedEvent } from './certificate-events.ts';
import type { CertificatePorts } from './certificate-ports.ts';

/** The limit of concurrent ACME attempts. */
export const ATTEMPTS_MAX = 4;
/** Each write contains the complete object, and this many objects of the largest size fit in a Raft entry. */
const BATCH_MAX = 40;
/** Combines the changes of a deploy into one pass. */
const DEBOUNCE_MS = 20;
/** Bounds the effect of a clock change on a long wait. */
const IDLE_MAX_MS = 60_000;

interface RunningAttempt {
  readonly abort: AbortController;
  readonly settingsRevision: number;
}

/** Keeps one automatic certificate for each host that needs one, and obtains and renews them. */
export class CertificateController implements Controller {
  readonly #ports: CertificatePorts;
  readonly #term: Term;
  readonly #subscription: Subscription;
  /** By certificate ID. An aborted attempt stays until it has ended, so a host never has two. */
  readonly #attempts = new Map<string, RunningAttempt>();

  constructor(ports: CertificatePorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#subscription = ports.watch({
      onReady: () => void ports.timers.after(DEBOUNCE_MS, this.#readChanges),
    });
  }

  async reconcile(): Promise<number | undefined> {
    const { clock } = this.#ports;
    const plan = this.#ports.view((tx) => planCertificates(tx, clock.nowMs()));
    this.#abortOutdated(plan);
    if (this.#applicable(plan).length > 0) {
      await this.#write((tx) =>
        applyCertificateChanges(tx, this.#applicable(planCertificates(tx, clock.nowMs()))),
      );
      return 0;
    }
    const needsAccount =
      plan.cleanups.length + plan.polls.length > 0 || plan.due.some(({ source }) => source === 'acme');
    if (needsAccount && !this.#startAttempts(plan)) {
      await this.#publishAccountKey();
      return 0;
    }
    const internal = plan.due.filter(({ source }) => source === 'internal');
    if (internal.length > 0) {
      await this.#issueInternal(internal.slice(0, BATCH_MAX));
      return 0;
    }
    return plan.nextAtMs === undefined ? undefined : Math.min(IDLE_MAX_MS, plan.nextAtMs - clock.nowMs());
  }

  stop(): void {
    this.#subscription.close();
    this.#attempts.forEach(({ abort }) => abort.abort(this.#term.signal.reason));
  }

  readonly #readChanges = (): void => {
    while (!this.#term.signal.aborted) {
      const result = this.#subscription.poll();
      if (result.type === 'entries' && result.entries.length === 0) {
        return;
      }
      const events = result.type === 'entries' ? result.entries.flatMap((entry) => entry.events) : undefined;
      if (events?.some(affectsCertificates) ?? true) {
        this.#term.wake();
      }
    }
  };

  /** Aborts attempts whose certificate is removed, or whose issuer or settings change. */
  #abortOutdated({ changes }: CertificatePlan): void {
    const { settingsRevision } = this.#ports.view(certificateConfigOf);
    for (const [id, attempt] of this.#attempts) {
      const isRemoved = this.#ports.view((tx) => tx.get('certificate', id)) === undefined;
      const isReplaced = changes.some((change) => change.id === id && endsAttempt(change));
      if (isRemoved || isReplaced || attempt.settingsRevision !== settingsRevision) {
        attempt.abort.abort();
      }
    }
  }

  /** Defers a change until the attempt that it ends has ended, because their writes could interleave. */
  #applicable({ changes }: CertificatePlan): CertificateChange[] {
    return changes
      .filter((change) => !(this.#attempts.has(change.id) && endsAttempt(change)))
      .slice(0, BATCH_MAX);
  }

  /** Starts attempts up to the limit. Returns false if the proxies do not have the account's thumbprint yet. */
  #startAttempts({ due, cleanups, polls }: CertificatePlan): boolean {
    const { account } = this.#ports.view(certificateConfigOf);
    if (account === undefined || account.thumbprint !== this.#ports.view(requireCluster).acmeThumbprint) {
      return false;
    }
    cleanups.forEach((certificate) => this.#start(certificate, (attempt) => attempt.cleanUp()));
    for (const certificate of due.filter(({ source }) => source === 'acme')) {
      this.#start(certificate, (attempt) => attempt.run(account));
    }
    polls.forEach((certificate) => this.#start(certificate, (attempt) => attempt.pollRenewalInfo()));
    return true;
  }

  #start(certificate: Certificate, work: (attempt: AcmeAttempt) => Promise<void>): void {
    const { id, name } = certificate;
    if (this.#attempts.has(id) || this.#attempts.size >= ATTEMPTS_MAX || this.#term.signal.aborted) {
      return;
    }
    const { settings, settingsRevision } = this.#ports.view(certificateConfigOf);
    const abort = new AbortController();
    this.#attempts.set(id, { abort, settingsRevision });
    void work(new AcmeAttempt(this.#ports, certificate, { settings, settingsRevision, signal: abort.signal }))
      .catch((error: unknown) => {
        this.#ports.log.debug({ host: name, reason: errorMessage(error) }, 'certificate attempt aborted');
      })
      .finally(() => {
        this.#attempts.delete(id);
        this.#term.wake();
      });
  }

  /** Creates the ACME account key if there is none, and publishes its thumbprint. */
  async #publishAccountKey(): Promise<void> {
    const { crypto } = this.#ports;
    const keyPem = crypto.createKey();
    const created: CertificateConfig['account'] = { keyPem, thumbprint: crypto.thumbprintOf(keyPem) };
    await this.#write((tx) => {
      const { account = created } = certificateConfigOf(tx);
      patchCertificateConfig(tx, { account });
      setAcmeThumbprint(tx, account.thumbprint);
    });
  }

  async #issueInternal(certificates: readonly Certificate[]): Promise<void> {
    const { crypto, clock, random } = this.#ports;
    const root = await this.#internalCa();
    const nowMs = clock.nowMs();
    const issued: { id: string; fields: PatchFields<Certificate>; event: EventDraft }[] = [];
    // One at a time, so that the event loop serves requests between them.
    for (const certificate of certificates) {
      const bundle = await crypto.issueInternal(root, certificate.name, nowMs);
      const fields = afterIssuance(bundle, nowMs, random());
      issued.push({ id: certificate.id, fields, event: issuedEvent(certificate, bundle) });
    }
    await this.#write(
      (tx) => issued.forEach(({ id, fields }) => tx.patch('certificate', id, fields)),
      issued.map(({ event }) => event),
    );
  }

  /** Returns the root of the internal CA, which is created for the first certificate. */
  async #internalCa(): Promise<RootCa> {
    const { crypto, clock } = this.#ports;
    const stored = this.#ports.view(certificateConfigOf).internalCa;
    if (stored !== undefined) {
      return stored;
    }
    const created = await crypto.createInternalCa(this.#ports.view(requireCluster).id, clock.nowMs());
    return this.#write((tx) => {
      const { internalCa = created } = certificateConfigOf(tx);
      patchCertificateConfig(tx, { internalCa });
      return internalCa;
    });
  }

  async #write<T>(fn: (tx: WriteTx) => T, events: readonly EventDraft[] = []): Promise<T> {
    this.#term.signal.throwIfAborted();
    return (await this.#ports.update(leaderContext<T>(this.#ports, events), fn)).value;
  }
}

function endsAttempt(change: CertificateChange): boolean {
  return change.op !== 'patch' || 'order' in change.fields;
}

function affectsCertificates(event: StoreEvent): boolean {
  if (event.kind === 'service') {
    const [before, after] = [event.old, event.new].map((service) =>
      service === undefined ? [] : [servedRoutesOf(service), service.handover],
    );
    return !isDeepEqual(before, after);
  }
  return event.kind === 'cluster' || event.kind === 'certificate' || event.kind === 'certificateConfig';
}
