import { dirname, join } from 'node:path';

import type { AgentConfig } from './agent-config.ts';

const NONE = 'none';
const DOCKER_PATHS: readonly string[] = [
  ...['/usr/bin/dockerd', '/usr/sbin/dockerd', '/usr/local/bin/dockerd', '/snap/bin/dockerd'],
  ...['/etc', '/usr/lib', '/lib'].map((folder) => `${folder}/systemd/system/docker.socket`),
];

/**
 * Defaults the manager and console paths to the ones installed next to `program`, the running bundle. There are no
 * defaults when running from source.
 */
export function withInstalledPaths(
  config: AgentConfig,
  program: string,
  exists: (path: string) => boolean,
): AgentConfig {
  const folder = dirname(program);
  const root = folder.endsWith('/agent/dist') ? dirname(dirname(folder)) : undefined;
  const choose = (configured: string | undefined, relativePath: string): string | undefined => {
    const found = root === undefined ? undefined : join(root, relativePath);
    if (configured !== undefined) {
      return configured === NONE ? undefined : configured;
    }
    return found !== undefined && exists(found) ? found : undefined;
  };
  return {
    ...config,
    managerBin: choose(config.managerBin, 'apps/manager/dist/manager.mjs'),
    consoleDir: choose(config.consoleDir, 'apps/console/out'),
  };
}

/** Whether Docker Engine is installed on this host, running or not. */
export function hasDocker(exists: (path: string) => boolean): boolean {
  return DOCKER_PATHS.some(exists);
}

/** Returns an error message for each file or group that the settings name and the host does not have. */
export function findMissingOnHost(
  config: AgentConfig,
  exists: (path: string) => boolean,
  groups: string,
): readonly string[] {
  const files = [
    ['manager-bin', config.managerBin],
    ['console-dir', config.consoleDir],
    ['upgrade-command', config.upgradeCommand],
  ] as const;
  const group = config.socketGroup;
  return [
    ...files
      .filter(([, path]) => path !== undefined && path !== NONE && !exists(path))
      .map(([name, path]) => `${name} ${JSON.stringify(path)}: no such file or directory`),
    ...(group === undefined || groups.split('\n').some((line) => line.startsWith(`${group}:`))
      ? []
      : [`socket-group ${JSON.stringify(group)}: group not found; create it: groupadd --system ${group}`]),
  ];
}
