/** Settings for a small database on a shared host. It listens on its Unix socket only. */
const SETTINGS: Readonly<Record<string, string>> = {
  // The file that initdb wrote may name a time zone that another build, or a host without tzdata, does not have.
  config_file: '/dev/null',
  listen_addresses: '',
  unix_socket_permissions: '0700',
  max_connections: '16',
  shared_buffers: '16MB',
  work_mem: '2MB',
  maintenance_work_mem: '16MB',
  wal_level: 'minimal',
  max_wal_senders: '0',
  max_wal_size: '64MB',
  min_wal_size: '32MB',
  wal_recycle: 'off',
  max_worker_processes: '2',
  max_logical_replication_workers: '0',
  max_parallel_workers: '0',
  autovacuum_max_workers: '1',
  jit: 'off',
  log_min_messages: 'warning',
};

const SINCE_18: Readonly<Record<string, string>> = { autovacuum_worker_slots: '1', io_method: 'sync' };

/** Returns the flags of `postgres`. A server does not start with a setting that it does not know. */
export function settingFlags(major: number, runDir: string): string[] {
  const settings = { ...SETTINGS, ...(major >= 18 ? SINCE_18 : {}), unix_socket_directories: runDir };
  return Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
}
