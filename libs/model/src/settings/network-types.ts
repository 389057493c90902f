import { ok, type Result } from '@skep/kernel/errors';
import { formatPrefix, parseIp, parsePrefix, prefixOf } from '@skep/kernel/ip';

import type { ValueType } from './setting.ts';
import { listOf, notValid } from './value-types.ts';

export interface PolicyPorts {
  readonly protocol: 'tcp' | 'udp' | 'sctp';
  readonly first: number;
  readonly last: number;
}

/** An entry of `skep.network.allow-from`. Without `ports`, it allows every protocol. */
export interface SourceRule {
  readonly project?: string | undefined;
  /** A name, or the start of names followed by `*`. */
  readonly service: string;
  readonly ports?: PolicyPorts | undefined;
}

/** An entry of `skep.network.allow-to`. Without `cidr`, it allows every address. */
export interface DestinationRule {
  readonly cidr?: string | undefined;
  readonly ports?: PolicyPorts | undefined;
}

const PORTS = 'PORT[-PORT][/udp]';

function parsePorts(text: string): PolicyPorts | undefined {
  const [, from, to = from, name = 'tcp'] = /^(\d{1,5})(?:-(\d{1,5}))?(?:\/(\w+))?$/.exec(text) ?? [];
  const protocol = (['tcp', 'udp', 'sctp'] as const).find((each) => each === name);
  const [first, last] = [Number(from), Number(to)];
  return protocol && first >= 1 && first <= last && last <= 65_535 ? { protocol, first, last } : undefined;
}

function withPorts<T>(peer: T | undefined, text: string | undefined): T | undefined {
  const ports = text === undefined ? undefined : parsePorts(text);
  return peer && (text === undefined ? peer : ports && { ...peer, ports });
}

function parseSource(text: string): SourceRule | undefined {
  const [, project, service, ports] =
    /^(?:([a-z][a-z0-9-]{0,19})\/)?([a-z0-9][\w.-]{0,62}\*?|\*)(?::(.*))?$/.exec(text.toLowerCase()) ?? [];
  // A rule with an address would never match.
  const isName = service !== undefined && parseIp(service) === undefined;
  return withPorts(isName ? { ...(project === undefined ? {} : { project }), service } : undefined, ports);
}

function parseDestination(text: string): DestinationRule | undefined {
  const [, target = text, ports] = /^\[(.*)\](?::(.*))?$/.exec(text) ?? /^([^:]*):([^:]*)$/.exec(text) ?? [];
  const address = parseIp(target);
  const prefix = address ? prefixOf(address, address.family === 4 ? 32 : 128) : parsePrefix(target);
  return withPorts(target === '*' ? {} : prefix && { cidr: formatPrefix(prefix) }, ports);
}

function rules<T>(expected: string, read: (text: string) => T | undefined): ValueType<T[]> {
  return listOf(expected, (text): Result<T> => {
    const rule = read(text);
    return rule === undefined ? notValid(text, expected) : ok(rule);
  });
}

/** An empty label is rejected, so `none` represents the empty list. */
function rulesOrNone<T>(syntax: string, read: (text: string) => T | undefined): ValueType<T[]> {
  const type = rules(`${syntax}, or only "none"`, (text) => (text === 'none' ? undefined : read(text)));
  return { ...type, parse: (text) => (text.trim() === 'none' ? ok([]) : type.parse(text)) };
}

export const sourceRules = rulesOrNone(
  `[PROJECT/]SERVICE[:${PORTS}], such as web:5432 or shop_*`,
  parseSource,
);

export const destinationRules = rulesOrNone(
  `CIDR[:${PORTS}], such as 10.1.0.0/16, *:443 or [2001:db8::/32]:443`,
  parseDestination,
);

export const projectNames = rules('names of projects, or *', (text) =>
  /^(?:[a-z][a-z0-9-]{0,19}|\*)$/.test(text) ? text : undefined,
);

export const portRules = rules(`${PORTS}, such as 9100`, parsePorts);
