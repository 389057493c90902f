import type { KeyNote, Notes } from './shapes.ts';

const changed = (says: string): KeyNote => ({ effect: 'changed', says });
const quiet = (says: string): KeyNote => ({ effect: 'quiet', says });
const refused = (says: string): KeyNote => ({ effect: 'refused', says });
/** It depends on the value, so the remark is made where that is read. */
const elsewhere = (note: KeyNote): KeyNote => ({ ...note, isToldElsewhere: true });

const WINDOWS = quiet('has a meaning on Windows only');
const REAL_TIME = changed('has no effect; limit processors with cpus, and weigh them with cpu_shares');
const GPUS = quiet('what the driver of the node describes in /etc/cdi or /run/cdi; a task elsewhere fails');
const OWN_NAMESPACE = elsewhere(changed('host is honoured; without it each container has its own'));
const OWN_ADDRESS = changed(
  'has no effect; each task has an address of its own, and the name of the service leads there',
);

/** Keys of a service that are not simply honoured. */
export const SERVICE_NOTES: Notes = {
  build: elsewhere(changed('swarm stack deploy builds it, on a host of the cluster; managers build nothing')),
  depends_on: quiet('a service starts, and is changed, once those that it depends on are there'),
  container_name: quiet('a service may have many containers; this name leads to all of them on its networks'),
  expose: quiet('ports between services of a network are open already'),
  links: quiet(
    'services of one network find each other by name, and start in this order; a name after the colon leads there for all',
  ),
  external_links: changed('has no effect; put both on a network that is external'),
  restart: quiet('is taken where deploy.restart_policy is not given; unless-stopped is always'),
  scale: quiet('is taken where deploy.replicas is not given'),
  network_mode: quiet('host and none are honoured; bridge is a network of the stack; others are refused'),
  shm_size: quiet('a tmpfs of that size at /dev/shm'),
  platform: quiet('only nodes of that platform get tasks'),
  pull_policy: quiet('a node pulls an image that it has not, by the digest that its name had at the deploy'),
  mac_address: OWN_ADDRESS,
  gpus: GPUS,
  post_start: quiet('a task runs once these have ended well'),
  pre_stop: quiet('takes of the time to stop; the last two seconds are the program’s'),
  annotations: changed('has no effect; labels are kept and shown'),
  volumes_from: elsewhere(
    changed('mounts the named volumes and host paths of another service; anonymous volumes are refused'),
  ),
  pull_refresh_after: quiet('each deploy resolves the image again'),
  pre_start: refused(
    'run the step as a service, and wait for it with depends_on and service_completed_successfully',
  ),
  provider: refused('there is no such program on the nodes'),
  models: refused('there is no model runner in a cluster; run one as a service'),
  use_api_socket: elsewhere(changed('mounts /var/run/docker.sock of the node, without registry credentials')),
  ipc: OWN_NAMESPACE,
  pid: OWN_NAMESPACE,
  uts: OWN_NAMESPACE,
  cgroup: OWN_NAMESPACE,
  userns_mode: OWN_NAMESPACE,
  isolation: WINDOWS,
  runtime: changed('has no effect; it is a setting of the node'),
  storage_opt: changed('has no effect; what containers write has no limit of its own'),
  cpu_count: WINDOWS,
  cpu_percent: WINDOWS,
  cpu_rt_runtime: REAL_TIME,
  cpu_rt_period: REAL_TIME,
  credential_spec: WINDOWS,
  driver_opts: changed('has no effect'),
  attach: quiet('logs of all services are there'),
  develop: quiet('is for development on one host'),
};

export const GPU_NOTES: Notes = {
  capabilities: quiet('gpu; the driver cdi takes devices of all kinds'),
  options: changed('has no effect'),
};

export const BLKIO_NOTES: Notes = {
  weight_device: changed('has no effect; weight is honoured, and limits of single disks'),
};

export const DEPENDENCY_NOTES: Notes = {
  restart: quiet('has no effect; a program notices that the other end has gone'),
};

export const PORT_NOTES: Notes = {
  host_ip: elsewhere(changed('the port is opened on that address of the nodes that run the service')),
  app_protocol: quiet('is a remark'),
};

export const LOGGING_NOTES: Notes = {
  driver: elsewhere(changed('nodes have json-file, local and none; with another the logs stay on the nodes')),
};

export const NETWORK_USE_NOTES: Notes = {
  ipv4_address: elsewhere(
    changed("it is the service's virtual address, which leads to all its tasks; the network needs a subnet"),
  ),
  ipv6_address: OWN_ADDRESS,
  link_local_ips: OWN_ADDRESS,
  mac_address: OWN_ADDRESS,
  interface_name: changed('has no effect; interfaces are eth0, eth1 and so on, in the order of the networks'),
  priority: quiet('networks are joined in this order, the greatest first'),
  gw_priority: quiet('the network with the greatest has the default route'),
};

export const RESERVATION_NOTES: Notes = {
  devices: GPUS,
  pids: changed('has no effect; a limit has'),
};

export const NETWORK_NOTES: Notes = {
  driver: elsewhere(changed('bridge is an overlay of the stack; macvlan and others are refused')),
  driver_opts: elsewhere(
    refused('with encrypted, or bridge options that restrict access; otherwise honoured'),
  ),
  enable_ipv4: quiet('is always so'),
  enable_ipv6: elsewhere(changed('has no effect; overlay networks have only IPv4')),
};

export const VOLUME_NOTES: Notes = {
  driver: elsewhere(refused('nodes have the driver local alone, which mounts NFS and others by driver_opts')),
};

export const PAYLOAD_NOTES: Notes = {
  driver: refused('there are no drivers for secrets and configs; their text comes from the file itself'),
  driver_opts: refused('there are no drivers for secrets and configs'),
};

export const FILE_NOTES: Notes = {
  version: quiet('has no meaning any more'),
  name: quiet('a stack has the name that it is deployed with'),
  models: refused('there is no model runner in a cluster; run one as a service'),
};
