import { Flags, OPTIONS } from './options.ts';
import type { OptionName } from './raw-settings.ts';

/** The documentation of one option, for `swarmd --help` and docs/reference/swarmd.md. Backticks mark literal text. */
export interface OptionHelp {
  /** Placeholder for the value. Absent for a boolean flag. */
  readonly value?: string;
  readonly description: string;
  /** Describes a default that the schema does not have, because it depends on the host. */
  readonly fallback?: string;
}

export const OPTION_HELP: Readonly<Record<OptionName, OptionHelp>> = {
  config: {
    value: 'FILE',
    description: 'Configuration file. Its keys are the flag names, and flags override it',
    fallback: '`/etc/skep/swarmd.yaml`, if it exists',
  },
  'check-config': {
    description: 'Validate and print the settings, then exit (0 if valid, 2 if not)',
  },
  'data-root': { value: 'DIR', description: 'Directory for images, containers, volumes and cluster state' },
  'run-root': { value: 'DIR', description: 'Directory for sockets and PID files' },
  hostname: { value: 'NAME', description: 'Name of this node', fallback: 'the system hostname' },
  'advertise-addr': {
    value: 'IP|IFACE',
    description: 'Address advertised to other nodes, unless `swarm init` or `swarm join` specifies one',
    fallback: 'detected',
  },
  'data-path-addr': {
    value: 'IP|IFACE',
    description:
      'Address for overlay network (VXLAN) traffic, unless `swarm init` or `swarm join` specifies one',
    fallback: 'the advertised address',
  },
  'listen-addr': {
    value: 'HOST:PORT',
    description:
      'Listen address of the manager for cluster traffic. If it is not set and the default port is in use, init and join choose a free one',
  },
  'api-addr': { value: 'HOST:PORT', description: 'Listen address of the console and the REST API' },
  'cgroup-parent': { value: 'PATH', description: 'Parent cgroup of all containers' },
  'manager-bin': {
    value: 'FILE|none',
    description: 'Path of the manager program. With `none`, this host can only be a worker',
    fallback: 'the installed manager',
  },
  'manager-user': {
    value: 'NAME',
    description: 'Unprivileged user that runs the manager. It is created if it does not exist',
    fallback: '`skep`',
  },
  'console-dir': {
    value: 'DIR|none',
    description: 'Directory with the static files of the console, or `none` to disable it',
    fallback: 'the installed console',
  },
  'database-url': {
    value: 'URL',
    description: 'URL of an external PostgreSQL server for the history database',
    fallback: 'the embedded PostgreSQL',
  },
  'no-database': { description: 'Run without a history database' },
  'socket-group': {
    value: 'NAME',
    description:
      "Group that can use the API sockets. Its members have root access to this host. It cannot be one of the manager's groups",
    fallback: 'root only',
  },
  'docker-socket': {
    value: 'PATH|auto',
    description:
      'Also serve the Docker API at this path, unless it is in use. With `auto`, use `/var/run/docker.sock` unless Docker is installed',
  },
  'insecure-registry': {
    value: 'HOST|CIDR',
    description: 'Allow plain HTTP and unverified TLS certificates for a registry',
  },
  'registry-mirror': {
    value: '[DOMAIN=]URL',
    description: 'Mirror to try before Docker Hub, or before the registry at DOMAIN',
  },
  'registry-certs': {
    value: 'DIR',
    description: 'Directory with the CA certificates of registries, as `DIR/HOST:PORT/*.crt`',
  },
  'plugin-dir': {
    value: 'DIR',
    description: 'Directory with the `.sock`, `.spec` and `.json` files of volume plugins',
    fallback: '`/run/docker/plugins`, `/etc/docker/plugins`, `/usr/lib/docker/plugins`',
  },
  'http-proxy': {
    value: 'URL',
    description: 'Proxy for HTTP requests to registries and for downloads in builds and imports',
    fallback: '`$HTTP_PROXY`',
  },
  'https-proxy': {
    value: 'URL',
    description: 'Proxy for HTTPS requests to registries and for downloads in builds and imports',
    fallback: '`$HTTPS_PROXY`',
  },
  'no-proxy': {
    value: 'LIST',
    description: 'Comma-separated hostnames, IP addresses and subnets that bypass the proxy',
    fallback: '`$NO_PROXY`',
  },
  dns: { value: 'IP', description: 'DNS server for containers', fallback: "the host's DNS servers" },
  'metadata-address': {
    value: 'IP|CIDR',
    description:
      'Address that tasks and builds cannot reach, besides those of well-known cloud metadata services',
  },
  label: { value: 'KEY=VALUE', description: 'Engine label of this node' },
  'parallel-starts': {
    value: 'N',
    description:
      'Maximum number of task containers that are created or started concurrently, from 1 to 64. A task with volumes counts for at most 2 seconds per step',
  },
  'image-gc': {
    value: 'HIGH:LOW|off',
    description:
      'Disk usage thresholds in percent for image garbage collection. At HIGH, unused images and build cache are removed until usage falls to LOW. ' +
      'A node at or above HIGH with less than 4 GiB free receives no new tasks',
  },
  'image-gc-age': {
    value: 'DURATION|off',
    description:
      'Time after their last use at which obsolete images and build cache are removed, at any disk usage',
  },
  'build-cache-size': { value: 'SIZE', description: 'Size limit of the build cache' },
  'wireguard-port': {
    value: 'PORT',
    description:
      'UDP port of this node for encrypted overlay networks. `0` keeps their containers off this node',
  },
  'image-port': {
    value: 'PORT',
    description:
      'Port on the advertised address that serves images and volume data to other nodes. `0` disables it. If it is not set and the default is in use, init and join choose a free port',
  },
  'image-rate': {
    value: 'SIZE',
    description:
      'Total bandwidth for serving images to other nodes, in bytes per second, such as `50m`. The minimum is `1m`, and `0` is unlimited',
  },
  'userns-remap': {
    value: 'USER[:GROUP]',
    description:
      'Run containers in a user namespace with the subordinate IDs of this user and group (names or IDs), or `default`',
  },
  'upgrade-command': {
    value: 'FILE',
    description:
      'Program that installs a package for `swarm upgrade`. It receives the path of the package and must restart `swarmd`',
    fallback: "apt, or the tarball's `install.sh`",
  },
  'log-driver': { value: 'NAME', description: 'Log driver of new containers that do not specify one' },
  'log-opt': {
    value: 'KEY=VALUE',
    description: 'Default option of that log driver, such as `max-size=10m`',
  },
  'log-level': { value: 'LEVEL', description: 'Log level: `debug`, `info`, `warn` or `error`' },
  help: { description: 'Print this help and exit' },
  version: { description: 'Print the version and exit' },
};

