import { z } from 'zod';

import { parseBytes, parseListenAddress } from '@skep/kernel';
import { parseProxy } from '@skep/oci';
import { IMAGE_PORT_DEFAULT } from '@skep/wire';

/** Every flag; a setting of the configuration file has the same name. */
export const OPTIONS = {
  config: { type: 'string' },
  'check-config': { type: 'boolean' },
  'data-root': { type: 'string' },
  'run-root': { type: 'string' },
  hostname: { type: 'string' },
  'advertise-addr': { type: 'string' },
  'data-path-addr': { type: 'string' },
  'listen-addr': { type: 'string' },
  'api-addr': { type: 'string' },
  'cgroup-parent': { type: 'string' },
  'manager-bin': { type: 'string' },
  'manager-user': { type: 'string' },
  'console-dir': { type: 'string' },
  'database-url': { type: 'string' },
  'no-database': { type: 'boolean' },
  'socket-group': { type: 'string' },
  'docker-socket': { type: 'string' },
  'insecure-registry': { type: 'string', multiple: true },
  'registry-mirror': { type: 'string', multiple: true },
  'registry-certs': { type: 'string' },
  'http-proxy': { type: 'string' },
  'https-proxy': { type: 'string' },
  'no-proxy': { type: 'string' },
  dns: { type: 'string', multiple: true },
  label: { type: 'string', multiple: true },
  'parallel-starts': { type: 'string' },
  'image-gc': { type: 'string' },
  'image-port': { type: 'string' },
  'image-rate': { type: 'string' },
  'userns-remap': { type: 'string' },
  'upgrade-command': { type: 'string' },
  'log-level': { type: 'string' },
  help: { type: 'boolean' },
  version: { type: 'boolean' },
} as const;

/** Printed by `swarmd --help`. */
export const USAGE = `swarmd: container engine and swarm agent of one host (runs as root)

  --config FILE              settings by the names of these flags, which win (/etc/skep/swarmd.yaml, if it is there)
  --check-config             say all that is wrong with the settings, or which are in effect, and end (2, or 0)

  --data-root DIR            state that outlives a reboot (/var/lib/skep)
  --run-root DIR             sockets and pid files (/run/skep)
  --hostname NAME            name this node shows (the host's own)
  --advertise-addr IP|IFACE  default of init and join: where other nodes reach this one
  --data-path-addr IP|IFACE  default of init and join: where VXLAN traffic goes
  --listen-addr HOST:PORT    manager port (0.0.0.0:2377)
  --api-addr HOST:PORT       console and REST API (0.0.0.0:8377)
  --cgroup-parent PATH       cgroup that holds all containers (/skep)
  --manager-bin FILE|none    program of the manager (the one installed beside swarmd); none: this host can only be a worker
  --manager-user NAME        unprivileged user it runs as (skep, else nobody)
  --console-dir DIR|none     static files of the console (those installed beside swarmd)
  --database-url URL         external PostgreSQL of the history; --no-database: none
  --socket-group NAME        group that may use the sockets, and so is root here (none; not the manager's own)
  --docker-socket PATH|auto  also serve the Docker API there, unless it is taken; auto: at /var/run/docker.sock where no
                             Docker is installed
  --insecure-registry HOST   registry without TLS (repeat)
  --registry-mirror URL      asked before Docker Hub; DOMAIN=URL: before another registry (repeat)
  --registry-certs DIR       authorities of registries: DIR/<host:port>/*.crt (/etc/docker/certs.d)
  --https-proxy URL          on the way to registries ($HTTPS_PROXY); --http-proxy URL: to those without TLS ($HTTP_PROXY)
  --no-proxy LIST            names, addresses and networks of registries that need no proxy ($NO_PROXY)
  --dns IP                   resolver for containers instead of the host's (repeat)
  --label KEY=VALUE          label of this engine (repeat)
  --parallel-starts N        containers started at one time (6)
  --image-gc HIGH:LOW|off    use of the disk in percent at which unused images begin and cease to be removed (90:80);
                             from HIGH on, a node with less than 4 GiB free gets no new tasks
  --image-port PORT          where other nodes get the images of this one, at its advertised address (7946); 0: nowhere
  --image-rate SIZE          bytes that all of them together get in a second, such as 50m (no limit)
  --userns-remap NAME        root of containers is a subordinate user of default, USER[:GROUP] or UID[:GID]
  --upgrade-command FILE     program that swarm upgrade has install a package here, whose path it gets (apt, or install.sh)
  --log-level LEVEL          debug, info, warn or error (info)
`;

const ListenAddress = z
  .string()
  .refine((text) => parseListenAddress(text).ok, 'must be HOST:PORT, with a port of at most 65535');
