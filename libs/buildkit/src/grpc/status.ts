/** The gRPC status codes that BuildKit and its clients use. */
export const GRPC = {
  ok: 0,
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  notFound: 5,
  resourceExhausted: 8,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
} as const;

export class GrpcError extends Error {
  override readonly name = 'GrpcError';
  readonly code: number;
  /** An encoded `google.rpc.Status` with structured details. */
  readonly details: Uint8Array | undefined;

  constructor(code: number, message: string, details?: Uint8Array) {
    super(message);
    this.code = code;
    this.details = details;
  }
}

export function isGrpcError(error: unknown, code?: number): error is GrpcError {
  return error instanceof GrpcError && (code === undefined || error.code === code);
}

/** Clients limit the size of trailers. */
const MESSAGE_LENGTH_MAX = 8 * 1024;

/** Percent-encodes a message for a trailer, which must be ASCII (gRPC over HTTP/2, Status-Message). */
export function encodeStatusMessage(text: string): string {
  let encoded = '';
  for (const byte of Buffer.from(text.slice(0, MESSAGE_LENGTH_MAX))) {
    const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += isPlain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return encoded;
}

/** Reverses {@link encodeStatusMessage}. Invalid escapes are left unchanged. */
export function decodeStatusMessage(text: string): string {
  const bytes = Buffer.from(text, 'latin1');
  const decoded: number[] = [];
  for (let index = 0; index < bytes.length; index += 1) {
    const hex = /^%[0-9a-fA-F]{2}$/.exec(bytes.toString('latin1', index, index + 3));
    decoded.push(hex === null ? (bytes[index] ?? 0) : Number.parseInt(hex[0].slice(1), 16));
    index += hex === null ? 0 : 2;
  }
  return Buffer.from(decoded).toString('utf8');
}
