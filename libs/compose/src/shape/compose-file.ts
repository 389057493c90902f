import { BIND_RECURSIVE } from '@skep/model/bind-recursive';

import type { Report } from '../diagnostics/diagnostics.ts';
import { asMap } from '../tree/merge.ts';
import { extraHosts, ulimit } from './build-keys.ts';
import { environment } from './environment.ts';
import {
  BIND_NOTES,
  DEPENDENCY_NOTES,
  FILE_NOTES,
  IPAM_NOTES,
  LOGGING_NOTES,
  MOUNT_NOTES,
  NETWORK_NOTES,
  NETWORK_ATTACHMENT_NOTES,
  PAYLOAD_NOTES,
  PORT_NOTES,
  RESERVATION_NOTES,
  SERVICE_NOTES,
  VOLUME_NOTES,
} from './key-notes.ts';
import { RUNTIME_KEYS, gpuList } from './runtime-keys.ts';
import {
  commandLine,
  duration,
  fileMode,
  flag,
  fraction,
  keyValues,
  limit,
  priority,
  size,
  text,
  texts,
  integer,
} from './scalars.ts';
import {
  anything,
  byKind,
  extensionSettings,
  list,
  named,
  oneOf,
  oneOrMore,
  scalar,
  settings,
  unlessEmpty,
  withStructure,
  withSynonyms,
  type Cursor,
  type Output,
  type Parsed,
  type Shape,
} from './shapes.ts';

/**
 * The Compose specification (compose-spec.io), plus the legacy forms of `deploy` that `docker stack deploy` accepts.
 */

const nonEmpty = unlessEmpty(text);

/** nested-settings.ts has converted these to labels. */
const nestedSettings = withStructure(anything, { keys: {} });

const port = settings(
  {
    name: nonEmpty,
    target: integer,
    published: text,
    host_ip: text,
    protocol: unlessEmpty(withSynonyms(oneOf('tcp', 'udp', 'sctp'))),
    mode: unlessEmpty(oneOf('ingress', 'host')),
    app_protocol: text,
  },
  PORT_NOTES,
);
export type LongPort = Output<typeof port>;

const volume = settings(
  {
    type: oneOf('bind', 'volume', 'tmpfs', 'image', 'cluster', 'npipe'),
    source: nonEmpty,
    target: text,
    read_only: flag,
    consistency: text,
    bind: settings(
      {
        propagation: text,
        create_host_path: flag,
        recursive: oneOf(...BIND_RECURSIVE),
        selinux: text,
      },
      BIND_NOTES,
    ),
    volume: settings({ nocopy: flag, subpath: text, labels: keyValues }),
    tmpfs: settings({ size, mode: fileMode }),
    image: settings({ subpath: nonEmpty }),
  },
  MOUNT_NOTES,
);
export type LongVolume = Output<typeof volume>;

const payloadReference = settings({ source: text, target: text, uid: text, gid: text, mode: fileMode });
type PayloadReference = Output<typeof payloadReference>;

const updateConfig = settings({
  parallelism: integer,
  delay: duration,
  failure_action: unlessEmpty(oneOf('pause', 'continue', 'rollback')),
  monitor: duration,
  max_failure_ratio: fraction,
  order: oneOf('stop-first', 'start-first'),
});

const conditionValue = withSynonyms(oneOf('none', 'on-failure', 'any'), {
  always: 'any',
  'unless-stopped': 'any',
  no: 'none',
  on_failure: 'on-failure',
});

/** Reads `restart_policy.condition`. Compose also accepts the values of `restart` there. */
const restartCondition: Shape<'none' | 'on-failure' | 'any'> = withStructure((cursor, report) => {
  const { tree, path } = cursor;
  const value = conditionValue(cursor, report);
  if (value === 'any' && tree.kind === 'scalar' && tree.text.toLowerCase() !== 'any') {
    const message = 'always and unless-stopped are treated as any; write condition: any';
    report({ severity: 'warning', path, message });
  }
  return value;
}, conditionValue.inside);

