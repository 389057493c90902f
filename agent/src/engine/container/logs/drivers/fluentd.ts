import { randomBytes } from 'node:crypto';

import { parseBooleanOption } from '@skep/model';

import type { LogOrigin } from '../log-settings.ts';
import { encodeBytes, type LogMessage } from '../message-splitter.ts';
import { partialIdOf, perTime, withAttributes, type LogEncoder } from './log-encoder.ts';

/** The MessagePack types that the forward protocol needs. */
const FIXMAP = 0x80;
const FIXARRAY = 0x90;
const FIXSTR = 0xa0;
const UINT32 = '\xce';
const STR32 = '\xdb';
const ARRAY32 = '\xdd';
const MAP32 = '\xdf';
/** fixext 8 of type 0, which is Fluentd's EventTime. */
const EVENT_TIME = '\xd7\x00';

const uint32 = (value: number): string =>
  String.fromCharCode(value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff);
const header = (fixed: number, wide: string, length: number): string =>
  length < 16 ? String.fromCharCode(fixed + length) : wide + uint32(length);
const string = (bytes: string): string => header(FIXSTR, STR32, bytes.length) + bytes;
const pairs = (fields: Readonly<Record<string, string>>): string[] =>
  Object.entries(fields).map(([key, value]) => string(encodeBytes(key)) + string(encodeBytes(value)));

/** Encodes a batch as one request in the Forward mode of Fluentd's protocol, with Docker's fields. */
export function fluentdEncoder({ id, name, tag, attributes, options }: LogOrigin): LogEncoder {
  const reserved = /^(?:log|source|partial_(?:message|id|ordinal|last))$/;
  const fixed = pairs(
    withAttributes({ container_id: id, container_name: `/${name}` }, Object.entries(attributes), reserved),
  );
  const [fields, logKey] = [fixed.join(''), string('log')];
  const sources = {
    stdout: pairs({ source: 'stdout' }).join(''),
    stderr: pairs({ source: 'stderr' }).join(''),
  };
  const hasNanoseconds = parseBooleanOption(options['fluentd-sub-second-precision']) === true;
  const timeOf = perTime((time) => {
    const seconds = uint32(Date.parse(`${time.slice(0, 19)}Z`) / 1000);
    const value = hasNanoseconds
      ? EVENT_TIME + seconds + uint32(Number(time.slice(20, 29)))
      : UINT32 + seconds;
    return header(FIXARRAY, ARRAY32, 2) + value;
  });
  const entryOf = (message: LogMessage): string => {
    const partial = partialFields(id, message);
    const map = header(FIXMAP, MAP32, fixed.length + 2 + partial.length);
    return `${timeOf(message.time)}${map}${fields}${sources[message.stream]}${partial.join('')}${logKey}${string(message.bytes)}`;
  };
  const isAcknowledged = parseBooleanOption(options['fluentd-request-ack']) === true;
  return (messages) => {
    const chunk = randomBytes(16).toString('base64');
    const packets = [
      header(FIXARRAY, ARRAY32, 3) + string(encodeBytes(tag)) + header(FIXARRAY, ARRAY32, messages.length),
      ...messages.map(entryOf),
      header(FIXMAP, MAP32, isAcknowledged ? 1 : 0) + (isAcknowledged ? pairs({ chunk }).join('') : ''),
    ];
    return isAcknowledged ? { packets, ack: chunk } : { packets };
  };
}

function partialFields(id: string, message: LogMessage): string[] {
  const { part } = message;
  return part === undefined
    ? []
    : pairs({
        partial_message: 'true',
        partial_id: partialIdOf(id, message),
        partial_ordinal: String(part.ordinal),
        partial_last: String(part.isLast),
      });
}
