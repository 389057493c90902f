import protobuf from 'protobufjs';

/** Encodes and decodes one message type. Absent fields decode to their zero value, and 64-bit integers to strings. */
export interface Codec<T> {
  encode(message: Partial<T>): Uint8Array;
  decode(bytes: Uint8Array): T;
}

/** Returns a function that looks up codecs by message name. The schema is parsed on first use, not at startup. */
export function codecsOf(schema: string): <T>(name: string) => Codec<T> {
  let root: protobuf.Root | undefined;
  return <T>(name: string): Codec<T> => {
    let found: protobuf.Type | undefined;
    const type = (): protobuf.Type => {
      root ??= protobuf.parse(schema, { keepCase: true }).root;
      found ??= root.lookupType(name);
      return found;
    };
    return {
      encode: (message) => type().encode(type().fromObject(message)).finish(),
      decode: (bytes) =>
        type().toObject(type().decode(bytes), {
          longs: String,
          defaults: true,
          arrays: true,
          objects: true,
        }) as T,
    };
  };
}
