import { createHash } from 'node:crypto';

import type { LogMessage } from '../message-splitter.ts';

/** Encoded messages, as Latin-1. Each packet is one datagram. On a stream, packets are concatenated. */
export interface Batch {
  /** A transport removes the packets that have arrived. */
  readonly packets: string[];
  /** The bytes with which the receiver acknowledges the batch. */
  readonly ack?: string;
}

/** The wire format of a log driver. */
export type LogEncoder = (messages: readonly LogMessage[]) => Batch;

/** The syslog severity of a message: `err` for stderr and `info` for stdout. */
export function severityOf({ stream }: LogMessage): number {
  return stream === 'stderr' ? 3 : 6;
}

/** The ID that the parts of one line share. It stays the same across a restart of swarmd. */
export function partialIdOf(containerId: string, { stream, time }: LogMessage): string {
  return createHash('sha256').update(`${containerId} ${stream} ${time}`).digest('hex');
}

/** Caches the last result of `format`. Consecutive messages usually have the same time. */
export function perTime(format: (time: string) => string): (time: string) => string {
  let last = { time: '', text: '' };
  return (time) => {
    last = time === last.time ? last : { time, text: format(time) };
    return last.text;
  };
}

/** Returns the built-in fields, followed by the attributes that replace none of them and have no `reserved` name. */
export function withAttributes(
  builtIn: Readonly<Record<string, string>>,
  attributes: readonly (readonly [string, string])[],
  reserved: RegExp,
): Record<string, string> {
  const added = attributes.filter(([name]) => !Object.hasOwn(builtIn, name) && !reserved.test(name));
  return { ...builtIn, ...Object.fromEntries(added) };
}
