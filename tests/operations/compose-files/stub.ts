import type { StackSpecs } from '@skep/compose';
import { defined } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';

import type { Machine } from './machine.ts';

/**
 * Stub that replaces a Compose file's programs in the lab. It logs its environment and responds on its ports with its
 * service name. It runs until it is stopped, or exits if it is a job or other services wait for its completion.
 */

/** Kernel and engine files that show the effect of a service's settings. */
const REPORTED_FILES = [
  '/proc/self/environ',
  '/proc/self/limits',
  '/proc/self/mounts',
  '/proc/self/status',
  '/etc/hosts',
  '/etc/resolv.conf',
];

/** Names of the ulimits in /proc/self/limits. */
export const ULIMITS: Readonly<Record<string, string>> = {
  nofile: 'Max open files',
  nproc: 'Max processes',
  memlock: 'Max locked memory',
  core: 'Max core file size',
};

/** The test creates paths below these, on file systems that only the lab's hosts see. */
export const HOST_FOLDERS = ['/srv', '/mnt'];

/** TCP ports to check per service. A sample is enough, and UDP has no response to check. */
const PORTS_MAX = 6;

export const tcpPorts = (spec: ServiceSpec): number[] =>
  (spec.endpoint?.ports ?? [])
    .filter(({ protocol }) => protocol === 'tcp')
    .map(({ targetPort }) => targetPort)
    .slice(0, PORTS_MAX);

export const sysctlFile = (name: string): string => `/proc/sys/${name.replaceAll('.', '/')}`;

/** Returns the container path of each secret and config. */
export function payloadFiles({ task: { container } }: ServiceSpec): { path: string; payload: string }[] {
  return [
    ...(container.secrets ?? []).map(({ secretName, file }) => ({
      path: file.name.startsWith('/') ? file.name : `/run/secrets/${file.name}`,
      payload: secretName,
    })),
    ...(container.configs ?? []).map(({ configName, file }) => ({ path: file.name, payload: configName })),
  ];
}

/** Reports whether a service must exit: it is a job, or another service waits for its completion. */
export function mustExit({ name, mode }: ServiceSpec, { services }: StackSpecs): boolean {
  return (
    mode.type.endsWith('-job') ||
    services.some(({ labels }) => (labels?.['skep.after'] ?? '').split(',').includes(`${name}:completed`))
  );
}

/** Returns the DNS names of the long-running services on this service's networks. */
export function peerNames(spec: ServiceSpec, stack: StackSpecs): string[] {
  const networks = new Set((spec.task.networks ?? []).map(({ target }) => target));
  const names = stack.services
    .filter((other) => !mustExit(other, stack))
    .flatMap(({ task }) => (task.networks ?? []).filter(({ target }) => networks.has(target)))
    .flatMap(({ aliases = [] }) => aliases);
  // With custom DNS servers, lookups of names that do not exist yet would be forwarded to them.
  return spec.task.container.dns === undefined ? [...new Set(names)] : [];
}

