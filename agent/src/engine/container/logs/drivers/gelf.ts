import { randomBytes } from 'node:crypto';
import { deflateSync, gzipSync } from 'node:zlib';

import type { LogOrigin } from '../log-settings.ts';
import { decodeBytes } from '../message-splitter.ts';
import { perTime, severityOf, withAttributes, type LogEncoder } from './log-encoder.ts';

/** The size of Docker's datagrams, which fit a typical MTU. */
const DATAGRAM_BYTES_MAX = 1420;
const CHUNK_MAGIC = '\x1e\x0f';
/** The magic bytes, the message ID, and the number and count of the chunk. */
const CHUNK_HEADER_BYTES = 12;
const COMPRESSION_LEVEL_DEFAULT = 1;

/** Encodes GELF 1.1 messages with Docker's fields: compressed and chunked for UDP, and NUL-terminated for TCP. */
export function gelfEncoder(origin: LogOrigin, isUdp: boolean): LogEncoder {
  const extra = Object.entries(origin.attributes).map(
    ([key, value]) => [key.startsWith('_') ? key : `_${key}`, value] as const,
  );
  const fields = JSON.stringify(
    withAttributes(
      {
        version: '1.1',
        host: origin.hostname,
        _container_id: origin.id,
        _container_name: origin.name,
        _image_id: origin.imageId,
        _image_name: origin.imageName,
        _command: origin.command,
        _tag: origin.tag,
        _created: new Date(origin.createdAtMs).toISOString(),
      },
      extra,
      /^_id$/,
    ),
  ).slice(1);
  const secondsOf = perTime((time) => String(Date.parse(time) / 1000));
  const compress = compressorOf(origin.options);
  return (messages) => {
    const texts = messages
      .filter(({ bytes }) => bytes !== '')
      .map(
        (message) =>
          `{"short_message":${JSON.stringify(decodeBytes(message.bytes))},"timestamp":${secondsOf(message.time)},` +
          `"level":${String(severityOf(message))},${fields}`,
      );
    return {
      packets: isUdp
        ? texts.flatMap((text) => chunksOf(compress(Buffer.from(text)).toString('latin1')))
        : [Buffer.from(texts.map((text) => `${text}\0`).join('')).toString('latin1')],
    };
  };
}

function compressorOf(options: LogOrigin['options']): (data: Buffer) => Buffer {
  const type = options['gelf-compression-type'];
  const level = Number(options['gelf-compression-level'] ?? COMPRESSION_LEVEL_DEFAULT);
  // Small tables make a stream much cheaper to set up, and messages are short.
  const settings = { level, memLevel: 4, chunkSize: 1024 };
  const compress = type === 'zlib' ? deflateSync : gzipSync;
  return type === 'none' ? (data) => data : (data) => compress(data, settings);
}

/** The limits of lines and attributes keep a message below GELF's maximum of 128 chunks. */
function chunksOf(bytes: string): string[] {
  if (bytes.length <= DATAGRAM_BYTES_MAX) {
    return [bytes];
  }
  const size = DATAGRAM_BYTES_MAX - CHUNK_HEADER_BYTES;
  const length = Math.ceil(bytes.length / size);
  const prefix = CHUNK_MAGIC + randomBytes(8).toString('latin1');
  return Array.from(
    { length },
    (_, index) => prefix + String.fromCharCode(index, length) + bytes.slice(index * size, (index + 1) * size),
  );
}
