import { assert } from '@skep/kernel';
import koffi from 'koffi';

/** Node.js exports its OpenSSL for addons. */
const openssl = koffi.load(null);
const aes128Gcm: () => unknown = openssl.func('void *EVP_aes_128_gcm()');
const newContext: () => unknown = openssl.func('void *EVP_CIPHER_CTX_new()');
const freeContext = openssl.func('void EVP_CIPHER_CTX_free(void *context)');
const init = openssl.func(
  'int EVP_EncryptInit_ex(void *context, void *cipher, void *engine, const void *key, const void *nonce)',
);
const update = openssl.func(
  'int EVP_EncryptUpdate(void *context, void *output, void *outputLength, const void *input, int length)',
);
const final = openssl.func('int EVP_EncryptFinal_ex(void *context, void *output, void *outputLength)');
const control = openssl.func('int EVP_CIPHER_CTX_ctrl(void *context, int type, int length, void *data)');

const EVP_CTRL_AEAD_GET_TAG = 0x10;
const KEY_BYTES = 16;
const TAG_BYTES = 16;
const NONCE = Buffer.alloc(12);
const outputLength = new Int32Array(1);

/**
 * AES-128-GMAC with a zero nonce, as a keyed hash. It resists collisions only while the key and all tags stay secret.
 * `node:crypto` cannot reuse a cipher, and creating one takes four times as long as hashing 4 KiB.
 */
export class GmacHasher {
  readonly #tag = Buffer.alloc(TAG_BYTES);
  #context: unknown = null;

  constructor(key: Uint8Array) {
    assert(key.length === KEY_BYTES, 'a GMAC key must have 16 bytes');
    this.#context = newContext();
    assert(
      this.#context !== null && init(this.#context, aes128Gcm(), null, key, null) === 1,
      'cannot initialize AES-GMAC',
    );
  }

  /** The result is valid until the next call. */
  tag(bytes: Uint8Array): Buffer {
    const context = this.#context;
    assert(
      context !== null &&
        init(context, null, null, null, NONCE) === 1 &&
        update(context, null, outputLength, bytes, bytes.length) === 1 &&
        final(context, this.#tag, outputLength) === 1 &&
        control(context, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES, this.#tag) === 1,
      'cannot compute an AES-GMAC tag',
    );
    return this.#tag;
  }

  close(): void {
    freeContext(this.#context);
    this.#context = null;
  }
}