function stubScript(spec: ServiceSpec, stack: StackSpecs): string {
  const files = [
    ...REPORTED_FILES,
    ...payloadFiles(spec).map(({ path }) => path),
    ...Object.keys(spec.task.container.sysctls ?? {}).map(sysctlFile),
  ];
  const isOnHost = spec.task.networks?.[0]?.target === 'host';
  const key = spec.name.slice(stack.name.length + 1);
  return [
    `report() { echo "sees $1 $(base64 -w 0)"; }`,
    `if [ $# -gt 0 ]; then printf '%s\\0' "$@"; fi | report arguments`,
    `echo "$(id -u):$(id -g):$(id -G)" | report ids; pwd | report folder; hostname | report hostname`,
    `for file in ${files.map(quoted).join(' ')}; do`,
    `  report "$file" <"$file"; stat -L -c %a:%u:%g "$file" | report "mode:$file"`,
    `done`,
    ...(isOnHost ? [] : tcpPorts(spec).map((port) => `nc -ll -p ${String(port)} -e echo ${key} &`)),
    ...(mustExit(spec, stack)
      ? ['echo sees-all']
      : [
          `trap 'exit 0' TERM QUIT INT`,
          `for name in ${peerNames(spec, stack).map(quoted).join(' ')}; do`,
          `  until nslookup -type=a "$name." | grep -q ^Name:; do sleep 0.5; done`,
          `done`,
          'echo sees-all; sleep 2147483 & wait',
        ]),
  ].join('\n');
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** Number of arguments before the file's own entrypoint: the shell, `-c`, the script and its name. */
export const STUB_ARG_COUNT = 4;

/** A value with the `!override` tag, which replaces the file's value instead of merging with it. */
class Override {
  readonly value: unknown;

  constructor(value: unknown) {
    this.value = value;
  }
}

function toYaml(value: unknown): string {
  if (value instanceof Override) {
    return `!override ${toYaml(value.value)}`;
  }
  if (Array.isArray(value)) {
    return `[${value.map(toYaml).join(', ')}]`;
  }
  return typeof value === 'object' && value !== null
    ? `{${Object.entries(value)
        .map(([key, inner]) => `${JSON.stringify(key)}: ${toYaml(inner)}`)
        .join(', ')}}`
    : JSON.stringify(value).replaceAll('$', '$$$$');
}

/**
 * Returns an override document for a Compose file. It replaces images, entrypoints and health check commands, and
 * substitutes what this machine lacks. Everything else is deployed as written.
 */
export function stubOverrides(stack: StackSpecs, image: string, { hasPath, limitMax }: Machine): string {
  const keyOf = (name: string): string => name.slice(stack.name.length + 1);
  const services = stack.services.map((spec) => {
    const { container } = spec.task;
    const { command = [], healthcheck, groups, mounts = [] } = container;
    const test = healthcheck?.test?.[0];
    const missing = mounts.filter(({ type, source = '' }) => type === 'bind' && !isOnHost(source, hasPath));
    const overlay = defined({
      image,
      entrypoint: ['/bin/sh', '-c', stubScript(spec, stack), 'stand-in', ...command],
      healthcheck:
        test === undefined || test === 'NONE' ? undefined : { test: ['CMD', 'true'], timeout: '30s' },
      // The image defines only the root group.
      group_add: groups && new Override(groups.map((_, index) => 2000 + index)),
      volumes:
        missing.length === 0
          ? undefined
          : missing.map(({ source = '', target }) => `${HOST_FOLDERS[0] ?? ''}${source}:${target}`),
      ulimits: container.ulimits && new Override(clampUlimits(container.ulimits, limitMax)),
      // No lab node has generic resources.
      deploy: spec.task.resources?.reservations?.generic && {
        resources: { reservations: { generic_resources: new Override([]) } },
      },
    });
    return [keyOf(spec.name), overlay] as const;
  });
  const remote = stack.services
    .flatMap(({ task }) => task.container.mounts ?? [])
    .filter(({ volume }) => volume?.driver?.options?.['type'] === 'nfs')
    .map(({ source = '' }) => [
      keyOf(source),
      { driver_opts: new Override({ type: 'tmpfs', device: 'tmpfs' }) },
    ]);
  return toYaml({ services: Object.fromEntries(services), volumes: Object.fromEntries(remote) });
}

type Limits = NonNullable<ServiceSpec['task']['container']['ulimits']>;

function clampUlimits(limits: Limits, limitMax: Machine['limitMax']): object {
  return Object.fromEntries(
    limits.map(({ name, soft, hard }) => {
      const max = limitMax(ULIMITS[name] ?? '');
      const clamp = (limit: number): number =>
        Number.isFinite(max) ? Math.min(limit === -1 ? max : limit, max) : limit;
      return [name, { soft: clamp(soft), hard: clamp(hard) }];
    }),
  );
}

/** Reports whether a path exists on the lab's hosts or is created by the test. */
function isOnHost(path: string, hasPath: (path: string) => boolean): boolean {
  return isCreatedByTest(path) || path.endsWith('/docker.sock') || hasPath(path);
}

export const isCreatedByTest = (path: string): boolean =>
  HOST_FOLDERS.some((folder) => path.startsWith(`${folder}/`));
