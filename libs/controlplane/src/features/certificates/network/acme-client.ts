import { createPrivateKey, createPublicKey, type JsonWebKey, type KeyObject } from 'node:crypto';

import type { FlattenedJWS, JWSHeaderParameters } from 'jose';
import { z } from 'zod';

import type { NetworkContext } from '../certificate-ports.ts';
import { AcmeProblem, parseResponse, sendAcmeRequest, type AcmeResponse } from './acme-transport.ts';

const NONCE_RETRIES_MAX = 5;

const Directory = z.object({ newNonce: z.string(), newAccount: z.string(), newOrder: z.string() });

/** Sends the signed requests of one account with a P-256 key (RFC 8555, section 6). */
export class AcmeClient {
  readonly directory: z.infer<typeof Directory>;
  readonly #context: NetworkContext;
  readonly #key: KeyObject;
  readonly #jwk: JsonWebKey;
  #accountUrl: string | undefined;

  private constructor(directory: z.infer<typeof Directory>, keyPem: string, context: NetworkContext) {
    this.directory = directory;
    this.#context = context;
    this.#key = createPrivateKey(keyPem);
    this.#jwk = createPublicKey(this.#key).export({ format: 'jwk' });
  }

  /** Finds the account of a key and updates its contact, or registers one and accepts the CA's terms of service. */
  static async open(keyPem: string, context: NetworkContext): Promise<AcmeClient> {
    const { directoryUrl, email } = context.settings;
    const directory = parseResponse(Directory, await sendAcmeRequest(directoryUrl, context), 'directory');
    const client = new AcmeClient(directory, keyPem, context);
    const contact = email === undefined ? [] : [`mailto:${email}`];
    const response = await client.#findOrRegister(contact);
    client.#accountUrl = locationOf(response, 'account');
    if (response.status !== 201) {
      await client.post(client.#accountUrl, { contact });
    }
    return client;
  }

  /** Without a payload, the request reads the resource (POST-as-GET). */
  async post(url: string, payload?: object): Promise<AcmeResponse> {
    const identity = this.#accountUrl === undefined ? { jwk: this.#jwk } : { kid: this.#accountUrl };
    let nonce: string | undefined;
    for (let retries = 0; ; retries += 1) {
      nonce ??= await this.#newNonce();
      const jws = await sign(payload, { alg: 'ES256', url, nonce, ...identity }, this.#key);
      try {
        return await sendAcmeRequest(url, this.#context, { method: 'POST', body: JSON.stringify(jws) });
      } catch (error) {
        if (!(error instanceof AcmeProblem) || error.type !== 'badNonce' || retries === NONCE_RETRIES_MAX) {
          throw error;
        }
        ({ nonce } = error);
      }
    }
  }

  async #newNonce(): Promise<string> {
    const { nonce } = await sendAcmeRequest(this.directory.newNonce, this.#context, { method: 'HEAD' });
    if (nonce === undefined) {
      throw new Error('the CA returned no nonce');
    }
    return nonce;
  }

  async #findOrRegister(contact: readonly string[]): Promise<AcmeResponse> {
    const { newAccount: url } = this.directory;
    const { externalAccount } = this.#context.settings;
    try {
      // A lookup does not count against the limit for new accounts, and uses no single-use binding.
      return await this.post(url, { onlyReturnExisting: true, contact });
    } catch (error) {
      // Some CAs reject a lookup without the binding. A registration has it, and also returns an existing account.
      const needsRegistration =
        error instanceof AcmeProblem &&
        (error.type === 'accountDoesNotExist' || (externalAccount !== undefined && error.isClientError));
      if (!needsRegistration) {
        throw error;
      }
    }
    const externalAccountBinding =
      externalAccount &&
      (await sign(
        this.#jwk,
        { alg: 'HS256', url, kid: externalAccount.keyId },
        Buffer.from(externalAccount.hmacKey, 'base64'),
      ));
    return this.post(url, { termsOfServiceAgreed: true, contact, externalAccountBinding });
  }
}

/** Returns the URL of the resource that a request created or found. */
export function locationOf({ location }: AcmeResponse, resource: string): string {
  if (location === undefined) {
    throw new Error(`the CA returned no URL for the ${resource}`);
  }
  return location;
}

async function sign(
  payload: object | undefined,
  header: JWSHeaderParameters,
  key: KeyObject | Uint8Array,
): Promise<FlattenedJWS> {
  // Only a leader that orders a certificate loads the library.
  const { FlattenedSign } = await import('jose/jws/flattened/sign');
  const bytes = Buffer.from(payload === undefined ? '' : JSON.stringify(payload));
  return new FlattenedSign(bytes).setProtectedHeader(header).sign(key);
}
