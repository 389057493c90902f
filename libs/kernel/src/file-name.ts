// A file name on Linux is any sequence of bytes. If it is not UTF-8, its string has one lone surrogate (U+DC80 to
// U+DCFF) for each byte above 127, so that the bytes can be restored.

const SURROGATE_BASE = 0xdc00;
const RAW_BYTE = /([\udc80-\udcff])/u;
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

export function decodeFileName(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    return Array.from(bytes, (byte) => String.fromCharCode(byte < 128 ? byte : SURROGATE_BASE + byte)).join(
      '',
    );
  }
}

export function encodeFileName(name: string): Uint8Array {
  if (name.isWellFormed()) {
    return encoder.encode(name);
  }
  return Uint8Array.from(
    name
      .split(RAW_BYTE)
      .flatMap((part, index) =>
        index % 2 === 1 ? [part.charCodeAt(0) - SURROGATE_BASE] : [...encoder.encode(part)],
      ),
  );
}
