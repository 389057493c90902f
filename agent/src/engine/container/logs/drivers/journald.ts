import { randomBytes } from 'node:crypto';

import type { LogOrigin } from '../log-settings.ts';
import { encodeBytes, type LogMessage } from '../message-splitter.ts';
import { partialIdOf, severityOf, withAttributes, type LogEncoder } from './log-encoder.ts';

/** Encodes entries in the journal's native protocol, with Docker's fields. */
export function journaldEncoder({ id, name, tag, imageName, attributes }: LogOrigin): LogEncoder {
  const extra = Object.entries(attributes).map(([key, value]) => [fieldName(key), value] as const);
  const fields = Object.entries(
    withAttributes(
      {
        CONTAINER_ID: id.slice(0, 12),
        CONTAINER_ID_FULL: id,
        CONTAINER_NAME: name,
        CONTAINER_TAG: tag,
        IMAGE_NAME: imageName,
        SYSLOG_IDENTIFIER: tag,
        CONTAINER_LOG_EPOCH: randomBytes(32).toString('hex'),
      },
      extra,
      /^(?:|MESSAGE|PRIORITY|SYSLOG_TIMESTAMP|CONTAINER_LOG_ORDINAL|CONTAINER_PARTIAL_\w+)$/,
    ),
  )
    .map(([key, value]) => field(key, encodeBytes(value)))
    .join('');
  let ordinal = 0;
  return (messages) => ({
    packets: messages.map((message) => {
      ordinal += 1;
      return (
        `MESSAGE=${message.bytes}\nPRIORITY=${String(severityOf(message))}\nSYSLOG_TIMESTAMP=${message.time}\n` +
        `CONTAINER_LOG_ORDINAL=${String(ordinal)}\n${partialFields(id, message)}${fields}`
      );
    }),
  });
}

/** Field names have upper-case letters, digits and underscores. Only journald may set those that start with `_`. */
function fieldName(key: string): string {
  return key
    .replaceAll(/[^A-Za-z0-9]/g, '_')
    .replace(/^_+/, '')
    .toUpperCase();
}

/** A value with a newline is preceded by its length. */
function field(name: string, bytes: string): string {
  if (!bytes.includes('\n')) {
    return `${name}=${bytes}\n`;
  }
  const length = Buffer.alloc(8);
  length.writeUInt32LE(bytes.length);
  return `${name}\n${length.toString('latin1')}${bytes}\n`;
}

function partialFields(id: string, message: LogMessage): string {
  const { part } = message;
  return part === undefined
    ? ''
    : `CONTAINER_PARTIAL_ID=${partialIdOf(id, message)}\nCONTAINER_PARTIAL_ORDINAL=${String(part.ordinal)}\n` +
        `CONTAINER_PARTIAL_LAST=${String(part.isLast)}\n${part.isLast ? '' : 'CONTAINER_PARTIAL_MESSAGE=true\n'}`;
}
