import type { Client, ResponseOf } from '@skep/contract';
import { SwarmError, defined, formatDurationMs, parseDurationMs } from '@skep/kernel';
import type { RebalancePlan, RebalanceRun, RebalanceSettings, TaskMove } from '@skep/model/rebalance';
import { describeStayReason } from '@skep/reasons';

import { terminalLanguage } from '../../terminal/locale.ts';
import { ago, note, print, printObject, renderTable } from '../../terminal/output.ts';
import { confirmOnTerminal } from '../../terminal/prompts.ts';
import { pollUntilDone } from '../../wait/poll.ts';
import type { Command } from '../command.ts';

interface Flags {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
  readonly detach?: boolean;
  readonly status?: boolean;
  readonly cancel?: boolean;
  readonly auto?: 'on' | 'off';
  readonly maxConcurrent?: string;
  readonly maxPerHour?: string;
  readonly stableFor?: string;
  readonly format: string;
}

const DETACH_HINT =
  'The rebalance continues. Check it with "swarm rebalance --status", or stop it with "swarm rebalance --cancel"';

const ORDER_NOTE = `Each move follows the update order of its service. With stop-first, one replica at a time is stopped.
To exclude a service: swarm service update --rebalance false SERVICE`;

/** Registers `swarm rebalance`. Its actions are flags, because a subcommand could be the name of a service. */
export function registerRebalance(program: Command): void {
  program
    .command('rebalance [service...]')
    .description('move tasks to even out the nodes, in the update order of each service')
    .examples(
      'swarm rebalance --dry-run',
      'swarm rebalance web api',
      'swarm rebalance --auto on --max-per-hour 10 --stable-for 10m',
    )
    .option('--dry-run', 'show the plan and change nothing')
    .option('-y, --yes', 'do not prompt for confirmation')
    .option('-d, --detach', 'do not wait for the moves to finish')
    .option('--status', 'show the settings and the current or latest rebalance')
    .option('--cancel', 'cancel the current rebalance')
    .option('--auto <on|off>', 'enable or disable automatic rebalancing')
    .option('--max-concurrent <count>', 'set the number of moves at a time (default 2)')
    .option('--max-per-hour <count>', 'set the number of automatic moves per hour (default 20)')
    .option(
      '--stable-for <duration>',
      'set how long a node must be stable before automatic moves (default 5m)',
    )
    .option(
      '--format <format>',
      'output format of --dry-run and --status: text, json, or a Go template',
      'text',
    )
    .handle<Flags>(async ({ connection: { client }, options, args }) => {
      const body = settingsPatch(options);
      const isSetting = Object.keys(body).length > 0;
      assertOneAction(options, { isSetting, hasServices: args.length > 0 });
      if (isSetting) {
        await client.call('patchRebalanceSettings', { body });
      }
      if (options.cancel === true) {
        print(summaryOf((await client.call('cancelRebalance', {})).item));
      } else if (isSetting || options.status === true) {
        show(await client.call('getRebalance', {}), renderStatus, options);
      } else {
        await rebalance(client, [...args], options);
      }
    });
}

function assertOneAction(
  flags: Flags,
  { isSetting, hasServices }: Record<'isSetting' | 'hasServices', boolean>,
): void {
  const isRun = hasServices || flags.dryRun === true || flags.detach === true;
  if ([isRun, isSetting, flags.status, flags.cancel].filter(Boolean).length > 1) {
    throw new SwarmError(
      'invalid_argument',
      '--status, --cancel and the settings apply to the cluster; use each in its own command, without services, --dry-run or --detach',
    );
  }
}

function settingsPatch({ auto, maxConcurrent, maxPerHour, stableFor }: Flags): Partial<RebalanceSettings> {
  const stable = stableFor === undefined ? undefined : parseDurationMs(stableFor);
  return defined({
    isAutomatic: auto === undefined ? undefined : auto === 'on',
    maxConcurrent: maxConcurrent === undefined ? undefined : Number(maxConcurrent),
    maxPerHour: maxPerHour === undefined ? undefined : Number(maxPerHour),
    stableMs: stable?.ok === true ? Math.round(stable.value) : undefined,
  });
}

function show<T>(value: T, render: (value: T) => string, { format }: Flags): void {
  if (format === 'text') {
    print(render(value));
  } else {
    printObject(value, format);
  }
}

