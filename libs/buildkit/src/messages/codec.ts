import protobuf from 'protobufjs';

/** Encodes and decodes one message type. Absent fields decode to their zero value, and 64-bit integers to strings. */
export interface Codec<T> {
  encode(message: Partial<T>): Uint8Array;
  decode(bytes: Uint8Array): T;
}

/** Parses a protobuf schema and returns a function that looks up codecs by message name. */
export function codecsOf(schema: string): <T>(name: string) => Codec<T> {
  const { root } = protobuf.parse(schema, { keepCase: true });
  return <T>(name: string): Codec<T> => {
    const type = root.lookupType(name);
    return {
      encode: (message) => type.encode(type.fromObject(message)).finish(),
      decode: (bytes) =>
        type.toObject(type.decode(bytes), {
          longs: String,
          defaults: true,
          arrays: true,
          objects: true,
        }) as T,
    };
  };
}
