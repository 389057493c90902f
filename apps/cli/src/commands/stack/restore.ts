import { LINEARIZABLE, type BodyOf, type StackRestorePlan, type StackRestoreView } from '@skep/contract';
import { SwarmError, defined, formatBytes } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { ago, note, noteWarnings, print } from '../../terminal/output.ts';
import { requireConfirmation } from '../../terminal/prompts.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';
import { addPassphraseOption, readPassphraseFile, type PassphraseFlag } from '../volume/backup-jobs.ts';
import {
  continuesHint,
  waitForCancellation,
  waitForEnd,
  waitForStart,
  type StackOperation,
} from './follow-operation.ts';

interface RestoreOptions extends WaitFlags, PassphraseFlag {
  readonly from?: string;
  readonly as?: string;
  readonly to?: string;
  readonly allowMissing?: boolean;
  readonly start: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly status?: boolean;
  readonly cancel?: boolean;
  readonly abandon?: boolean;
}

/** Registers `swarm stack restore` and `swarm stack unquarantine`. */
export function registerStackRestore(parent: Command): void {
  const command = parent
    .command('restore <stack>')
    .description('restore the data of a stack, and the revision that wrote it, from one backup')
    .examples(
      'swarm stack restore shop --dry-run',
      'swarm stack restore shop',
      'swarm stack restore shop --as staging',
    )
    .option('--from <backup>', 'backup to restore from (default: the one with the newest data)')
    .option('--as <name>', 'restore a copy under another name, in quarantine')
    .option('--to <node>', 'node for a new copy, and for the data of lost nodes')
    .option('--allow-missing', 'accept a backup that lacks some volumes')
    .option('--no-start', 'leave the stack stopped')
    .option('--dry-run', 'show the plan, and change nothing')
    .option('-y, --yes', 'overwrite services and data without a prompt')
    .option('--status', 'wait for the latest restore, and show its result')
    .option('--cancel', 'cancel the restore that is in progress')
    .option('--abandon', 'allow a partly restored stack to start');
  addPassphraseOption(command)
    .waitOptions('for the stack to be restored and to start')
    .handle<RestoreOptions>(async ({ connection, options, args: [stack = ''] }) => {
      const { dryRun, status, cancel, abandon, as: target = stack } = options;
      if ([dryRun, status, cancel, abandon].filter(Boolean).length > 1) {
        throw new SwarmError(
          'invalid_argument',
          'use only one of --dry-run, --status, --cancel and --abandon',
        );
      }
      if (status === true) {
        await follow(connection, target, options);
      } else if (cancel === true || abandon === true) {
        await end(connection, target, options);
      } else {
        await restore(connection, stack, options);
      }
    });
  parent
    .command('unquarantine <stack>')
    .description('give a restored copy outbound access, and resume its schedules and automatic deploys')
    .examples('swarm stack unquarantine staging')
    .handle(async ({ connection, args: [stack = ''] }) => {
      const { changed } = await connection.client.call('unquarantineStack', { params: { stack } });
      if (changed.length === 0) {
        note(`no service of stack ${stack} is in quarantine`);
      }
      print(stack);
    });
}

async function restore(connection: Connection, stack: string, options: RestoreOptions): Promise<void> {
  const { client } = connection;
  const { from: backup, as, to: toNode, allowMissing, start } = options;
  const params = { stack };
  const body = defined<BodyOf<'restoreStack'>>({
    backup,
    as,
    toNode,
    allowMissing,
    start,
    passphrase: readPassphraseFile(options),
  });
  const { plan } = await client.call('restoreStack', { params, body: { ...body, dryRun: true } });
  planLines(plan).forEach((line) => print(line));
  noteWarnings(plan.warnings);
  if (options.dryRun === true) {
    return;
  }
  if (plan.needsReplace) {
    await requireConfirmation(`Overwrite stack ${plan.stack}? Its current data will be lost.`, options);
  }
  const replace = plan.needsReplace || options.yes === true;
  await client.call('restoreStack', { params, body: { ...body, backup: plan.backup, replace } });
  if (options.detach === true) {
    print(continuesHint({ verb: 'restore', stack: plan.stack }));
  } else {
    await follow(connection, plan.stack, options);
  }
}

function planLines({
  stack,
  backup,
  backupAtMs,
  revision,
  volumes,
  services,
  omitted,
}: StackRestorePlan): string[] {
  const line = (verb: string, text: string): string => `  ${verb.padEnd(10)}${text}`;
  return [
    `Restore of stack ${stack} from ${backup} (${ago(backupAtMs, Date.now())}${revision === undefined ? '' : `, revision ${String(revision)}`}):`,
    ...volumes.map(({ name, node, sizeBytes, overwrites }) =>
      line(
        overwrites ? 'overwrite' : 'create',
        `volume ${name} on ${node}${sizeBytes === undefined ? '' : ` (${formatBytes(sizeBytes)})`}`,
      ),
    ),
    ...services.map(({ op, name, image }) => line(op, `service ${name} (${image.replace(/@.*/, '')})`)),
    ...omitted.map(({ kind, name, reason }) => line('leave out', `${kind} ${name}: ${reason}`)),
  ];
}

const operationOf = ({ client }: Connection, stack: string): StackOperation<StackRestoreView> => ({
  verb: 'restore',
  stack,
  read: (signal) => client.call('getStackRestore', { params: { stack }, headers: LINEARIZABLE, signal }),
});

async function follow(connection: Connection, stack: string, flags: WaitFlags): Promise<void> {
  const { phase, backup, error = phase } = await waitForEnd(operationOf(connection, stack), flags);
  if (phase !== 'completed') {
    throw new SwarmError('failed_precondition', `the restore of stack ${stack} did not complete: ${error}`);
  }
  print(`Stack ${stack} was restored from ${backup}.`);
  await waitForStart(connection, stack, flags);
}

async function end(connection: Connection, stack: string, options: RestoreOptions): Promise<void> {
  const abandon = options.abandon === true;
  await connection.client.call('cancelStackRestore', { params: { stack }, body: { abandon } });
  if (abandon) {
    print(
      `The restore was abandoned. To start the stack with the data that it has: swarm stack start ${stack}`,
    );
  } else if (options.detach !== true) {
    await waitForCancellation(operationOf(connection, stack), options);
  }
}
