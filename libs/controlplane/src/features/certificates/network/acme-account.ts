import 'reflect-metadata';

import { createHash } from 'node:crypto';

import { Pkcs10CertificateRequest, SubjectAlternativeNameExtension } from '@peculiar/x509';
import { z } from 'zod';

import type { ChallengeType } from '@skep/orchestrator';

import { createCsr } from '../../../cluster/ca/authority.ts';
import { thumbprintOf } from '../../../cluster/ca/keys.ts';
import type { AcmeAccount, NetworkContext, OrderState } from '../certificate-ports.ts';
import { IssuanceError } from '../issuance-error.ts';
import { AcmeClient, locationOf } from './acme-client.ts';
import { AcmeProblem, parseResponse } from './acme-transport.ts';
import { renewalResourceOf } from './renewal-info.ts';

const Problem = z.object({ detail: z.string().nullish() }).nullish();
/** Some CAs send null for a field that does not apply yet. */
const Order = z.object({
  status: z.string(),
  authorizations: z.array(z.string()).nullish(),
  finalize: z.string().nullish(),
  certificate: z.string().nullish(),
  error: Problem,
});
type Order = z.infer<typeof Order>;
const Challenge = z.object({
  type: z.string(),
  url: z.string(),
  status: z.string(),
  token: z.string().nullish(),
  error: Problem,
});
const Authorization = z.object({ status: z.string(), challenges: z.array(Challenge).nullish() });

export async function openAccount(keyPem: string, context: NetworkContext): Promise<AcmeAccount> {
  return new RemoteAccount(await AcmeClient.open(keyPem, context), thumbprintOf(keyPem), context);
}

class RemoteAccount implements AcmeAccount {
  readonly #client: AcmeClient;
  readonly #thumbprint: string;
  readonly #context: NetworkContext;

  constructor(client: AcmeClient, thumbprint: string, context: NetworkContext) {
    this.#client = client;
    this.#thumbprint = thumbprint;
    this.#context = context;
  }

  async createOrder(host: string, replacedPem?: string): Promise<string> {
    const replaces =
      replacedPem === undefined ? undefined : (await renewalResourceOf(replacedPem, this.#context))?.id;
    const request = { identifiers: [{ type: 'dns', value: host }], replaces };
    try {
      return locationOf(await this.#client.post(this.#client.directory.newOrder, request), 'order');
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
  }

  readOrder(url: string, type: ChallengeType): Promise<OrderState> {
    return this.#readOrder(url, type).catch(loseOrderIfGone);
  }

  async respond(url: string): Promise<void> {
    await this.#client.post(url, {});
  }

  async finalize(url: string, host: string, keyPem: string): Promise<void> {
    const extensions = [new SubjectAlternativeNameExtension([{ type: 'dns', value: host }])];
    const csr = new Pkcs10CertificateRequest(await createCsr(keyPem, { extensions }));
    await this.#client.post(url, { csr: csr.toString('base64url') });
  }

  async download(url: string): Promise<string> {
    return (await this.#client.post(url).catch(loseOrderIfGone)).text;
  }

  async #readOrder(url: string, type: ChallengeType): Promise<OrderState> {
    const response = await this.#client.post(url);
    const order = parseResponse(Order, response, 'order');
    if (order.status === 'valid' && typeof order.certificate === 'string') {
      return { status: 'valid', certificateUrl: order.certificate };
    }
    if (order.status === 'ready' && typeof order.finalize === 'string') {
      return { status: 'ready', finalizeUrl: order.finalize };
    }
    if (order.status === 'processing' || order.status === 'valid') {
      return { status: 'processing', retryAfterMs: response.retryAfterMs };
    }
    return this.#readAuthorization(order, type);
  }

  /** Returns the state of a pending or invalid order. An order for one name has one authorization. */
  async #readAuthorization(order: Order, type: ChallengeType): Promise<OrderState> {
    const url = order.authorizations?.[0];
    if (url === undefined) {
      return invalidState([order]);
    }
    const response = await this.#client.post(url);
    const authorization = parseResponse(Authorization, response, 'authorization');
    const challenges = authorization.challenges ?? [];
    if (order.status === 'invalid' || !['pending', 'valid'].includes(authorization.status)) {
      return invalidState([...challenges, order]);
    }
    if (authorization.status === 'valid' || challenges.some(({ status }) => status !== 'pending')) {
      return { status: 'processing', retryAfterMs: response.retryAfterMs, isValidating: true };
    }
    const challenge = challenges.find((each) => each.type === type);
    if (typeof challenge?.token !== 'string') {
      return { status: 'invalid', detail: `it offers no ${type} challenge` };
    }
    const keyAuthorization = `${challenge.token}.${this.#thumbprint}`;
    const value =
      type === 'dns-01'
        ? createHash('sha256').update(keyAuthorization).digest('base64url')
        : keyAuthorization;
    return { status: 'pending', challenge: { url: challenge.url, value } };
  }
}

/** Reports the first error that the CA gave. */
function invalidState(resources: readonly Pick<Order, 'error'>[]): OrderState {
  const detail = resources.map(({ error }) => error?.detail).find((each) => typeof each === 'string');
  return { status: 'invalid', detail: detail ?? 'the order has expired' };
}

/** CAs delete old orders, and an order is not accessible to another account. */
function loseOrderIfGone(error: unknown): never {
  const isGone =
    error instanceof AcmeProblem && (error.status === 404 || error.failure.code === 'certificate.rejected');
  throw isGone ? new IssuanceError({ ...error.failure, isOrderLost: true }) : error;
}
