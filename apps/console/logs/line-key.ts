/** Identifies a line in a link. Lines that a program writes at once share their time, so it includes a hash of the text. */
export function lineKey({ tsNs, text }: { readonly tsNs: string; readonly text: string }): string {
  let hash = 0;
  for (const character of text.slice(0, 1_000)) {
    hash = (Math.imul(hash, 31) + (character.codePointAt(0) ?? 0)) >>> 0;
  }
  return `${tsNs}-${hash.toString(36)}`;
}

/** Returns the time in a key, or undefined if the key is invalid. */
export function timeOfKey(key: string | undefined): string | undefined {
  return /^([1-9]\d{6,18})-[\da-z]+$/.exec(key ?? '')?.[1];
}
