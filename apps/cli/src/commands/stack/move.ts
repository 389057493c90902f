import { LINEARIZABLE, type StackMovePlan, type StackMoveView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { DEFAULT_PROJECT } from '@skep/model';

import type { Connection } from '../../connection/connection.ts';
import { ownersOf } from '../../connection/project.ts';
import { noteWarnings, print } from '../../terminal/output.ts';
import { requireConfirmation } from '../../terminal/prompts.ts';
import type { WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';
import {
  continuesHint,
  waitForCancellation,
  waitForEnd,
  waitForStart,
  type StackOperation,
} from './follow-operation.ts';

interface MoveOptions extends WaitFlags {
  readonly to?: string;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly status?: boolean;
  readonly cancel?: boolean;
}

/** Registers `swarm stack move`. */
export function registerStackMove(parent: Command): void {
  parent
    .command('move <stack>')
    .description('move a stack and its data to another project')
    .examples(
      'swarm stack move shop --to production --dry-run',
      'swarm stack move staging--shop --to default',
    )
    .option('--to <name>', 'project that gets the stack')
    .option('--dry-run', 'show the plan, and change nothing')
    .option('-y, --yes', 'restart the stack without a prompt')
    .option('--status', 'wait for the latest move, and show its result')
    .option('--cancel', 'cancel the move that is in progress')
    .waitOptions('for the stack to move and to start')
    .handle<MoveOptions>(async ({ connection, options, args: [stack = ''] }) => {
      const { to, dryRun, status, cancel } = options;
      if ([to, status, cancel].filter((each) => each !== undefined).length !== 1) {
        throw new SwarmError('invalid_argument', 'use exactly one of --to PROJECT, --status and --cancel');
      }
      if (to !== undefined) {
        await move(connection, stack, { ...options, to });
      } else if (dryRun === true) {
        throw new SwarmError('invalid_argument', '--dry-run needs --to PROJECT');
      } else if (status === true) {
        await follow(connection, stack, options);
      } else {
        await connection.client.call('cancelStackMove', { params: { stack } });
        if (options.detach !== true) {
          await waitForCancellation(operationOf(connection, stack), options);
        }
      }
    });
}

const operationOf = ({ client }: Connection, stack: string): StackOperation<StackMoveView> => ({
  verb: 'move',
  stack,
  read: (signal) => client.call('getStackMove', { params: { stack }, headers: LINEARIZABLE, signal }),
});

async function move(
  connection: Connection,
  stack: string,
  options: MoveOptions & { readonly to: string },
): Promise<void> {
  const { client } = connection;
  const { to } = options;
  const { plan } = await client.call('moveStack', { params: { stack }, body: { to, dryRun: true } });
  planLines(plan).forEach((line) => print(line));
  noteWarnings(plan.warnings);
  if (options.dryRun === true) {
    return;
  }
  await requireConfirmation(
    `Move stack ${stack} to project ${to}? All of its services stop for a moment.`,
    options,
  );
  await client.call('moveStack', { params: { stack }, body: { to, digest: plan.digest } });
  if (options.detach === true) {
    print(continuesHint({ verb: 'move', stack }));
  } else {
    await follow(connection, stack, options);
  }
}

function planLines({ stack, target, services, volumes }: StackMovePlan): string[] {
  const line = (verb: string, text: string): string => `  ${verb.padEnd(8)}${text}`;
  return [
    `Move of stack ${stack} to ${target}:`,
    ...services.map(({ name, newName }) => line('rename', `service ${name} to ${newName}`)),
    ...volumes.map(({ name, newName, node, isCopied }) =>
      name === newName
        ? line('keep', `directory ${name} on ${node}`)
        : line(isCopied ? 'copy' : 'rename', `volume ${name} to ${newName} on ${node}`),
    ),
  ];
}

async function follow(connection: Connection, stack: string, flags: WaitFlags): Promise<void> {
  const { phase, target, transfers, error = phase } = await waitForEnd(operationOf(connection, stack), flags);
  if (phase !== 'completed') {
    throw new SwarmError(
      'failed_precondition',
      `the move did not complete, and stack ${stack} is unchanged: ${error}`,
    );
  }
  print(`Stack ${stack} is now ${target}.`);
  if (transfers.length > 0) {
    print(
      'Its old volumes are kept as stale copies. After you have checked the data, remove them with "swarm volume rm".',
    );
  }
  const [project = DEFAULT_PROJECT] = await ownersOf(connection, [target]);
  await waitForStart(connection.inProject(project), target, flags);
}
