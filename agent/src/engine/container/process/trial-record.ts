import { posix } from 'node:path';

import { defined } from '@skep/kernel';

import type { PortPublication } from '../../api/network-provider.ts';
import { SERVICE_ID_LABEL } from '../../api/task-label.ts';
import { isAlive, type ContainerRecord } from '../../state/container-record.ts';

const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/**
 * Returns a copy of a container that can be set up while its predecessor runs. It has no volumes, in which the runtime
 * would create mount points. A host port that the service holds becomes a dynamic one, which still tests its address.
 */
export function trialRecord(
  record: ContainerRecord,
  {
    id,
    others,
    heldPorts,
  }: {
    readonly id: string;
    readonly others: readonly ContainerRecord[];
    readonly heldPorts: readonly string[];
  },
): ContainerRecord {
  const { config, effective } = record;
  const siblings = others.filter(
    (other) =>
      isAlive(other.state.status) &&
      other.effective.labels[SERVICE_ID_LABEL] === effective.labels[SERVICE_ID_LABEL],
  );
  const keyOf = ({ protocol, hostPort }: PortPublication): string => `${protocol}/${String(hostPort)}`;
  const held = new Set([
    ...heldPorts,
    ...siblings.flatMap(({ network }) => network?.prepared.ports.map(keyOf) ?? []),
  ]);
  const mayHoldAny = siblings.some((other) => other.config.network?.mode === 'host');
  const publications = (config.network?.publications ?? []).map((port) =>
    mayHoldAny || held.has(keyOf(port)) ? defined<PortPublication>({ ...port, hostPort: undefined }) : port,
  );
  return {
    ...record,
    id,
    name: `${record.name}.check`,
    config: {
      ...config,
      // The layer of an auto-remove container is not synced to disk.
      autoRemove: true,
      // The runtime then looks up the container's own executable.
      init: false,
      logging: { driver: 'none' },
      network: { ...config.network, publications },
    },
    mounts: record.mounts
      .filter(({ type }) => type !== 'volume')
      .map((mount) => (mount.type === 'bind' ? { ...mount, propagation: 'rprivate' } : mount)),
  };
}

/** Returns the paths at which the runtime looks for the executable of a container. */
export function executablePaths({
  entrypoint,
  cmd,
  env,
  workingDir,
}: ContainerRecord['effective']): string[] {
  const program = entrypoint[0] ?? cmd[0] ?? '';
  const path = env.findLast((line) => line.startsWith('PATH='))?.slice('PATH='.length) ?? DEFAULT_PATH;
  return (program.includes('/') ? [''] : path.split(':')).map((directory) =>
    posix.resolve('/', workingDir, directory, program),
  );
}