const deploy = settings({
  mode: unlessEmpty(oneOf('replicated', 'global', 'replicated-job', 'global-job')),
  replicas: integer,
  labels: keyValues,
  endpoint_mode: unlessEmpty(oneOf('vip', 'dnsrr')),
  update_config: updateConfig,
  rollback_config: updateConfig,
  restart_policy: settings({
    condition: unlessEmpty(restartCondition),
    delay: duration,
    max_attempts: integer,
    window: duration,
  }),
  placement: settings({
    constraints: list(text),
    preferences: list(settings({ spread: text })),
    max_replicas_per_node: integer,
  }),
  resources: settings({
    limits: settings({ cpus: fraction, memory: limit(size), pids: limit(integer) }),
    reservations: settings(
      {
        cpus: fraction,
        memory: size,
        pids: anything,
        generic_resources: list(
          settings({ discrete_resource_spec: settings({ kind: text, value: integer }) }),
        ),
        devices: gpuList,
      },
      RESERVATION_NOTES,
    ),
  }),
});
export type ComposeDeploy = Output<typeof deploy>;

const healthcheck = settings({
  test: byKind<string | string[]>({ scalar: text, list: list(text) }),
  interval: duration,
  timeout: duration,
  retries: integer,
  start_period: duration,
  start_interval: duration,
  disable: flag,
});

const networkAttachment = settings(
  {
    aliases: list(text),
    driver_opts: keyValues,
    ipv4_address: text,
    ipv6_address: text,
    link_local_ips: anything,
    mac_address: text,
    interface_name: text,
    priority,
    gw_priority: priority,
  },
  NETWORK_ATTACHMENT_NOTES,
);

/** Accepts a mapping, or a list of names without options. An empty list counts as absent. */
const byName = <T>(value: Shape<T>): Shape<ReadonlyMap<string, T>> => {
  const map = named(value);
  return withStructure(
    (cursor: Cursor, report: Report) =>
      cursor.tree.kind === 'list' && cursor.tree.items.length === 0
        ? undefined
        : map(
            { ...cursor, tree: cursor.tree.kind === 'list' ? asMap(cursor.tree, 'byName') : cursor.tree },
            report,
          ),
    map.inside,
  );
};

const dependency = settings(
  {
    condition: oneOf('service_started', 'service_healthy', 'service_completed_successfully'),
    restart: flag,
    required: flag,
  },
  DEPENDENCY_NOTES,
);

const envFile = byKind<{ readonly path?: string; readonly required?: boolean; readonly format?: string }>({
  scalar: (cursor, report) => {
    const path = text(cursor, report);
    return path === undefined ? undefined : { path };
  },
  map: settings({ path: text, required: flag, format: oneOf('raw', '') }),
});

const restart = scalar(
  ({ text: word }) => (/^(no|false|always|unless-stopped|on-failure(:\d+)?)$/.test(word) ? word : undefined),
  'one of no, always, unless-stopped, on-failure or on-failure:N',
  ['no', 'always', 'unless-stopped', 'on-failure'],
);

const payloads = list(byKind<string | PayloadReference>({ scalar: text, map: payloadReference }));

