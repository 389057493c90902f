/** Encodes bytes as base64 (RFC 4648 section 4), in chunks that stay below the engine's argument limit. */
export function toBase64(bytes: Uint8Array): string {
  const STEP = 0x8000;
  let text = '';
  for (let at = 0; at < bytes.length; at += STEP) {
    text += String.fromCharCode(...bytes.subarray(at, at + STEP));
  }
  return btoa(text);
}

/** Compares bytes with base64 data. The length check avoids most of the encoding work. */
export function isSameData(bytes: Uint8Array, base64: string): boolean {
  return Math.ceil(bytes.length / 3) * 4 === base64.length && toBase64(bytes) === base64;
}

/** Decodes base64 to text. Returns `undefined` for invalid UTF-8. */
export function textOfBase64(base64: string): string | undefined {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
