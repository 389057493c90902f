import { SwarmError, defined } from '@skep/kernel';

const IFNAME = 'com.docker.network.endpoint.ifname';
const SYSCTLS = 'com.docker.network.endpoint.sysctls';

interface EndpointOptions {
  readonly interfaceName?: string;
  /** Paths below /proc/sys/net, with `IFNAME` in place of the interface. */
  readonly sysctls?: readonly (readonly [path: string, value: string])[];
}

/**
 * Parses the driver options of an endpoint. Other keys have no effect, as with Docker's built-in drivers.
 * @throws SwarmError `invalid_argument`.
 */
export function parseEndpointOptions(options: Readonly<Record<string, string>> = {}): EndpointOptions {
  const interfaceName = options[IFNAME] || undefined;
  if (interfaceName !== undefined && !/^(?!(lo|all|default)$)\w[\w.-]{0,14}$/.test(interfaceName)) {
    throw new SwarmError(
      'invalid_argument',
      `${IFNAME}=${interfaceName.slice(0, 80)} is not a valid interface name; use up to 15 letters, digits, _ . and -`,
    );
  }
  return defined({ interfaceName, sysctls: (options[SYSCTLS] || undefined)?.split(',').map(parseSysctl) });
}

function parseSysctl(text: string): readonly [path: string, value: string] {
  // The docker CLI converts the options of --network to lower case.
  const [, family, group, name, value] =
    /^net\.(ipv4|ipv6|mpls)\.(\w+)\.(?:IFNAME|ifname)\.(\w+)=(.{1,256})$/.exec(text) ?? [];
  if (value === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `${SYSCTLS}: unrecognised network interface sysctl '${text.slice(0, 80)}'; use the format net.ipv4.conf.IFNAME.log_martians=1`,
    );
  }
  return [[family, group, 'IFNAME', name].join('/'), value];
}
