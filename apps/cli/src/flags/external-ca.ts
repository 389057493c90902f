import { SwarmError } from '@skep/kernel';

import { splitPair } from './parse.ts';

export interface ExternalCa {
  readonly url: string;
  /** The path of its root certificate. */
  readonly cacert: string | undefined;
}

/** Parses Docker's `--external-ca protocol=cfssl,url=URL[,cacert=FILE]`. */
export function parseExternalCa(text: string): ExternalCa {
  const pairs = text.split(',').map((part) => splitPair(part.trim()));
  const { protocol, url, cacert, ...others } = Object.fromEntries(
    pairs.map(([key, value]) => [key.toLowerCase(), value]),
  );
  const [unknown] = Object.keys(others);
  if (protocol?.toLowerCase() !== 'cfssl' || url?.startsWith('https://') !== true || unknown !== undefined) {
    const found = unknown === undefined ? '' : `unknown option "${unknown}"; `;
    throw new SwarmError(
      'invalid_argument',
      `--external-ca: ${found}expected protocol=cfssl,url=https://HOST/PATH[,cacert=FILE]`,
    );
  }
  return { url, cacert };
}
