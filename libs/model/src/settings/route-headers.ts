import { ok, type Result } from '@skep/kernel/errors';

import type { Route } from '../routes/route.ts';
import type { ValueType } from './setting.ts';
import { invalid, listOf, quoted } from './value-types.ts';

/** The options that are followed by a header's name, as in `response-header.X-Frame-Options`. */
export const HEADER_OPTIONS = ['request-header', 'response-header'] as const;

const HEADERS_MAX = 32;
/** The headers of one direction must fit into the space that HAProxy reserves in a full buffer. */
const HEADER_BYTES_MAX = 4096;

/** These define the framing of a message, or belong to the proxy. */
const RESERVED =
  /^(connection|content-(length|encoding)|expect|host|keep-alive|te|trailer|transfer-encoding|upgrade|x-forwarded-for|x-skep-.*)$/;

function parseHeaderName(text: string): Result<string> {
  const name = text.toLowerCase();
  if (!/^[a-z0-9][\w-]{0,63}$/i.test(text)) {
    return invalid(
      `${quoted(text)} is not a header name; use up to 64 letters, digits, hyphens and underscores`,
    );
  }
  return RESERVED.test(name.replaceAll('_', '-'))
    ? invalid(`the proxy manages the header ${text}; remove it`)
    : ok(name);
}

export const headerNames = listOf(`up to ${String(HEADERS_MAX)} header names`, parseHeaderName, HEADERS_MAX);

/** No message quotes the value, which can be a credential. */
export function headerValue(direction: 'request' | 'response'): ValueType<string> {
  const expected = 'one line of printable ASCII';
  const parse = (text: string): Result<string> => {
    if (text.trim() === '') {
      return invalid(`the header has no value; to remove a header, list it in remove-${direction}-headers`);
    }
    return /[^ -~]/.test(text.trim()) ? invalid(`the value is not valid; use ${expected}`) : ok(text.trim());
  };
  return { kind: 'text', expected, parse };
}

/** Adds a header with a valid value to those in `options`. `path` is the option with the name of the header. */
export function withHeader(options: Partial<Route>, path: string, value: string): Result<Partial<Route>> {
  const [option = ''] = path.split('.');
  const text = path.slice(option.length + 1);
  const name = text === '' ? invalid(`add the header's name, as in ${option}.X-Name`) : parseHeaderName(text);
  if (!name.ok) {
    return name;
  }
  const key = option === 'request-header' ? 'requestHeaders' : 'responseHeaders';
  if (Object.hasOwn(options[key] ?? {}, name.value)) {
    return invalid(`the header ${name.value} is set twice; remove one label`);
  }
  const headers = Object.entries({ ...options[key], [name.value]: value });
  return headers.length > HEADERS_MAX || headers.flat().join('').length > HEADER_BYTES_MAX
    ? invalid(
        `a route can set ${String(HEADERS_MAX)} such headers, with ${String(HEADER_BYTES_MAX)} bytes in total; set the others in the application`,
      )
    : ok({ [key]: Object.fromEntries(headers) });
}