/** Bytes in a second. With less, nodes would take each other for dead. */
const IMAGE_RATE_MIN = 1024 ** 2;
const WATERMARKS = /^(\d{1,3}):(\d{1,3})$/;
export const MIRROR = /^(?:([a-zA-Z0-9.:[\]-]+)=)?(https?:\/\/[^/?#@=\s]+(?:\/[\w.~%-]+)*)\/?$/;
const ProxyAddress = z
  .string()
  .refine(
    (text) => text === '' || parseProxy(text).ok,
    'must be http://[USER:PASSWORD@]HOST:PORT, or empty for none',
  );
const AbsolutePath = z.string().regex(/^\//, 'must be an absolute path');

export const Flags = z.strictObject({
  config: z.string().min(1, 'must name a file').optional(),
  'check-config': z.boolean().optional(),
  'data-root': AbsolutePath.default('/var/lib/skep'),
  'run-root': AbsolutePath.max(80, 'is too long for unix sockets inside it').default('/run/skep'),
  hostname: z
    .string()
    .regex(/^[a-zA-Z0-9]([a-zA-Z0-9.-]{0,62}[a-zA-Z0-9])?$/, 'must be a host name')
    .optional(),
  'advertise-addr': z.string().optional(),
  'data-path-addr': z.string().optional(),
  'listen-addr': ListenAddress.default('0.0.0.0:2377'),
  'api-addr': ListenAddress.default('0.0.0.0:8377'),
  'cgroup-parent': AbsolutePath.default('/skep'),
  'manager-bin': z
    .string()
    .regex(/^(\/|none$)/, 'must be an absolute path, or none')
    .optional(),
  'manager-user': z.string().optional(),
  'console-dir': z
    .string()
    .regex(/^(\/|none$)/, 'must be an absolute path, or none')
    .optional(),
  'database-url': z.string().optional(),
  'no-database': z.boolean().optional(),
  'socket-group': z.string().optional(),
  'docker-socket': z
    .string()
    .regex(/^(\/|auto$)/, 'must be an absolute path, or auto')
    .optional(),
  'insecure-registry': z.array(z.string()).default([]),
  'registry-mirror': z
    .array(z.string().regex(MIRROR, 'must be URL or DOMAIN=URL, the URL without credentials or a query'))
    .default([]),
  'registry-certs': AbsolutePath.default('/etc/docker/certs.d'),
  'http-proxy': ProxyAddress.optional(),
  'https-proxy': ProxyAddress.optional(),
  'no-proxy': z.string().optional(),
  dns: z.array(z.union([z.ipv4(), z.ipv6()])).default([]),
  label: z.array(z.string().regex(/^[^=]+=/, 'must be KEY=VALUE')).default([]),
  'parallel-starts': z.coerce.number().int().min(1).max(64).default(6),
  'image-gc': z
    .string()
    .default('90:80')
    .refine(
      (text) => text === 'off' || areWatermarks(text),
      'must be off or HIGH:LOW, with 0 < LOW < HIGH <= 100',
    ),
  'image-port': z
    .string()
    .regex(/^\d{1,5}$/, 'must be a port, or 0 for none')
    .transform(Number)
    .refine((port) => port <= 65_535, 'must be a port, at most 65535')
    .default(IMAGE_PORT_DEFAULT),
  'image-rate': z
    .string()
    .refine(
      (text) => text === '0' || bytesOf(text) >= IMAGE_RATE_MIN,
      'must be a size of at least 1m, or 0 for no limit',
    )
    .default('0'),
  'userns-remap': z
    .string()
    .regex(/^[^:\s]+(:[^:\s]+)?$/, 'must be default, user[:group] or uid[:gid]')
    .optional(),
  'upgrade-command': AbsolutePath.optional(),
  'log-level': z.enum(['debug', 'info', 'warn', 'error']).default('info'),
  help: z.boolean().optional(),
  version: z.boolean().optional(),
});

function areWatermarks(text: string): boolean {
  const { highPercent, lowPercent } = parseWatermarks(text);
  return lowPercent > 0 && lowPercent < highPercent && highPercent <= 100;
}

/** `off` gives 0, at which nothing is collected. */
export function parseWatermarks(text: string): { readonly highPercent: number; readonly lowPercent: number } {
  const [, high = '0', low = '0'] = WATERMARKS.exec(text) ?? [];
  return { highPercent: Number(high), lowPercent: Number(low) };
}

/** 0 when it is no size. */
export function bytesOf(text: string): number {
  const parsed = parseBytes(text);
  return parsed.ok ? parsed.value : 0;
}
