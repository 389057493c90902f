import type { BackupSummary } from '@skep/controlplane/offline';
import { formatBytes } from '@skep/kernel';
import { generationOf } from '@skep/model';

import { ago, note, printList, type ListOptions } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { addSourceOptions, openDestination, type SourceFlags } from './open-destination.ts';

/** Registers `swarm backup browse`. */
export function registerBrowse(backup: Command): void {
  const command = backup
    .command('browse [name]')
    .description('list the backups in a destination, or the contents of one, without a cluster')
    .examples(
      'swarm backup browse --s3 https://s3.example.com --bucket skep --access-key AKIA...',
      'swarm backup browse --directory /mnt/backups skep-2hq5xk0v4m1n-20261129T033000Z.backup',
    );
  addSourceOptions(command)
    .listOptions('names')
    .action(async (name: string | undefined, options: SourceFlags & ListOptions) => {
      const { reader } = await openDestination(options, { needsPassphrase: false });
      const backups: BackupSummary[] = [];
      for (const cluster of reader.clusters({ id: options.cluster, backup: name })) {
        backups.push(...(await cluster.backups(name)));
      }
      if (name === undefined) {
        printBackups(backups, options);
      } else {
        backups.forEach((each) => printContents(each, options));
      }
    });
}

const describeState = ({
  state,
  reason,
}: {
  readonly state: string;
  readonly reason?: string | undefined;
}): string => (reason === undefined ? state : `${state}: ${reason}`);

function printBackups(items: readonly BackupSummary[], options: ListOptions): void {
  printList(
    {
      items,
      header: ['NAME', 'CREATED', 'STACK', 'VOLUMES', 'STATE'],
      row: (item) => {
        const volumes = item.copies.filter(({ kind }) => kind === 'volume');
        return [
          item.name,
          ago(item.createdAtMs, Date.now()),
          item.stack ?? '',
          String(volumes.length),
          describeState(item),
        ];
      },
      id: ({ name }) => name,
    },
    options,
  );
}

function printContents(backup: BackupSummary, options: ListOptions): void {
  note(`${backup.name}: ${describeState(backup)}`);
  printList(
    {
      items: backup.copies,
      header: ['KIND', 'NAME', 'NODE', 'SIZE', 'GENERATION', 'DAMAGE'],
      row: ({ kind, name, node, sizeBytes, clock, damage }) => [
        name.startsWith('/') ? 'directory' : kind,
        name,
        node,
        sizeBytes === undefined ? '' : formatBytes(sizeBytes),
        clock === undefined ? '' : String(generationOf(clock)),
        damage ?? '',
      ],
      id: ({ name }) => name,
    },
    options,
  );
}