async function rebalance(client: Client, services: string[], flags: Flags): Promise<void> {
  const plan = await client.call('planRebalance', { body: { services } });
  show(plan, renderPlan, flags);
  if (flags.dryRun === true || plan.moves.length === 0) {
    return;
  }
  if (flags.yes !== true) {
    await confirmOnTerminal('Move these tasks?');
  }
  const moves = plan.moves.map(({ taskId, toNodeId }) => ({ taskId, toNodeId }));
  const { item } = await client.call('startRebalance', { body: { services, moves } });
  if (flags.detach === true) {
    note(DETACH_HINT);
    return;
  }
  const run = await follow(client, item);
  if (run.moves.some(({ state }) => state !== 'completed')) {
    throw new SwarmError(
      run.state === 'cancelled' ? 'cancelled' : 'failed_precondition',
      `${summaryOf(run)}; see "swarm rebalance --status"`,
    );
  }
  note(summaryOf(run));
}

function follow(client: Client, started: RebalanceRun): Promise<RebalanceRun> {
  let seen = started;
  return pollUntilDone({
    detachHint: DETACH_HINT,
    onOutage: () => undefined,
    check: async (signal) => {
      const { run } = await client.call('getRebalance', { signal });
      if (run?.id !== started.id) {
        throw new SwarmError(
          'failed_precondition',
          'another rebalance has started; see "swarm rebalance --status"',
        );
      }
      for (const move of run.moves.filter(({ state }, index) => state !== seen.moves[index]?.state)) {
        note(`${slotName(move)}: ${move.fromNode} -> ${move.toNode}: ${stateText(move)}`);
      }
      seen = run;
      return run.state === 'running' ? undefined : run;
    },
  });
}

const slotName = ({ service, slot }: Pick<TaskMove, 'service' | 'slot'>): string =>
  `${service}.${String(slot)}`;

function stateText({ state, reason, error }: TaskMove): string {
  const cause = reason === undefined ? [] : [describeStayReason(reason, terminalLanguage())];
  return [state, ...cause, ...(error === undefined ? [] : [error])].join(': ');
}

function summaryOf({ state, moves }: RebalanceRun): string {
  const moved = moves.filter((move) => move.state === 'completed').length;
  return `rebalance ${state}: ${String(moved)} of ${String(moves.length)} tasks moved`;
}

function renderPlan({ moves, nodes, staying, isTruncated }: RebalancePlan): string {
  const moveRows = moves.map((move) => [slotName(move), move.fromNode, move.toNode]);
  const nodeRows = nodes.map(({ name, before, after }) => [name, String(before), String(after)]);
  const stayRows = staying.map(({ service, count, reason }) => [
    service,
    String(count),
    describeStayReason(reason, terminalLanguage()),
  ]);
  return [
    moves.length === 0 ? 'No tasks to move.' : renderTable(['TASK', 'FROM', 'TO'], moveRows),
    renderTable(['NODE', 'BEFORE', 'AFTER'], nodeRows),
    ...(staying.length === 0 ? [] : [renderTable(['SERVICE', 'STAYING', 'REASON'], stayRows)]),
    ...(moves.length === 0 ? [] : [ORDER_NOTE]),
    ...(isTruncated ? ['The plan has reached its size limit. Run the command again afterwards.'] : []),
  ].join('\n\n');
}

function renderStatus({ settings, run, recentMoves, suspendedServices }: ResponseOf<'getRebalance'>): string {
  const trigger = run?.isAutomatic === true ? 'automatic' : 'manual';
  const rows = [
    ['automatic', settings.isAutomatic ? 'on' : 'off'],
    ['moves at a time', String(settings.maxConcurrent)],
    ['moves per hour', `${String(settings.maxPerHour)} (${String(recentMoves)} used)`],
    ['stable for', settings.stableMs === 0 ? '0s' : formatDurationMs(settings.stableMs)],
    ...(suspendedServices.length === 0
      ? []
      : [['suspended', `${suspendedServices.join(', ')} (moves failed)`]]),
    [
      'latest',
      run === undefined ? 'none' : `${summaryOf(run)} (${trigger}, ${ago(run.startedAtMs, Date.now())})`,
    ],
  ];
  const moves = (run?.moves ?? []).map((move) => [
    slotName(move),
    move.fromNode,
    move.toNode,
    stateText(move),
  ]);
  return [
    rows.map(([label = '', text = '']) => `${`${label}:`.padEnd(17)}${text}`).join('\n'),
    ...(moves.length === 0 ? [] : [renderTable(['TASK', 'FROM', 'TO', 'STATE'], moves)]),
  ].join('\n\n');
}
