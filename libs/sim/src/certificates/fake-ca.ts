import { IssuanceError, type CertificateCrypto, type OrderState } from '@skep/controlplane/certificates';
import { present } from '@skep/kernel';

export const LIFETIME_MS = 1_800_000;

export interface FakeOrder {
  readonly url: string;
  readonly host: string;
  readonly createdAtMs: number;
  status: OrderState['status'];
  /** The time of the last change of `status`. */
  changedAtMs: number;
  keyPem?: string;
}

/** An ACME server and its DNS zone. The challenge of an order has the order's URL as its value. */
export class FakeCa {
  readonly records = new Set<string>();
  /** By host: the end of the latest `Retry-After`. */
  readonly retryAtMs = new Map<string, number>();
  readonly #orders = new Map<string, FakeOrder>();
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  order(url: string): FakeOrder {
    return present(this.#orders.get(url), 'order');
  }

  createOrder(host: string): string {
    const url = `order${String(this.#orders.size + 1)}`;
    this.#orders.set(url, { url, host, status: 'pending', createdAtMs: this.#nowMs(), changedAtMs: 0 });
    return url;
  }

  rateLimit(host: string, retryAfterMs: number): IssuanceError {
    this.retryAtMs.set(host, this.#nowMs() + retryAfterMs);
    return new IssuanceError({
      code: 'certificate.rateLimited',
      params: { detail: 'too many' },
      retryAfterMs,
    });
  }

  stateOf(url: string): OrderState {
    const { status } = this.order(url);
    const states: Readonly<Record<OrderState['status'], OrderState>> = {
      pending: { status: 'pending', challenge: { url, value: url } },
      processing: { status: 'processing' },
      ready: { status: 'ready', finalizeUrl: url },
      valid: { status: 'valid', certificateUrl: url },
      invalid: { status: 'invalid', detail: 'validation failed' },
    };
    return states[status];
  }

  /** Changes the status of an order. @throws if it has another status than `from`, as a real CA does. */
  advance(url: string, from: FakeOrder['status'], to: FakeOrder['status']): FakeOrder {
    const order = this.order(url);
    if (order.status !== from) {
      throw new Error(`${url} is ${order.status}`);
    }
    return Object.assign(order, { status: to, changedAtMs: this.#nowMs() });
  }

  /** A chain is the URL of its order. */
  crypto(newId: () => string): CertificateCrypto {
    const bundle = { issuer: 'fake', keyPem: '', chainPem: '' };
    return {
      createKey: newId,
      thumbprintOf: (keyPem) => keyPem,
      createInternalCa: () => Promise.resolve({ certificatePem: newId(), keyPem: newId() }),
      issueInternal: (_root, host, nowMs) =>
        Promise.resolve({ ...bundle, hosts: [host], notBeforeMs: nowMs, notAfterMs: nowMs + LIFETIME_MS }),
      readBundle: (pem) => {
        const { host, changedAtMs } = this.order(pem.chainPem);
        return {
          ...bundle,
          ...pem,
          hosts: [host],
          notBeforeMs: changedAtMs,
          notAfterMs: changedAtMs + LIFETIME_MS,
        };
      },
    };
  }
}
