/** The metadata of a call. A key can have several values. */
export type GrpcMetadata = Readonly<Record<string, readonly string[]>>;

/** Headers of the transport, which are not metadata. */
const RESERVED_HEADERS: ReadonlySet<string> = new Set([
  'content-type',
  'te',
  'user-agent',
  'grpc-accept-encoding',
]);

/** Reads the raw headers, because Node's comma-joined form loses the boundaries between values. */
export function readMetadata(rawHeaders: readonly string[]): GrpcMetadata {
  const metadata = new Map<string, string[]>();
  for (let index = 0; index + 1 < rawHeaders.length; index += 2) {
    const name = (rawHeaders[index] ?? '').toLowerCase();
    if (!name.startsWith(':') && !RESERVED_HEADERS.has(name)) {
      metadata.set(name, [...(metadata.get(name) ?? []), rawHeaders[index + 1] ?? '']);
    }
  }
  return Object.fromEntries(metadata);
}

/** BuildKit's file sync sets `<key>-encoded` if the values of a key are escaped. */
const ENCODED_SUFFIX = '-encoded';

/** Converts to headers. All values of a key are query-escaped if one is not ASCII or has a space at either end. */
export function writeMetadata(metadata: GrpcMetadata): Record<string, string[]> {
  return Object.fromEntries(
    Object.entries(metadata).flatMap(([key, values]): [string, string[]][] => {
      if (values.length === 0) {
        return [];
      }
      if (values.every((value) => /^[\x20-\x7e]*$/.test(value) && value === value.trim())) {
        return [[key, [...values]]];
      }
      return [
        [key, values.map((value) => encodeURIComponent(value))],
        [`${key}${ENCODED_SUFFIX}`, ['1']],
      ];
    }),
  );
}
