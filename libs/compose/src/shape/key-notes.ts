import type { KeyNote, KeyStatus, Notes } from './shapes.ts';

const changed = (status: KeyStatus, message: string): KeyNote => ({
  effect: 'changed',
  status,
  message,
});
const quiet = (status: KeyStatus, message: string): KeyNote => ({ effect: 'quiet', status, message });
const rejected = (message: string): KeyNote => ({ effect: 'refused', status: 'rejected', message });
/** A key that has no effect and gets a warning. */
const ignored = (advice?: string): KeyNote =>
  changed('no effect', advice === undefined ? 'has no effect' : `has no effect; ${advice}`);
/** The diagnostic depends on the value, so the code that converts the value reports it. */
const valueDependent = (note: KeyNote): KeyNote => ({ ...note, isValueDependent: true });
/** A key of which some values are rejected or ignored. */
const partial = (message: string): KeyNote => quiet('partial', message);

const WINDOWS = quiet('no effect', 'applies to Windows only');
const REAL_TIME = ignored('use cpus for a CPU limit, or cpu_shares for a CPU weight');
const GPUS = quiet(
  'supported',
  'needs a CDI specification in /etc/cdi or /run/cdi; a task fails on a node without one',
);
const PRIVATE_NAMESPACE = valueDependent(
  changed('partial', 'host is supported; with any other value the container gets a private namespace'),
);
const AUTOMATIC_ADDRESS = ignored('each task gets its address automatically, so connect by service name');
const CGROUP_V1 = partial('has an effect only on nodes with cgroup v1');
const NO_MODEL_RUNNER = rejected('model runners are not supported; run the model as a service');
const NO_PAYLOAD_DRIVERS = rejected(
  'secret and config drivers are not supported; use file, content or environment, or the label skep.vault for Vault',
);

/** Notes on the service keys that are not simply supported. */
export const SERVICE_NOTES: Notes = {
  build: valueDependent(
    changed(
      'differs',
      'swarm stack deploy and Git sync build the image on a node; a deploy from the console uses an existing image',
    ),
  ),
  depends_on: quiet(
    'supported',
    'a service is started or updated once its dependencies meet their condition',
  ),
  container_name: quiet(
    'differs',
    'becomes a network alias of the service; containers keep their task names',
  ),
  expose: quiet('supported', 'only a single TCP port has an effect'),
  links: quiet('differs', 'sets the start order; an alias resolves for every service on the network'),
  external_links: ignored('attach both to an external network'),
  restart: quiet('supported', 'deploy.restart_policy takes precedence; unless-stopped is treated as always'),
  scale: quiet('supported', 'deploy.replicas takes precedence'),
  network_mode: partial(
    'host, none and service:NAME are supported; bridge uses the networks of the stack; other values are rejected',
  ),
  shm_size: quiet('supported', 'mounts a tmpfs of that size at /dev/shm'),
  tmpfs: partial(
    'size, mode, uid, gid, ro, exec, suid, noswap, inode limits and access-time flags are supported; other options are ignored with a warning',
  ),
  security_opt: partial(
    'no-new-privileges, seccomp, apparmor and systempaths are supported; label has no effect; writable-cgroups=true is rejected',
  ),
  platform: quiet('differs', 'tasks are placed only on nodes of that platform'),
  pull_policy: quiet(
    'no effect',
    'nodes check a tag at the registry when a task starts, and pull an image with a digest only if it is missing',
  ),
  mac_address: AUTOMATIC_ADDRESS,
  gpus: GPUS,
  pre_start: quiet(
    'supported',
    'runs once per release, before any old task stops; with per_replica, before each task',
  ),
  post_start: quiet('supported', 'the task counts as running once these commands succeed'),
  pre_stop: quiet('supported', 'runs within stop_grace_period, except for its last two seconds'),
  annotations: ignored('use labels'),
  volumes_from: valueDependent(
    changed(
      'partial',
      'mounts the named volumes and host paths of another service; anonymous volumes are rejected',
    ),
  ),
  pull_refresh_after: quiet('no effect', 'nodes check a tag at the registry when a task starts'),
  provider: rejected('provider plugins are not supported; run the dependency as a service'),
  models: NO_MODEL_RUNNER,
  use_api_socket: valueDependent(
    changed('differs', 'mounts /var/run/docker.sock from the node, without registry credentials'),
  ),
  ipc: PRIVATE_NAMESPACE,
  pid: PRIVATE_NAMESPACE,
  uts: PRIVATE_NAMESPACE,
  cgroup: PRIVATE_NAMESPACE,
  userns_mode: PRIVATE_NAMESPACE,
  mem_swappiness: CGROUP_V1,
  oom_kill_disable: CGROUP_V1,
  isolation: WINDOWS,
  runtime: ignored('tasks use the default runtime of their node'),
  storage_opt: ignored('the writable layer of a container has no quota'),
  cpu_count: WINDOWS,
  cpu_percent: WINDOWS,
  cpu_rt_runtime: REAL_TIME,
  cpu_rt_period: REAL_TIME,
  credential_spec: WINDOWS,
  driver_opts: ignored(),
  attach: quiet('no effect', 'logs are available for all services'),
  develop: quiet('no effect', 'only docker compose watch uses it'),
};

