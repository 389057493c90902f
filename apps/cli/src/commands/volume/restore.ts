import type { BodyOf } from '@skep/contract';
import { defined } from '@skep/kernel';

import { note, noteWarnings } from '../../terminal/output.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';
import { addPassphraseOption, readPassphraseFile, type PassphraseFlag } from './backup-jobs.ts';
import { followTransfers } from './follow.ts';

interface RestoreOptions extends WaitFlags, PassphraseFlag {
  readonly from?: string;
  readonly to?: string;
  readonly as?: string;
  readonly replace?: boolean;
  readonly only?: boolean;
}

/** Registers `swarm volume restore` or its alias `swarm backup restore-volume`. */
export function registerVolumeRestore(parent: Command, verb: string, examples: readonly string[]): void {
  const command = parent
    .command(`${verb} <volume>`)
    .description(
      'restore a volume or data directory from a backup; use NODE/VOLUME if several nodes had this name',
    )
    .examples(...examples)
    .option('--from <backup>', 'backup to restore from (default: the newest that contains the volume)')
    .option('--to <node>', 'target node (default: the original node, or another node if it is lost)')
    .option('--as <name>', 'restore under another name, without affecting services')
    .option('--replace', 'overwrite a volume that has data; its services stop for the switch')
    .option('--only', 'do not restore the other volumes of its tasks from the same backup');
  addPassphraseOption(command)
    .waitOptions('for the volume to be restored and its services to start')
    .handle<RestoreOptions>(async ({ connection, options, args }) => {
      const { client } = connection;
      const [name = ''] = args;
      const [, node, volume = name] = /^([^/]+)\/(.+)$/.exec(name) ?? [];
      const body = defined<BodyOf<'restoreVolume'>>({
        volume,
        node,
        backup: options.from,
        toNode: options.to,
        toVolume: options.as,
        passphrase: readPassphraseFile(options),
      });
      const started = await client.call('startVolumeRestore', {
        body: defined({ ...body, replace: options.replace, only: options.only }),
      });
      const others = started.item.volumes.filter((each) => each !== (options.as ?? volume));
      if (others.length > 0) {
        note(
          `Also restoring ${others.join(', ')}, which the same tasks use. To restore one volume, pass --only.`,
        );
      }
      noteWarnings(started.warnings);
      await followTransfers(connection, [started.item], options);
    });
}
