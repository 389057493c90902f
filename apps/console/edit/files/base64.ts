/** Bytes as base64 (RFC 4648 section 4), in steps small enough for the argument limit of engines. */
export function toBase64(bytes: Uint8Array): string {
  const STEP = 0x8000;
  let text = '';
  for (let at = 0; at < bytes.length; at += STEP) {
    text += String.fromCharCode(...bytes.subarray(at, at + STEP));
  }
  return btoa(text);
}

/** Whether bytes are those of a base64 text; most that differ do so in their length. */
export function isSameData(bytes: Uint8Array, base64: string): boolean {
  return Math.ceil(bytes.length / 3) * 4 === base64.length && toBase64(bytes) === base64;
}

/** Text of base64 bytes; bytes that are no UTF-8 are `undefined`. */
export function textOfBase64(base64: string): string | undefined {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
