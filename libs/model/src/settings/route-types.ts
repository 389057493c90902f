import { ok, type Result } from '@skep/kernel/errors';
import { formatPrefix, parseIp, parsePrefix, prefixOf } from '@skep/kernel/ip';

import { formatDomain, isWildcardHost, parseDomain } from '../base/domain-name.ts';
import { RATE_PERIODS } from '../routes/route-basics.ts';
import type { ValueType } from './setting.ts';
import { boolean, bytesFrom, invalid, listOf, notValid, quoted, valueType } from './value-types.ts';

const YEAR_SECONDS = 31_536_000;
const RATE_MAX = 1_000_000;
const ORIGINS_MAX = 32;
/** In Base64, a page must fit into one command of HAProxy's runtime API. */
const PAGE_BYTES_MAX = 8192;
const HSTS_FORMS = 'true, or max-age=SECONDS[; includeSubDomains][; preload]';

function switchOf<Off>(off: Off): ValueType<true | Off> {
  const parse = (text: string): Result<true | Off> => {
    const word = boolean.parse(text.toLowerCase());
    return word.ok ? ok(word.value === 'true' || off) : word;
  };
  return { ...boolean, parse };
}

export const flag = switchOf(false);
/** An option that is off is absent from the route. */
export const toggle = switchOf(undefined);

function parseHsts(text: string): Result<string | undefined> {
  const isOn = flag.parse(text);
  if (isOn.ok) {
    return ok(isOn.value ? `max-age=${String(YEAR_SECONDS)}` : undefined);
  }
  const [, age, subdomains, preload] =
    /^max-age=(\d{1,9})(; ?includeSubDomains)?(; ?preload)?$/i.exec(text) ?? [];
  if (age === undefined) {
    return notValid(text, HSTS_FORMS);
  }
  return preload !== undefined && (subdomains === undefined || Number(age) < YEAR_SECONDS)
    ? invalid(`preload requires includeSubDomains and a max-age of at least ${String(YEAR_SECONDS)}`)
    : ok(text);
}

export const hsts = { ...boolean, kind: 'text', expected: HSTS_FORMS, parse: parseHsts } as const;

export const rateLimit = valueType('text', '1 to 1000000 requests per s, m or h, such as 100/m', (text) => {
  const [, count, unit] = /^([1-9]\d*)\/(\w)$/.exec(text) ?? [];
  const periodMs = Object.entries(RATE_PERIODS).find(([name]) => name === unit)?.[1];
  return periodMs === undefined || Number(count) > RATE_MAX
    ? undefined
    : { requests: Number(count), periodMs };
});

/** HAProxy 2.6 would send a line break as `%0A`, so each becomes its equivalent. U+2028 ends a line in JavaScript. */
function toOneLine(html: string): string {
  return html
    .replace(/\r\n?/g, '\n')
    .replace(/<(script|pre|textarea)\b.*?(?:<\/\1|$)/gis, (element, name: string) =>
      element.replace(/(?<=>).*/s, (content) =>
        content.replaceAll('\n', name.toLowerCase() === 'script' ? '\u2028' : '&#10;'),
      ),
    )
    .replaceAll('\n', ' ');
}

function parsePage(html: string): Result<string> {
  const text = toOneLine(html);
  if (!text.includes('<')) {
    return invalid('use the HTML of the page, not a file name or a URL');
  }
  return new TextEncoder().encode(text).length > PAGE_BYTES_MAX
    ? invalid(`the page is larger than ${String(PAGE_BYTES_MAX)} bytes; load its images from another domain`)
    : ok(text);
}

export const page: ValueType<string> = { kind: 'text', expected: 'HTML, up to 8 KiB', parse: parsePage };

function origin(text: string): Result<string> {
  const value = text.toLowerCase().replace(/\/$/, '');
  return /^[a-z][a-z+-]{0,31}:\/\/[a-z0-9.-]{1,253}(:\d{1,5})?$/.test(value)
    ? ok(value.replace(/^(https:.*):443$|^(http:.*):80$/, '$1$2'))
    : invalid(`${quoted(text)} is not an origin; use a scheme and a host, such as https://app.example.com`);
}

export const origins = listOf(`up to ${String(ORIGINS_MAX)} origins`, origin, ORIGINS_MAX);

export const authDomain = valueType('text', 'a domain of the authentication service', (text) => {
  const domain = parseDomain(text);
  return domain.ok && !isWildcardHost(domain.value.host) ? formatDomain(domain.value) : undefined;
});

export const authPath = valueType('text', 'a path such as /oauth2/auth, with an optional query', (text) =>
  /^\/[\w.~!$&'()*+,;=:@%/?-]{0,1023}$/.test(text) ? text : undefined,
);

export const bodySize = valueType('text', 'a size above 0, such as 10m', (text) => bytesFrom(text, 1));

export const secretName: ValueType<string> = {
  kind: 'text',
  expected: 'the name of a secret',
  parse: (text) =>
    /^[\w./-]{1,255}$/.test(text) ? ok(text) : invalid('use the name of a secret, not a user and password'),
};

/** Parses an IP address or a network, and returns it in CIDR notation. */
export function parseNetwork(text: string): Result<string> {
  const address = parseIp(text);
  const prefix =
    address === undefined ? parsePrefix(text) : prefixOf(address, address.family === 4 ? 32 : 128);
  return prefix === undefined
    ? invalid(`${quoted(text)} is not an IP address or a network such as 192.0.2.0/24`)
    : ok(formatPrefix(prefix));
}

export const networks = listOf('IP addresses or networks', parseNetwork);
