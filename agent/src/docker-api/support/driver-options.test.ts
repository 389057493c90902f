import { unwrap } from '@skep/kernel';
import { parseEndpointOptions, isLogReadable, overlayOptionProblem } from '@skep/model';
import { expect, test } from 'vitest';

import { resolveLogging } from '../../engine/container/config/log-config.ts';
import { logLimits } from '../../engine/container/logs/log-rotation.ts';
import { bufferBytesOf, storedLogOf } from '../../engine/container/logs/log-settings.ts';
import { parseSecurityOptions } from '../../engine/spec/oci-spec.ts';
import { EnginePaths } from '../../engine/state/engine-paths.ts';
import { planMount } from '../../engine/volume/local/mount-options.ts';
import { checkVolumeSpec } from '../../engine/volume/local/volume-spec.ts';
import { newLocalNetwork } from '../../network/host/new-local-network.ts';
import { DEFAULT_NAMING } from '../../network/state/naming.ts';
import { discardWarnings } from '../convert/create-checks.ts';
import { logDetails } from '../convert/log-details.ts';
import { FakeContainers } from '../testing/fake-containers.ts';
import { DRIVER_OPTIONS } from './driver-options.ts';

type Kind = keyof typeof DRIVER_OPTIONS;
/** Returns the settings that a driver derives from its options, or throws its error. */
type Parser = (options: Record<string, string>) => unknown;

const containers = new FakeContainers(() => true);
const { id } = await containers.create({ image: 'busybox', labels: { app: 'a' }, env: ['app=a'] });
const container = await containers.inspect(id);

function localNetwork(driver: string): Parser {
  return (options) => ({
    ...newLocalNetwork({
      spec: {
        name: 'net',
        driver,
        options,
        ...('com.docker.network.enable_ipv6' in options ? {} : { isIpv6: true }),
      },
      id: 'a'.repeat(64),
      naming: DEFAULT_NAMING,
      isDefault: false,
      nowMs: 0,
      existing: [],
      taken: [],
      ipv6Obstacle: undefined,
      hostSeed: 'seed',
    }),
    options: undefined,
  });
}

const PARSERS: Readonly<Record<Kind, Parser>> = {
  'Bridge network': localNetwork('bridge'),
  'Macvlan network': localNetwork('macvlan'),
  'Overlay network': (options) => {
    const [problem] = Object.entries(options).map(([key, value]) => overlayOptionProblem(key, value));
    if (problem !== undefined) {
      throw new Error(problem);
    }
  },
  'Network endpoint': parseEndpointOptions,
  'Local volume': (overrides) => {
    const options = { type: 'tmpfs', device: 'tmpfs', ...overrides };
    checkVolumeSpec('data', { options });
    return planMount(options);
  },
  'Log driver': (options) => {
    const driver = Object.keys(options).join();
    resolveLogging({
      driver,
      options: driver === 'gelf' ? { 'gelf-address': 'udp://logs.test:1' } : {},
    });
  },
  'Log option': (overrides) => {
    const mode = 'max-buffer-size' in overrides ? { mode: 'non-blocking' } : {};
    const logging = resolveLogging({ options: { 'max-size': '1m', ...mode, ...overrides } });
    const record = { hasSpool: true, config: { image: '', logging: { ...logging, driver: 'syslog' } } };
    return [
      logLimits(logging),
      bufferBytesOf(logging),
      isLogReadable(record.config.logging),
      storedLogOf(record, new EnginePaths('/data', '/run').container('id')),
      logDetails({ ...container, config: { ...container.config, logging } }),
      discardWarnings({ LogConfig: { Config: overrides } }),
    ];
  },
  'Security option': (options) =>
    unwrap(parseSecurityOptions({ options: Object.entries(options).map((pair) => pair.join('=')) })),
};

const VALUES: readonly (readonly [RegExp, string])[] = [
  [/^(labels|env)/, 'app'],
  [/enable_/, 'false'],
  [/mtu|vxlanid|max-/, '1400'],
  [/host_binding/, '127.0.0.1'],
  [/macvlan_mode/, 'vepa'],
  [/sysctls/, 'net.ipv4.conf.IFNAME.forwarding=1'],
  [/seccomp|systempaths/, 'unconfined'],
];

/** These are applied after parsing, by the allocator or when a container starts. Their own tests cover the effect. */
const APPLIED_LATER = /^Overlay|^Log driver|host_binding|writable-cgroups/;

const CASES = Object.entries(DRIVER_OPTIONS).flatMap(([kind, rows]) =>
  rows.flatMap(({ names, status }) =>
    names.map((name) => {
      const [key = '', only] = name.replace('*', 'unknown').split('=');
      const value = only ?? VALUES.find(([pattern]) => pattern.test(key))?.[1] ?? 'true';
      return [
        `${kind} ${name}`,
        { key, status, options: { [key]: value }, parse: PARSERS[kind as Kind] },
      ] as const;
    }),
  ),
);

test.each(CASES.filter(([, { status }]) => status === 'rejected-later'))(
  'rejects %s',
  (_, { key, options, parse }) => {
    expect(() => parse(options)).toThrow(key);
  },
);

test.each(CASES.filter(([, { status }]) => status !== 'rejected-later'))(
  'accepts %s',
  (title, { status, options, parse }) => {
    const hasEffect = JSON.stringify(parse(options)) !== JSON.stringify(parse({}));
    expect(hasEffect).toBe(status !== 'no-effect' && !APPLIED_LATER.test(title));
  },
);
