import { chmodSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';

import type { Cluster } from './cluster.ts';
import type { Fault } from './fault.ts';

const volumesOf = ({ lab }: Cluster, host: string): string => join(lab.host(host).paths.dataRoot, 'volumes');

/** Runs a service with data in a volume on `h4`. */
async function runWithVolume(cluster: Cluster, name: string): Promise<void> {
  await cluster.swarm(`node update --label-add ${name}=yes h4`);
  const flags = `--constraint node.labels.${name}==yes --mount source=${name}_data,target=/data`;
  await cluster.service(name, flags, 'date >>/data/rows; sleep 9999');
}

export const DATA_FAULTS: readonly Fault[] = [
  {
    title: 'the data of a volume disappears',
    check: 'volumes',
    controllers: ['InventoryController'],
    code: 'sched.volumeEmpty',
    subject: 'db_data',
    wait: { command: 'service scale db=1', exitCode: 6 },
    inject: async (cluster) => {
      await runWithVolume(cluster, 'db');
      await cluster.swarm('service scale db=0');
      const file = `${volumesOf(cluster, 'h4')}/db_data/_data/rows`;
      await cluster.shell('h4', `mv ${file} ${cluster.folder}`);
      return () => cluster.shell('h4', `mv ${cluster.folder}/rows ${file}`);
    },
  },
  {
    title: 'the target of a move is read-only',
    check: 'transfers',
    controllers: ['TransferController', 'StackRestoreController', 'StackMoveController'],
    code: 'volume.move-failed',
    subject: 'files_data',
    event: 'volume.move-failed',
    inject: async (cluster) => {
      await runWithVolume(cluster, 'files');
      await cluster.swarm('node update --label-add files=yes h3');
      const target = volumesOf(cluster, 'h3');
      await cluster.shell('h3', `mount --bind -o ro ${target} ${target}`);
      await cluster.trySwarm('volume move files_data --to h3');
      await cluster.shell('h3', `umount ${target}`);
      return () => cluster.swarm('volume move files_data --to h3');
    },
  },
  {
    title: 'no node is suitable for a standby',
    check: 'replication',
    controllers: ['ReplicationController'],
    code: 'replication.noStandbyNode',
    subject: 'orders_data',
    inject: async (cluster) => {
      await runWithVolume(cluster, 'orders');
      await cluster.swarm('service update --label-add skep.standbys=1 orders');
      return () => cluster.swarm('node update --label-add orders=yes h3');
    },
  },
  {
    title: 'the destination of backups is read-only',
    check: 'backups',
    controllers: ['BackupController'],
    code: 'cluster.backup',
    subject: 'backup',
    inject: async (cluster) => {
      const directory = join(cluster.folder, 'backups');
      mkdirSync(directory);
      chmodSync(directory, 0o777);
      const passphrase = cluster.file('passphrase', 'a long passphrase');
      await cluster.swarm(
        `backup schedule --interval 24h --directory ${directory} --passphrase-file ${passphrase}`,
      );
      cluster.defer(() => cluster.call('DELETE', '/cluster/backup-schedule'));
      await cluster.swarm('backup run');
      chmodSync(directory, 0o555);
      await cluster.trySwarm('backup run');
      return () => {
        chmodSync(directory, 0o777);
        return cluster.swarm('backup run');
      };
    },
  },
];