const BUILD_WITH_COMPOSE = valueDependent(rejected('run docker compose build, then deploy with --no-build'));
const NOT_IN_BUILDS = valueDependent(ignored());

export const BUILD_NOTES: Notes = {
  context: quiet('supported', 'a directory, relative to the Compose file, or a Git repository'),
  dockerfile: quiet('supported', 'relative to the context; it may be outside the context'),
  dockerfile_inline: partial('rejected with a remote context'),
  args: quiet('supported', 'a name without a value takes its value from the environment of the command'),
  platforms: partial('one platform only; the default is the platform of the service'),
  cache_from: partial('image names and type=registry,ref=NAME are supported; other types are ignored'),
  additional_contexts: partial('service:NAME is rejected'),
  entitlements: BUILD_WITH_COMPOSE,
  privileged: BUILD_WITH_COMPOSE,
  cache_to: NOT_IN_BUILDS,
  no_cache_filter: NOT_IN_BUILDS,
  provenance: NOT_IN_BUILDS,
  sbom: NOT_IN_BUILDS,
  isolation: WINDOWS,
};

const SET_IN_DOCKERFILE = quiet('no effect', 'set it in RUN --mount=type=secret');

export const BUILD_SECRET_NOTES: Notes = {
  uid: SET_IN_DOCKERFILE,
  gid: SET_IN_DOCKERFILE,
  mode: SET_IN_DOCKERFILE,
};

export const GPU_NOTES: Notes = {
  capabilities: partial('must include gpu, unless the driver is cdi'),
  options: ignored(),
};

export const BLKIO_NOTES: Notes = {
  weight_device: ignored('use weight or per-device rate limits'),
};

export const DEPENDENCY_NOTES: Notes = {
  restart: quiet('no effect', 'a service is not restarted when its dependency is updated'),
};

export const PORT_NOTES: Notes = {
  host_ip: valueDependent(
    changed('differs', 'publishes the port in host mode, on that address of the nodes that run the service'),
  ),
  app_protocol: quiet('no effect', 'informational only'),
};

export const MOUNT_NOTES: Notes = {
  type: partial('bind, volume, tmpfs and image are supported; cluster and npipe are rejected'),
  consistency: quiet('no effect', 'does not apply to Linux'),
};

export const BIND_NOTES: Notes = {
  selinux: quiet('no effect', 'Skep sets no SELinux labels'),
};

export const LOGGING_NOTES: Notes = {
  driver: valueDependent(
    changed(
      'partial',
      'json-file, local, journald, syslog, fluentd, gelf and none are supported; other drivers are ignored with a warning',
    ),
  ),
};

export const NETWORK_ATTACHMENT_NOTES: Notes = {
  ipv4_address: valueDependent(
    changed('differs', 'sets the virtual IP (VIP) of the service; the network needs an explicit subnet'),
  ),
  ipv6_address: AUTOMATIC_ADDRESS,
  link_local_ips: AUTOMATIC_ADDRESS,
  mac_address: AUTOMATIC_ADDRESS,
  interface_name: ignored('interfaces are named eth0, eth1 and so on, in network order'),
  priority: quiet('supported', 'networks are attached in order of priority, highest first'),
  gw_priority: quiet('supported', 'the network with the highest value provides the default route'),
};

export const RESERVATION_NOTES: Notes = {
  devices: GPUS,
  generic_resources: quiet(
    'differs',
    'nodes cannot advertise generic resources, so a task that reserves one stays pending',
  ),
  pids: ignored('use limits.pids'),
};

export const NETWORK_NOTES: Notes = {
  driver: valueDependent(
    changed('partial', 'overlay is supported; bridge becomes an overlay network; other drivers are rejected'),
  ),
  driver_opts: valueDependent(changed('partial', 'bridge options that restrict access are rejected')),
  enable_ipv4: quiet('no effect', 'IPv4 is always enabled'),
};

export const IPAM_NOTES: Notes = {
  driver: partial('only default is supported'),
  options: quiet('no effect', 'stored, but not used'),
};

export const VOLUME_NOTES: Notes = {
  driver: valueDependent(
    changed(
      'partial',
      'local and volume plugins that run as host services are supported; managed plugins are rejected',
    ),
  ),
};

export const PAYLOAD_NOTES: Notes = {
  driver: NO_PAYLOAD_DRIVERS,
  driver_opts: NO_PAYLOAD_DRIVERS,
};

export const FILE_NOTES: Notes = {
  version: quiet('no effect', 'obsolete'),
  name: quiet('no effect', 'the stack name is set when you deploy'),
  models: NO_MODEL_RUNNER,
};
