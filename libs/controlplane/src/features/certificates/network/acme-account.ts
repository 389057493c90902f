import type { Authorization, Client, Order } from 'acme-client';

import { isRecord } from '@skep/kernel';
import type { ChallengeType } from '@skep/orchestrator';

import type { AcmeAccount, NetworkContext, OrderState } from '../certificate-ports.ts';
import { IssuanceError } from '../issuance-error.ts';
import { AcmeProblem, acmeAdapter, currentCall, type AcmeCall } from './acme-transport.ts';
import { renewalResourceOf } from './renewal-info.ts';

type Challenge = Authorization['challenges'][number];

/** The library is large, so only a leader that orders a certificate loads it. */
async function loadLibrary() {
  const { default: acme } = await import('acme-client');
  acme.axios.defaults.adapter = acmeAdapter;
  return acme;
}

/** Finds the account of a key and updates its contact, or registers one and accepts the CA's terms of service. */
export async function openAccount(accountKey: string, context: NetworkContext): Promise<AcmeAccount> {
  const { directoryUrl, email, externalAccount } = context.settings;
  const acme = await loadLibrary();
  const client = new acme.Client({
    directoryUrl,
    accountKey,
    ...(externalAccount && {
      externalAccountBinding: { kid: externalAccount.keyId, hmacKey: externalAccount.hmacKey },
    }),
  });
  const contact = email === undefined ? [] : [`mailto:${email}`];
  await currentCall.run({ ...context }, async () => {
    try {
      // A lookup does not count against the limit for new accounts, and uses no single-use binding.
      await client.createAccount({ onlyReturnExisting: true, contact });
    } catch (error) {
      // Some CAs reject a lookup without the binding. A registration has it, and also returns an existing account.
      const needsRegistration =
        error instanceof AcmeProblem &&
        (error.type === 'accountDoesNotExist' || (externalAccount !== undefined && error.isClientError));
      if (!needsRegistration) {
        throw error;
      }
      await client.createAccount({ termsOfServiceAgreed: true, contact });
    }
  });
  return new LibraryAccount(client, context);
}

/** The library's methods take complete ACME objects, but read only the URL that they request. */
class LibraryAccount implements AcmeAccount {
  readonly #client: Client;
  readonly #context: NetworkContext;

  constructor(client: Client, context: NetworkContext) {
    this.#client = client;
    this.#context = context;
  }

  createOrder(host: string, replacedPem?: string): Promise<string> {
    return this.#call(async () => {
      const replaces =
        replacedPem === undefined ? undefined : (await renewalResourceOf(replacedPem, this.#context))?.id;
      const request = { identifiers: [{ type: 'dns', value: host }], replaces };
      try {
        return (await this.#client.createOrder(request)).url;
      } catch (error) {
        // The certificate can be from another CA, or a lost order has replaced it. Some CAs report this with status 500.
        if (
          replaces !== undefined &&
          error instanceof AcmeProblem &&
          (error.isClientError || error.status === 500)
        ) {
          return this.createOrder(host);
        }
        throw error;
      }
    });
  }

  readOrder(url: string, type: ChallengeType): Promise<OrderState> {
    return this.#call((call) => this.#readOrder(url, type, call)).catch(loseOrderIfGone);
  }

  async respond(url: string): Promise<void> {
    await this.#call(() => this.#client.completeChallenge({ url } as Challenge));
  }

  async finalize(finalize: string, host: string, keyPem: string): Promise<void> {
    const acme = await loadLibrary();
    const [, csr] = await acme.crypto.createCsr({ altNames: [host] }, keyPem);
    await this.#call(() => this.#client.finalizeOrder({ finalize } as Order, csr));
  }

  download(certificate: string): Promise<string> {
    const order = { status: 'valid', certificate } as Order;
    return this.#call(() => this.#client.getCertificate(order)).catch(loseOrderIfGone);
  }

  #call<T>(work: (call: AcmeCall) => Promise<T>): Promise<T> {
    const call = { ...this.#context };
    return currentCall.run(call, work, call);
  }

  async #readOrder(url: string, type: ChallengeType, call: AcmeCall): Promise<OrderState> {
    const order = await this.#client.getOrder({ url } as Order);
    if (order.status === 'valid' && order.certificate !== undefined) {
      return { status: 'valid', certificateUrl: order.certificate };
    }
    if (order.status === 'ready') {
      return { status: 'ready', finalizeUrl: order.finalize };
    }
    if (order.status === 'processing' || order.status === 'valid') {
      return { status: 'processing', retryAfterMs: call.retryAfterMs };
    }
    return this.#readAuthorization(order, type, call);
  }

  /** Returns the state of a pending or invalid order. An order for one name has one authorization. */
  async #readAuthorization(order: Order, type: ChallengeType, call: AcmeCall): Promise<OrderState> {
    const [authorization] = await this.#client.getAuthorizations(order);
    const challenges = authorization?.challenges ?? [];
    if (order.status === 'invalid' || !['pending', 'valid'].includes(authorization?.status ?? '')) {
      const problem = [...challenges, order].map(({ error }) => error).find(isRecord);
      const detail = problem?.['detail'];
      return { status: 'invalid', detail: typeof detail === 'string' ? detail : 'the order has expired' };
    }
    if (authorization?.status === 'valid' || challenges.some(({ status }) => status !== 'pending')) {
      return { status: 'processing', retryAfterMs: call.retryAfterMs, isValidating: true };
    }
    const challenge = challenges.find((each) => each.type === type);
    if (challenge === undefined) {
      return { status: 'invalid', detail: `it offers no ${type} challenge` };
    }
    const value = await this.#client.getChallengeKeyAuthorization(challenge);
    return { status: 'pending', challenge: { url: challenge.url, value } };
  }
}

/** CAs delete old orders, and an order is not accessible to another account. */
function loseOrderIfGone(error: unknown): never {
  const isGone =
    error instanceof AcmeProblem && (error.status === 404 || error.failure.code === 'certificate.rejected');
  throw isGone ? new IssuanceError({ ...error.failure, isOrderLost: true }) : error;
}
