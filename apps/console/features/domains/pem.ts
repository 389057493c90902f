export interface PemParts {
  readonly chainPem: string;
  readonly keyPem: string;
}

/** Sorts the PEM blocks of a text into certificates and private keys, and drops everything else. */
export function splitPem(text: string): PemParts {
  const blocks = [...text.matchAll(/-----BEGIN ([A-Z\d ]+)-----[^]*?-----END \1-----/g)];
  const join = (type: RegExp): string =>
    blocks.flatMap(([block, label = '']) => (type.test(label) ? `${block}\n` : [])).join('');
  return { chainPem: join(/^CERTIFICATE$/), keyPem: join(/PRIVATE KEY$/) };
}

/** Returns the parts of the two fields. A combined file can be pasted into either. */
export function partsOf({ chainPem, keyPem }: PemParts): PemParts {
  const [chain, key] = [splitPem(chainPem), splitPem(keyPem)];
  return {
    chainPem: chain.chainPem === '' ? key.chainPem : chain.chainPem,
    keyPem: key.keyPem === '' ? chain.keyPem : key.keyPem,
  };
}