const LINE_WIDTH = 100;
const FLAG_WIDTH = 34;

/** Returns the default of an option as text, or undefined if it is unset by default. */
export function describeDefault(name: OptionName): string | undefined {
  const value = Flags.parse({})[name];
  return typeof value === 'string' || typeof value === 'number'
    ? `\`${String(value)}\``
    : OPTION_HELP[name].fallback;
}

/** Returns the output of `swarmd --help`. */
export function formatUsage(): string {
  const options = (Object.keys(OPTIONS) as OptionName[]).flatMap((name) => {
    const { value = '', description } = OPTION_HELP[name];
    const fallback = describeDefault(name);
    const notes = [
      ...('multiple' in OPTIONS[name] ? ['repeatable'] : []),
      ...(fallback === undefined ? [] : [`default: ${fallback}`]),
    ];
    const text = notes.length === 0 ? description : `${description} (${notes.join('; ')})`;
    return wrap(text.replaceAll('`', '')).map(
      (line, index) => (index === 0 ? `  --${name} ${value}` : '').padEnd(FLAG_WIDTH) + line,
    );
  });
  return [
    'Usage: swarmd [options]',
    '',
    'swarmd: container engine and cluster agent (runs as root)',
    '',
    'Options:',
    ...options,
    '',
  ].join('\n');
}

function wrap(text: string): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const joined = `${lines.at(-1) ?? ''} ${word}`;
    if (lines.length > 0 && joined.length <= LINE_WIDTH - FLAG_WIDTH) {
      lines[lines.length - 1] = joined;
    } else {
      lines.push(word);
    }
  }
  return lines;
}
