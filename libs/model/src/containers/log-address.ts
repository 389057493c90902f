import { parseHostPort } from '@skep/kernel';

/** The receiver of a log driver. `unix` is a stream socket, or a datagram socket if the receiver has one. */
export type LogAddress =
  | { readonly protocol: 'tcp' | 'tls' | 'udp'; readonly host: string; readonly port: number }
  | { readonly protocol: 'unix' | 'unixgram'; readonly path: string };

export type RemoteLogDriver = 'journald' | 'syslog' | 'fluentd' | 'gelf';

interface AddressSyntax {
  readonly schemes: Readonly<Record<string, LogAddress['protocol']>>;
  readonly fallback?: string;
  readonly port?: number;
}

const SYNTAX: Readonly<Record<RemoteLogDriver, AddressSyntax>> = {
  journald: { schemes: { unixgram: 'unixgram' }, fallback: 'unixgram:///run/systemd/journal/socket' },
  syslog: {
    schemes: { udp: 'udp', tcp: 'tcp', 'tcp+tls': 'tls', unix: 'unix', unixgram: 'unixgram' },
    fallback: 'unix:///dev/log',
    port: 514,
  },
  fluentd: {
    schemes: { '': 'tcp', tcp: 'tcp', tls: 'tls', unix: 'unix' },
    fallback: '127.0.0.1',
    port: 24_224,
  },
  gelf: { schemes: { udp: 'udp', tcp: 'tcp' } },
};

const SOCKET_PATH_BYTES_MAX = 107;

/** Whether a driver sends the log to a receiver. */
export function isRemoteLogDriver(driver: string): driver is RemoteLogDriver {
  return Object.hasOwn(SYNTAX, driver);
}

/** Returns the address in the option `<driver>-address` or the driver's default, or undefined if it is invalid. */
export function logAddressOf(
  driver: RemoteLogDriver,
  options: Readonly<Record<string, string>> = {},
): LogAddress | undefined {
  const { schemes, fallback = '', port: defaultPort } = SYNTAX[driver];
  const text = options[`${driver}-address`] || fallback;
  const [, scheme = '', rest = ''] = /^(?:([a-z+]+):\/\/)?(.*)$/s.exec(text) ?? [];
  const protocol = Object.hasOwn(schemes, scheme) ? schemes[scheme] : undefined;
  if (protocol === 'unix' || protocol === 'unixgram') {
    const isValid = /^\/[ -~]+$/.test(rest) && rest.length <= SOCKET_PATH_BYTES_MAX;
    return isValid ? { protocol, path: rest } : undefined;
  }
  const endpoint = endpointOf(rest, defaultPort);
  return protocol && endpoint && { protocol, ...endpoint };
}

function endpointOf(text: string, defaultPort = 0): { host: string; port: number } | undefined {
  const parsed = parseHostPort(text.replace(/^:(?=\d+$)/, '127.0.0.1:').replace(/\/$/, ''));
  const { host = '', port = defaultPort } = parsed.ok ? parsed.value : {};
  return host === '' || port === 0 ? undefined : { host, port };
}
