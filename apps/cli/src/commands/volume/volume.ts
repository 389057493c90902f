import { defined } from '@skep/kernel';

import { keyValues } from '../../flags/parse.ts';
import { print } from '../../terminal/output.ts';
import { collect, type Command } from '../command.ts';
import { parseLabels } from '../labels.ts';
import { registerVolumeList } from './list.ts';
import { registerRecover } from './recover.ts';
import { registerVolumeRemove } from './remove.ts';
import { registerVolumeRestore } from './restore.ts';
import { registerVolumeStandbys } from './standbys.ts';
import { registerVolumeMove, registerVolumeTransfers } from './transfers.ts';

/** Registers `swarm volume` and `swarm recover`. */
export function registerVolume(program: Command): void {
  const volume = program.command('volume').description('manage volumes');
  registerVolumeList(volume);
  registerVolumeRemove(volume);
  registerVolumeCreate(volume);
  registerVolumeMove(volume);
  registerVolumeStandbys(volume);
  registerVolumeRestore(volume, 'restore', [
    'swarm volume restore shop_pgdata --to worker-3',
    'swarm volume restore worker-2/shop_pgdata --as pgdata_yesterday',
    'swarm volume restore shop_pgdata --replace',
  ]);
  registerVolumeTransfers(volume);
  registerRecover(program);
}

interface VolumeOptions {
  readonly driver: string;
  readonly opt?: readonly string[];
  readonly label?: readonly string[];
}

function registerVolumeCreate(volume: Command): void {
  volume
    .command('create [name]')
    .description('create a volume on this host (default name: random)')
    .examples('swarm volume create data', 'swarm volume create --driver rclone --opt remote=s3:media media')
    .option('-d, --driver <name>', 'volume driver: local, or the name of a plugin', 'local')
    .option('-o, --opt <key=value>', 'set a driver option (repeatable)', collect)
    .option('-l, --label <key=value>', 'set a label (repeatable)', collect)
    .handle<VolumeOptions>(async ({ connection, options, args }) => {
      const created = (await connection.engine(
        'POST',
        '/volumes/create',
        defined({
          Name: args[0],
          Driver: options.driver,
          DriverOpts: keyValues(options.opt),
          Labels: parseLabels(options.label, 'volume'),
        }),
      )) as { Name?: string };
      print(created.Name ?? args[0] ?? '');
    });
}
