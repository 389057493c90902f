import { generateKeyPairSync, hash, randomBytes, sign } from 'node:crypto';

import { isoCBOR } from '@simplewebauthn/server/helpers';

import type { PasskeyAssertion, PasskeyAttestation } from '@skep/contract';

type Options = Record<string, unknown> | undefined;
type Cbor = Parameters<typeof isoCBOR.encode>[0];

const USER_PRESENT = 0x01;
const HAS_CREDENTIAL = 0x40;

const encode = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');

/** A software authenticator. Like a synced passkey, it has no signature counter. */
export class FakePasskey {
  readonly #id = randomBytes(16);
  readonly #keys = generateKeyPairSync('ed25519');
  readonly #origin: string;

  constructor(origin: string) {
    this.#origin = origin;
  }

  create(options: Options, format = 'none', statement = new Map<string, Cbor>()): PasskeyAttestation {
    const x = Buffer.from(this.#keys.publicKey.export({ format: 'jwk' }).x ?? '', 'base64url');
    // COSE: key type OKP, algorithm EdDSA, curve Ed25519.
    const key = new Map<number, Cbor>().set(1, 1).set(3, -8).set(-1, 6).set(-2, x);
    const authData = Buffer.concat([
      this.#header(USER_PRESENT | HAS_CREDENTIAL),
      Buffer.alloc(16),
      Buffer.of(0, this.#id.length),
      this.#id,
      isoCBOR.encode(key),
    ]);
    const object = new Map<string, Cbor>()
      .set('fmt', format)
      .set('attStmt', statement)
      .set('authData', authData);
    const clientDataJSON = encode(clientData('webauthn.create', options, this.#origin));
    return {
      ...this.#identity(),
      response: { clientDataJSON, attestationObject: encode(isoCBOR.encode(object)), transports: [] },
    };
  }

  get(options: Options, origin = this.#origin): PasskeyAssertion {
    const [header, data] = [this.#header(USER_PRESENT), clientData('webauthn.get', options, origin)];
    const signature = sign(
      null,
      Buffer.concat([header, hash('sha256', data, 'buffer')]),
      this.#keys.privateKey,
    );
    return {
      ...this.#identity(),
      response: {
        clientDataJSON: encode(data),
        authenticatorData: encode(header),
        signature: encode(signature),
      },
    };
  }

  #identity(): Omit<PasskeyAssertion, 'response'> {
    return { id: encode(this.#id), rawId: encode(this.#id), type: 'public-key' };
  }

  #header(flags: number): Buffer {
    return Buffer.concat([
      hash('sha256', new URL(this.#origin).hostname, 'buffer'),
      Buffer.of(flags, 0, 0, 0, 0),
    ]);
  }
}

function clientData(type: string, options: Options, origin: string): Buffer {
  return Buffer.from(JSON.stringify({ type, challenge: options?.['challenge'], origin }));
}