const SERVICE = {
  image: text,
  build: anything,
  command: commandLine,
  entrypoint: commandLine,
  environment,
  env_file: oneOrMore(envFile),
  labels: keyValues,
  label_file: texts,
  annotations: anything,
  hostname: text,
  domainname: text,
  user: text,
  group_add: list(text),
  working_dir: text,
  stop_signal: nonEmpty,
  stop_grace_period: duration,
  stdin_open: flag,
  tty: flag,
  read_only: flag,
  init: flag,
  healthcheck,
  ports: list(byKind<string | LongPort>({ scalar: text, map: port })),
  // `expose` accepts any value, so problems are not reported.
  expose: ((cursor) => texts(cursor, () => undefined)) satisfies typeof texts,
  volumes: list(byKind<string | LongVolume>({ scalar: text, map: volume })),
  volumes_from: texts,
  tmpfs: texts,
  shm_size: size,
  networks: byName(networkAttachment),
  network_mode: text,
  links: list(text),
  external_links: anything,
  mac_address: anything,
  secrets: payloads,
  configs: payloads,
  extra_hosts: extraHosts,
  dns: oneOrMore(nonEmpty),
  dns_search: oneOrMore(nonEmpty),
  dns_opt: list(text),
  sysctls: keyValues,
  ulimits: named(ulimit),
  cap_add: list(text),
  cap_drop: list(text),
  security_opt: list(text),
  ...RUNTIME_KEYS,
  logging: settings({ driver: nonEmpty, options: keyValues }, LOGGING_NOTES),
  restart: unlessEmpty(withSynonyms(restart, { none: 'no', any: 'always' })),
  deploy,
  scale: integer,
  cpus: fraction,
  mem_limit: limit(size),
  mem_reservation: size,
  pids_limit: limit(integer),
  platform: nonEmpty,
  pull_policy: text,
  pull_refresh_after: text,
  depends_on: byName(dependency),
  container_name: nonEmpty,
  profiles: anything,
  extends: anything,
  attach: anything,
  develop: anything,
  isolation: text,
  runtime: text,
  storage_opt: anything,
  cpu_count: anything,
  cpu_percent: anything,
  cpu_rt_runtime: anything,
  cpu_rt_period: anything,
  credential_spec: anything,
  driver_opts: anything,
  models: anything,
  provider: anything,
  use_api_socket: flag,
  'x-skep': nestedSettings,
} satisfies Readonly<Record<string, Shape<unknown>>>;

const service = settings(SERVICE, SERVICE_NOTES);
export type ComposeService = Parsed<typeof SERVICE>;

interface External {
  readonly isExternal: boolean;
  readonly name?: string;
}

/** `external: true`, or the legacy `external: {name}`. */
const external = byKind<External>({
  scalar: withStructure((cursor, report) => {
    const isExternal = flag(cursor, report);
    return isExternal === undefined ? undefined : { isExternal };
  }, flag.inside),
  map: (cursor, report) => ({ isExternal: true, ...settings({ name: nonEmpty })(cursor, report) }),
});

const network = settings(
  {
    name: nonEmpty,
    driver: text,
    driver_opts: keyValues,
    internal: flag,
    attachable: flag,
    external,
    labels: keyValues,
    enable_ipv4: flag,
    enable_ipv6: flag,
    ipam: settings(
      {
        driver: text,
        config: list(settings({ subnet: text, gateway: text, ip_range: text, aux_addresses: keyValues })),
        options: keyValues,
      },
      IPAM_NOTES,
    ),
  },
  NETWORK_NOTES,
);
export type ComposeNetwork = Output<typeof network>;

const topVolume = settings(
  {
    name: nonEmpty,
    driver: text,
    driver_opts: keyValues,
    external,
    labels: keyValues,
    'x-skep': nestedSettings,
  },
  VOLUME_NOTES,
);
export type ComposeVolume = Output<typeof topVolume>;

const payload = settings(
  {
    name: nonEmpty,
    file: text,
    content: text,
    environment: text,
    external,
    labels: keyValues,
    driver: text,
    driver_opts: anything,
    template_driver: oneOf('golang'),
  },
  PAYLOAD_NOTES,
);
export type ComposePayload = Output<typeof payload>;

export const composeFile = settings(
  {
    version: anything,
    name: nonEmpty,
    include: anything,
    services: named(service),
    networks: named(network),
    volumes: named(topVolume),
    secrets: named(
      withStructure(payload, {
        ...payload.inside,
        keys: { ...payload.inside?.keys, 'x-skep': nestedSettings },
      }),
    ),
    configs: named(payload),
    models: anything,
    'x-skep': extensionSettings({
      failure_action: unlessEmpty(oneOf('pause', 'rollback')),
      data_directories: named(unlessEmpty(text)),
    }),
  },
  FILE_NOTES,
);
export type ComposeFile = Output<typeof composeFile>;
