import type { ParseArgsOptionDescriptor } from 'node:util';

import { z } from 'zod';

import { parseProxy } from '@skep/io/proxy';
import { parseBytes, parseDurationMs, parseListenAddress } from '@skep/kernel';
import { LOG_DRIVER_NAMES } from '@skep/model';
import { IMAGE_PORT_DEFAULT } from '@skep/wire';

const WIREGUARD_PORT_DEFAULT = 7947;

const OptionalPort = z
  .string()
  .regex(/^\d{1,5}$/, 'must be a port number, or 0 to disable')
  .transform(Number)
  .refine((port) => port <= 65_535, 'must be a port number of at most 65535');

const ListenAddress = z
  .string()
  .refine((text) => parseListenAddress(text).ok, 'must be HOST:PORT, with a port of at most 65535');
/** In bytes per second. At a lower rate, peers would consider transfers stalled. */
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
const PathOrNone = z.string().regex(/^(\/|none$)/, 'must be an absolute path, or none');

/** All flags, in the order of the help. The configuration file uses the same names as keys. */
export const Flags = z.strictObject({
  config: z.string().min(1, 'must name a file').optional(),
  'check-config': z.boolean().optional(),
  'data-root': AbsolutePath.default('/var/lib/skep'),
  'run-root': AbsolutePath.max(80, 'is too long for Unix socket paths (at most 80 characters)').default(
    '/run/skep',
  ),
  hostname: z
    .string()
    .regex(/^[a-zA-Z0-9]([a-zA-Z0-9.-]{0,62}[a-zA-Z0-9])?$/, 'must be a valid hostname')
    .optional(),
  'advertise-addr': z.string().optional(),
  'data-path-addr': z.string().optional(),
  'listen-addr': ListenAddress.default('0.0.0.0:2377'),
  'api-addr': ListenAddress.default('0.0.0.0:8377'),
  'cgroup-parent': AbsolutePath.default('/skep'),
  'manager-bin': PathOrNone.optional(),
  'manager-user': z.string().optional(),
  'console-dir': PathOrNone.optional(),
  'database-url': z.string().optional(),
  'no-database': z.boolean().optional(),
  'socket-group': z.string().optional(),
  'docker-socket': z
    .string()
    .regex(/^(\/|auto$)/, 'must be an absolute path, or auto')
    .optional(),
  'insecure-registry': z.array(z.string()).default([]),
  'registry-mirror': z
    .array(z.string().regex(MIRROR, 'must be URL or DOMAIN=URL, without credentials or a query string'))
    .default([]),
  'registry-certs': AbsolutePath.default('/etc/docker/certs.d'),
  'plugin-dir': z
    .array(AbsolutePath)
    .default(['/run/docker/plugins', '/etc/docker/plugins', '/usr/lib/docker/plugins']),
  'http-proxy': ProxyAddress.optional(),
  'https-proxy': ProxyAddress.optional(),
  'no-proxy': z.string().optional(),
  dns: z.array(z.union([z.ipv4(), z.ipv6()])).default([]),
  'metadata-address': z
    .array(
      z.union(
        [z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()],
        'must be an IP address or a subnet, such as 192.0.2.7 or 192.0.2.0/24',
      ),
    )
    .max(100)
    .default([]),
  label: z.array(z.string().regex(/^[^=]+=/, 'must be KEY=VALUE')).default([]),
  'parallel-starts': z.coerce.number().int().min(1).max(64).default(6),
  'image-gc': z
    .string()
    .default('90:80')
    .refine(
      (text) => text === 'off' || areWatermarks(text),
      'must be off or HIGH:LOW, with 0 < LOW < HIGH <= 100',
    ),
  'image-gc-age': z
    .string()
    .refine((text) => text === 'off' || durationOf(text) >= 1000, 'must be off or a duration of at least 1s')
    .default('7d'),
  'build-cache-size': z
    .string()
    .refine((text) => bytesOf(text) >= 1024 ** 2, 'must be a size of at least 1m')
    .default('10g'),
  'wireguard-port': OptionalPort.default(WIREGUARD_PORT_DEFAULT),
  'image-port': OptionalPort.default(IMAGE_PORT_DEFAULT),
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
  'log-driver': z
    .string()
    .refine((name) => LOG_DRIVER_NAMES.includes(name), `must be one of ${LOG_DRIVER_NAMES.join(', ')}`)
    .default('json-file'),
  'log-opt': z.array(z.string().regex(/^[^=]+=/, 'must be KEY=VALUE')).default([]),
  'log-level': z.enum(['debug', 'info', 'warn', 'error']).default('info'),
  help: z.boolean().optional(),
  version: z.boolean().optional(),
});

/** The syntax of each flag, for `parseArgs`. */
export const OPTIONS = Object.fromEntries(
  Object.entries(Flags.shape).map(([name, schema]) => {
    const { type } = schema.unwrap().def;
    return [
      name,
      type === 'boolean' ? { type } : { type: 'string', ...(type === 'array' && { multiple: true }) },
    ];
  }),
) as Readonly<Record<keyof typeof Flags.shape, ParseArgsOptionDescriptor>>;

function areWatermarks(text: string): boolean {
  const { highPercent, lowPercent } = parseWatermarks(text);
  return lowPercent > 0 && lowPercent < highPercent && highPercent <= 100;
}

/** `off` yields 0, which disables garbage collection. */
export function parseWatermarks(text: string): { readonly highPercent: number; readonly lowPercent: number } {
  const [, high = '0', low = '0'] = WATERMARKS.exec(text) ?? [];
  return { highPercent: Number(high), lowPercent: Number(low) };
}

/** Returns 0 for an invalid size. */
export function bytesOf(text: string): number {
  const parsed = parseBytes(text);
  return parsed.ok ? parsed.value : 0;
}

/** Returns a duration in milliseconds, or 0 if the text is not one. */
export function durationOf(text: string): number {
  const parsed = parseDurationMs(text);
  return parsed.ok ? parsed.value : 0;
}

/** Parses `KEY=VALUE` pairs. */
export function parsePairs(pairs: readonly string[]): Record<string, string> {
  return Object.fromEntries(
    pairs.map((pair) => {
      const equals = pair.indexOf('=');
      return [pair.slice(0, equals), pair.slice(equals + 1)];
    }),
  );
}
