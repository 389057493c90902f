import { syslogFacilityOf } from '@skep/model';

import type { LogOrigin } from '../log-settings.ts';
import { encodeBytes } from '../message-splitter.ts';
import { perTime, severityOf, type LogEncoder } from './log-encoder.ts';

const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');

/** Encodes syslog messages as Docker does. They end with a newline. RFC 5424 over TLS also has a length prefix. */
export function syslogEncoder(origin: LogOrigin, isTls: boolean): LogEncoder {
  const format = origin.options['syslog-format'] ?? '';
  const facility = syslogFacilityOf(origin.options['syslog-facility'] ?? '') ?? 0;
  const tag = origin.tag.replaceAll(/\p{Cc}/gu, '_');
  const pid = String(process.pid);
  const isRfc5424 = format.startsWith('rfc5424');
  const headerOf = perTime((time) => {
    if (isRfc5424) {
      const name = tag.replaceAll(' ', '_') || '-';
      const stamp = `${time.slice(0, format === 'rfc5424micro' ? 26 : 19)}Z`;
      return encodeBytes(`1 ${stamp} ${origin.hostname} ${name} ${pid} ${name} - `);
    }
    const host = format === 'rfc3164' ? `${origin.hostname} ` : '';
    return encodeBytes(`${localStamp(new Date(time))} ${host}${tag}[${pid}]: `);
  });
  return (messages) => ({
    packets: messages
      .filter(({ bytes }) => bytes !== '')
      .map((message) => {
        const text = `<${String(facility * 8 + severityOf(message))}>${headerOf(message.time)}${message.bytes}\n`;
        return isTls && isRfc5424 ? `${String(text.length)} ${text}` : text;
      }),
  });
}

/** The timestamp of RFC 3164, such as `Jan  2 15:04:05`. It has no time zone. */
function localStamp(date: Date): string {
  return `${MONTHS[date.getMonth()] ?? ''} ${String(date.getDate()).padStart(2)} ${date.toTimeString().slice(0, 8)}`;
}
