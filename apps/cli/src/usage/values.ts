import { accessSync, constants } from 'node:fs';
import { isIP } from 'node:net';

import { errorMessage, parseBytes, parseDurationMs, parsePrefix, type Result } from '@skep/kernel';
import { parseConstraint } from '@skep/model/constraint';
import { parseDomain, parseHostName } from '@skep/model/domain-name';
import { patternError } from '@skep/model/log-search';
import { InvalidArgumentError, type Command, type Option } from 'commander';

import { parseHost } from '../connection/target.ts';
import { parseContexts, parseOutput, parseSecrets } from '../flags/build.ts';
import { parseExternalCa } from '../flags/external-ca.ts';
import { parseHostPermissions } from '../flags/host-permissions.ts';
import {
  hostLine,
  keyValues,
  parseFileFlag,
  parseMountFlag,
  parseNetworkFlag,
  parsePublishFlag,
  parseUlimit,
  parseCommand,
} from '../flags/parse.ts';
import { parseReservedPorts } from '../flags/reserved-ports.ts';
import { parseDockerAddress } from '../migrate/docker/endpoint.ts';
import { RISKS } from '../migrate/plan/findings.ts';
import { compileFormat } from '../terminal/output.ts';
import { allCommands } from './tree.ts';

/** Validates a flag value. Throws, or returns a message, if it is invalid. */
type Check = (text: string) => unknown;

const matches =
  (pattern: RegExp, expected: string): Check =>
  (text) =>
    pattern.test(text) ? undefined : `expected ${expected}`;
const parses =
  (parse: (text: string) => Result<unknown>): Check =>
  (text) => {
    const result = parse(text);
    return result.ok ? undefined : result.error.message;
  };
const between =
  (min: number, max: number): Check =>
  (text) =>
    /^\d+(\.\d+)?$/.test(text) && Number(text) >= min && Number(text) <= max
      ? undefined
      : `expected a number from ${String(min)} to ${String(max)}`;
const nonEmpty: Check = (text) => (text.trim() === '' ? 'the value must not be empty' : undefined);
const readable: Check = (text) => {
  try {
    if (text !== '-') {
      accessSync(text, constants.R_OK);
    }
    return undefined;
  } catch (error) {
    return `cannot read the file: ${errorMessage(error)}`;
  }
};
const format: Check = (text) => {
  if (!['table', 'json', 'text'].includes(text)) {
    compileFormat(text);
  }
};
const time: Check = (text) =>
  parseDurationMs(text).ok || !Number.isNaN(Date.parse(text))
    ? undefined
    : 'expected a duration such as 10m, or a timestamp such as 2026-01-31T10:00:00Z';
const pair = (text: string): void => void keyValues([text]);
const integer = matches(/^\d{1,15}$/, 'a non-negative integer');

/**
 * Validators by the placeholder that help shows. A placeholder such as `a|b` is an enum and needs none. Imported parsers
 * are wrapped in functions, so that the bundle loads only those of the given flags.
 */
