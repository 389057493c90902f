import {
  TemplateBudget,
  closest,
  compileTemplate,
  errorMessage,
  parseBytes,
  parseDurationMs,
} from '@skep/kernel';

import { truncate } from '../base/host-requirement.ts';
import { parseBooleanOption } from './bridge-options.ts';
import { isRemoteLogDriver, logAddressOf, type RemoteLogDriver } from './log-address.ts';

type Options = Readonly<Record<string, string>>;

/** Why a log driver or one of its options is invalid. */
export interface LogDriverProblem {
  /** Absent if the name of the driver is invalid. */
  readonly option?: string;
  readonly message: string;
  /** `docker create` returns exactly this message. */
  readonly isDockerMessage?: boolean;
  readonly remedy: string;
}

/** Returns the remedy for an invalid value. */
type Check = (value: string) => string | undefined;

/** The index is the number of the facility. */
const SYSLOG_FACILITIES = [
  ...'kern user mail daemon auth syslog lpr news uucp cron authpriv ftp 12 13 14 15'.split(' '),
  ...'local0 local1 local2 local3 local4 local5 local6 local7'.split(' '),
];

/** The fields of a `tag` template. */
const TAG_FIELDS = [
  ...['ID', 'FullID', 'Name', 'ImageID', 'ImageFullID', 'ImageName', 'DaemonName', 'Command', 'Hostname'],
  ...['ContainerID', 'ContainerName', 'ContainerImageID', 'ContainerImageName', 'ContainerLabels'],
  ...['ContainerEntrypoint', 'ContainerArgs', 'ContainerCreated'],
];
/** The engine expands a tag on its main thread. */
const TAG_BUDGET = { steps: 10_000, characters: 1024 * 1024 };
const VALUE_LENGTH_MAX = 4096;

/** Returns the number of a syslog facility, or undefined if there is none with this name or number. */
export function syslogFacilityOf(text: string): number | undefined {
  const number = /^\d{1,2}$/.test(text) ? Number(text) : SYSLOG_FACILITIES.indexOf(text || 'daemon');
  return number >= 0 && number < SYSLOG_FACILITIES.length ? number : undefined;
}

/** Compiles the option `tag`. @throws SwarmError `invalid_argument` */
export function compileLogTag(text: string): (fields: object) => string {
  const fields = Object.fromEntries(TAG_FIELDS.map((name) => [name, null]));
  const template = compileTemplate(text, { what: 'log option tag', fields, missing: '' });
  return (data) => template(data, new TemplateBudget(TAG_BUDGET));
}

/** Compiles the option `labels-regex` or `env-regex`. Go's prefix `(?i)` ignores case. @throws SyntaxError */
export function compileLogPattern(text: string): RegExp {
  return text.startsWith('(?i)') ? new RegExp(text.slice(4), 'i') : new RegExp(text);
}

const matching =
  (pattern: RegExp, remedy: string): Check =>
  (value) =>
    pattern.test(value) ? undefined : remedy;
const oneOf =
  (...values: string[]): Check =>
  (value) =>
    value === '' || values.includes(value) ? undefined : `use one of ${values.join(', ')}`;
const compiling =
  (compile: (text: string) => unknown, remedy: string): Check =>
  (value) => {
    try {
      compile(value);
      return undefined;
    } catch (error: unknown) {
      return `${remedy} (${truncate(errorMessage(error))})`;
    }
  };

const anyText: Check = () => undefined;
const flag = matching(/^(?:[01tf]|true|false|)$/i, 'use true or false');
const count = matching(/^\d{1,10}$/, 'use an integer of 0 or more');
const fileCount = matching(/^(?!0+$)\d{1,6}$/, 'use an integer of 1 or more');
const hostFile = matching(/^(?:\/[^\0]+)?$/, 'use the absolute path of a file on the node');
const size: Check = (value) => (parseBytes(value).ok ? undefined : 'use a size such as 10m');
const fileSize: Check = (value) => (value === '-1' ? undefined : size(value));
const duration: Check = (value) => (parseDurationMs(value).ok ? undefined : 'use a duration such as 1s');
const pattern = compiling(compileLogPattern, 'use a regular expression');

const COMMON = {
  mode: oneOf('blocking', 'non-blocking'),
  'max-buffer-size': size,
  'cache-disabled': flag,
  'cache-max-size': fileSize,
  'cache-max-file': fileCount,
  'cache-compress': flag,
};
const FILES = { 'max-size': fileSize, 'max-file': fileCount, compress: flag };
const ATTRIBUTES = {
  tag: compiling(compileLogTag, 'use a template such as {{.Name}}'),
  labels: anyText,
  'labels-regex': pattern,
  env: anyText,
  'env-regex': pattern,
};