export const VALUE_CHECKS: Readonly<Record<string, Check>> = {
  address: (text) => parseHost(text),
  agent: matches(/^[\w.-]+(=.+)?$/, 'default, or id=socket such as work=/run/agent'),
  backup: nonEmpty,
  bytes: (text) => parses(parseBytes)(text),
  capability: matches(/^[a-z_]+$/i, 'a name such as NET_ADMIN'),
  cidr: matches(/^[\da-f.:]+\/\d{1,3}$/i, 'a subnet such as 10.5.0.0/24'),
  column: nonEmpty,
  command: (text) => parseCommand(text),
  config: (text) => parseFileFlag(text, '/'),
  count: integer,
  cpus: between(0, 100_000),
  cron: nonEmpty,
  days: (text) => integer(text) ?? between(1, 366)(text),
  'docker-host': (text) => void parseDockerAddress(text),
  domain: nonEmpty,
  duration: (text) => parses(parseDurationMs)(text),
  email: nonEmpty,
  expression: (text) => parses(parseConstraint)(text),
  'external-ca': (text) => parseExternalCa(text),
  file: readable,
  format,
  group: nonEmpty,
  'hh:mm': matches(/^([01]\d|2[0-3]):[0-5]\d$/, 'a time of day such as 03:30'),
  'host/path': (text) =>
    text
      .split(',')
      .map((domain) => parses(parseDomain)(domain.trim()))
      .find(Boolean),
  'host:port': nonEmpty,
  'http-url': matches(/^https?:\/\/\S+$/, 'a URL such as https://api.example.com/ips/7'),
  'https-url': matches(/^https:\/\/\S+$/, 'a URL such as https://ca.example.com/acme/directory'),
  'id=source': (text) => void parseSecrets([text], process.env),
  id: nonEmpty,
  hostname: (text) => (text === '' ? undefined : parses(parseHostName)(text)),
  image: matches(/^[^\s-]\S*$/, 'an image such as nginx:1.27'),
  ip: (text) => (isIP(text) === 0 ? 'expected an IP address' : undefined),
  'ip:port': matches(/^\S+$/, 'an address such as 0.0.0.0:2377'),
  'ip-or-interface': matches(/^\S+$/, 'an address, or an interface such as eth0'),
  'ipv4-subnets': (text) =>
    text.split(',').every((one) => parsePrefix(one)?.family === 4)
      ? undefined
      : 'expected an IPv4 subnet such as 10.80.0.0/13',
  json: nonEmpty,
  key: nonEmpty,
  'key=value': pair,
  kind: nonEmpty,
  'kind=count': matches(/^[^=\s]+=\d+$/, 'kind=count, such as gpu=1'),
  label: (text) => (text.startsWith('=') ? 'expected key or key=value' : undefined),
  lines: matches(/^(\d{1,9}|all)$/, 'a number of lines, or all'),
  filter: matches(/^[^=]+=/, 'a filter such as name=web'),
  'mask-length': (text) => integer(text) ?? between(8, 29)(text),
  mode: nonEmpty,
  mount: (text) => parseMountFlag(text),
  name: nonEmpty,
  'name:ip': (text) => void hostLine(text),
  'name=source': (text) => void parseContexts([text]),
  'name=value': pair,
  names: matches(/^[^,\s]+(,[^,\s]+)*$/, 'a comma-separated list of names, such as data,uploads'),
  network: (text) => parseNetworkFlag(text),
  pattern: (pattern) => patternError({ pattern, isRegex: true }),
  networks: matches(/^[\da-f.:/,\s]*$/i, 'addresses or subnets such as 192.0.2.1,10.5.0.0/24'),
  node: nonEmpty,
  'node=docker-host': (text) => Object.values(keyValues([text])).forEach(parseDockerAddress),
  number: matches(/^\d{1,15}$/, 'an integer'),
  'old=new': matches(/^[^=\s]+=[^=\s]+$/, 'two node names, such as docker-1=skep-1'),
  option: nonEmpty,
  output: (text) => void parseOutput(text),
  path: nonEmpty,
  'path#key': matches(/^[^#]+\/[^#]+#.+$/, 'a path and a key such as secret/shop#password'),
  percent: matches(/^(\d{1,2}|100)%?$/, 'a percentage such as 90'),
  permissions: (text) => parseHostPermissions(text),
  platform: matches(/^[a-z\d]+(\/[a-z\d]+){0,2}$/i, 'a platform such as linux/amd64'),
  port: (text) => parsePublishFlag(text),
  'port-ranges': (text) => parseReservedPorts(text),
  ratio: between(0, 1),
  repository: matches(/^[^\s-]\S*$/, 'a Git URL such as https://git.example/team/shop.git'),
  risk: (text) => (RISKS.some((risk) => risk === text) ? undefined : `use ${RISKS.join(', ')}`),
  secret: (text) => parseFileFlag(text, ''),
  sha256: matches(/^(sha256:)?([\da-f]{2}:?){32}$/i, '64 hex digits, as shown by "swarm ca --fingerprint"'),
  signal: matches(/^(SIG)?[A-Z][A-Z\d+-]*$|^\d{1,2}$/i, 'a signal such as SIGTERM'),
  stage: nonEmpty,
  strategy: matches(/^(spread=)?(node|engine)\.[\w.-]+$/i, 'spread=node.labels.<key>'),
  target: matches(/^[\d:]+(\/(tcp|udp|sctp))?$/, 'a port such as 80 or 53/udp'),
  'tcp-port': (text) => integer(text) ?? between(1, 65_535)(text),
  text: nonEmpty,
  usage: matches(/^(off|[\d.]+\s*[a-z]*|\d+%(limit)?)$/i, 'an amount, a percentage such as 70%, or off'),
  time,
  token: nonEmpty,
  'udp-port': (text) => integer(text) ?? between(1024, 49_151)(text),
  ulimit: (text) => parseUlimit(text),
  url: matches(/^https?:\/\/[^/\s]+\/?$/, 'a URL such as https://s3.example.com'),
};

/** Returns an option's placeholder: `count` for `--replicas <count>`, undefined for a boolean flag. */
export function placeholderOf({ flags }: Option): string | undefined {
  return /[<[]([^>\]]+)[>\]]/.exec(flags)?.[1];
}

/** Returns why a value is invalid, or undefined if it is valid. */
export function validateValue(placeholder: string, text: string): string | undefined {
  const choices = placeholder.split('|');
  if (choices.length > 1) {
    return choices.includes(text) ? undefined : `use ${choices.join(', ')}`;
  }
  try {
    const problem = VALUE_CHECKS[placeholder]?.(text);
    return typeof problem === 'string' ? problem : undefined;
  } catch (error) {
    return errorMessage(error).replace(/^--[\w-]+:? /, '');
  }
}

/** Makes every flag validate its value before the command runs. */
export function checkValues(program: Command): void {
  for (const option of allCommands(program).flatMap(({ options }) => options)) {
    const placeholder = placeholderOf(option);
    const parse = option.parseArg as ((value: string, previous: unknown) => unknown) | undefined;
    if (placeholder !== undefined) {
      option.argParser((value: string, previous: unknown) => {
        const problem = validateValue(placeholder, value);
        if (problem !== undefined) {
          throw new InvalidArgumentError(problem);
        }
        return parse === undefined ? value : parse(value, previous);
      });
    }
  }
}