const DRIVERS: Readonly<Record<string, Readonly<Record<string, Check>>>> = {
  fluentd: {
    'fluentd-address': anyText,
    'fluentd-async': flag,
    'fluentd-async-connect': flag,
    'fluentd-async-reconnect-interval': duration,
    'fluentd-buffer-limit': size,
    'fluentd-max-retries': count,
    'fluentd-request-ack': flag,
    'fluentd-retry-wait': duration,
    'fluentd-sub-second-precision': flag,
    'fluentd-read-timeout': duration,
    'fluentd-write-timeout': duration,
    ...ATTRIBUTES,
  },
  gelf: {
    'gelf-address': anyText,
    'gelf-compression-type': oneOf('gzip', 'zlib', 'none'),
    'gelf-compression-level': matching(/^(?:-1|\d)$/, 'use an integer from -1 to 9'),
    'gelf-tcp-max-reconnect': count,
    'gelf-tcp-reconnect-delay': count,
    ...ATTRIBUTES,
  },
  journald: ATTRIBUTES,
  'json-file': { ...FILES, ...ATTRIBUTES },
  local: FILES,
  none: {},
  syslog: {
    'syslog-address': anyText,
    'syslog-facility': (value) =>
      syslogFacilityOf(value) === undefined
        ? 'use a name such as daemon or local0, or a number from 0 to 23'
        : undefined,
    'syslog-format': oneOf('rfc3164', 'rfc5424', 'rfc5424micro'),
    'syslog-tls-ca-cert': hostFile,
    'syslog-tls-cert': hostFile,
    'syslog-tls-key': hostFile,
    'syslog-tls-skip-verify': flag,
    ...ATTRIBUTES,
  },
};

/** The log drivers that a node of this version has. */
export const LOG_DRIVER_NAMES: readonly string[] = Object.keys(DRIVERS);

const ADDRESS_REMEDIES: Readonly<Record<RemoteLogDriver, string>> = {
  journald: 'remove the option',
  syslog: 'use udp://HOST:PORT, tcp://HOST:PORT, tcp+tls://HOST:PORT, unix:///PATH or unixgram:///PATH',
  fluentd: 'use HOST:PORT, tcp://HOST:PORT, tls://HOST:PORT or unix:///PATH',
  gelf: 'use udp://HOST:PORT or tcp://HOST:PORT',
};

/** Returns the first problem of a log driver and its options. As in Docker, `none` ignores its options. */
export function logDriverProblem(driver: {
  readonly name: string;
  readonly options?: Options | undefined;
}): LogDriverProblem | undefined {
  const { name, options = {} } = driver;
  if (!LOG_DRIVER_NAMES.includes(name)) {
    return {
      message: `logger: no log driver named '${truncate(name)}' is registered`,
      isDockerMessage: true,
      remedy: `use one of ${LOG_DRIVER_NAMES.join(', ')}`,
    };
  }
  if (name === 'none') {
    return undefined;
  }
  const checks = new Map(Object.entries({ ...DRIVERS[name], ...COMMON }));
  for (const [option, value] of Object.entries(options)) {
    const check = checks.get(option);
    if (check === undefined) {
      const [similar] = closest(option, [...checks.keys()]);
      return {
        option,
        message: `unknown log opt '${truncate(option)}' for ${name} log driver`,
        isDockerMessage: true,
        remedy: similar === undefined ? `use one of ${[...checks.keys()].join(', ')}` : `use ${similar}`,
      };
    }
    const remedy =
      value.length > VALUE_LENGTH_MAX ? `use at most ${String(VALUE_LENGTH_MAX)} characters` : check(value);
    if (remedy !== undefined) {
      return { option, message: invalidValue(option, value), isDockerMessage: option === 'mode', remedy };
    }
  }
  if (options['max-buffer-size'] !== undefined && options['mode'] !== 'non-blocking') {
    return {
      option: 'max-buffer-size',
      message: "logger: max-buffer-size option is only supported with 'mode=non-blocking'",
      isDockerMessage: true,
      remedy: 'set mode=non-blocking, or remove the option',
    };
  }
  return isRemoteLogDriver(name) ? receiverProblem(name, options) : undefined;
}

/** Whether the node keeps a copy of the log that `logs` can read. */
export function isLogReadable(
  logging: { readonly driver?: string | undefined; readonly options?: Options | undefined } = {},
): boolean {
  const { driver = '', options = {} } = logging;
  return isRemoteLogDriver(driver)
    ? parseBooleanOption(options['cache-disabled']) !== true
    : driver !== 'none';
}

/** Formats a problem as one error message. */
export function describeLogDriverProblem({ message, remedy }: LogDriverProblem): string {
  return `${message}; ${remedy}`;
}

function invalidValue(option: string, value: string): string {
  return option === 'mode'
    ? `logger: logging mode not supported: ${truncate(value)}`
    : `invalid value '${truncate(value)}' for log opt '${option}'`;
}

function receiverProblem(driver: RemoteLogDriver, options: Options): LogDriverProblem | undefined {
  const address = logAddressOf(driver, options);
  if (address === undefined) {
    const option = `${driver}-address`;
    const text = options[option] ?? '';
    const message = text === '' ? `${option} is a required parameter` : invalidValue(option, text);
    return { option, message, remedy: ADDRESS_REMEDIES[driver] };
  }
  const [prefix, needed] = address.protocol === 'udp' ? ['gelf-tcp-', 'tcp'] : ['gelf-compression-', 'udp'];
  const misplaced = Object.keys(options).find((option) => option.startsWith(prefix));
  if (misplaced !== undefined) {
    return {
      option: misplaced,
      message: `log opt '${misplaced}' is only valid for ${needed.toUpperCase()}`,
      remedy: `remove the option, or use a ${needed}:// address`,
    };
  }
  if (Boolean(options['syslog-tls-cert']) !== Boolean(options['syslog-tls-key'])) {
    return {
      option: options['syslog-tls-cert'] ? 'syslog-tls-cert' : 'syslog-tls-key',
      message: 'a client certificate requires both syslog-tls-cert and syslog-tls-key',
      remedy: 'set both options, or neither',
    };
  }
  return undefined;
}
