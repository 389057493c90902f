import type { ServiceView, StagedUpdateView } from '@skep/contract';
import { formatDurationMs } from '@skep/kernel';

import { print, printObject, type ListOptions } from '../../terminal/output.ts';
import { formatStage } from '../../terminal/stage-text.ts';
import { waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import type { Command } from '../command.ts';

type Traffic = NonNullable<StagedUpdateView['analysis']>['canary'];

const counted = (count: number, noun: string): string => `${String(count)} ${noun}${count === 1 ? '' : 's'}`;

function formatTraffic({ responses, errors, latencyP95Ms }: Traffic): string {
  const latency = latencyP95Ms === undefined ? '' : `, p95 ${String(latencyP95Ms)} ms`;
  return `${counted(responses, 'response')}, ${counted(errors, 'server error')}${latency}`;
}

const seconds = (ms: number): string => formatDurationMs(Math.max(0, Math.ceil(ms / 1000)) * 1000);

/** Lists the conditions of a step that are not met yet. */
function formatNeeds({ waitsFor, analysis }: StagedUpdateView): string | undefined {
  if (analysis === undefined || (waitsFor !== 'duration' && waitsFor !== 'traffic')) {
    return undefined;
  }
  const { remainingMs, minRequests, canary } = analysis;
  const needs = [
    remainingMs > 0 ? `${seconds(remainingMs)} more` : [],
    canary.responses - canary.errors < minRequests ? counted(minRequests, 'successful response') : [],
  ].flat();
  return needs.length === 0 ? 'results within the limits' : needs.join(', and ');
}

function formatRollout(stage: StagedUpdateView, nowMs: number): string {
  const { strategy, steps, tasks, testDomain, analysis, keepUntilMs } = stage;
  const rows = {
    Strategy:
      strategy === 'canary' ? `canary (${steps.map((step) => `${String(step)}%`).join(', ')})` : strategy,
    State: formatStage(stage),
    'New tasks': `${String(tasks.ready)}/${String(tasks.desired)} ready`,
    'Test domain': keepUntilMs === undefined ? testDomain : undefined,
    'Step needs': formatNeeds(stage),
    Canary: analysis && formatTraffic(analysis.canary),
    'Last good': analysis && formatTraffic(analysis.lastGood),
    'Old tasks': keepUntilMs === undefined ? undefined : `kept for ${seconds(keepUntilMs - nowMs)} more`,
  };
  return Object.entries(rows)
    .flatMap(([name, value]) => (value === undefined ? [] : `${`${name}:`.padEnd(13)}${value}`))
    .join('\n');
}

/** Registers `swarm service rollout`, `promote` and `wake`. */
export function registerStagedUpdates(service: Command): void {
  service
    .command('rollout <service>')
    .description('show the progress of a canary or blue-green update')
    .option('--format <format>', 'output format: json, or a Go template')
    .examples('swarm service rollout web')
    .handle<ListOptions>(async ({ connection, options, args: [name = ''] }) => {
      const { stage } = await connection.client.call('getRollout', { params: { service: name } });
      if (options.format !== undefined) {
        printObject({ stage }, options.format);
      } else {
        print(
          stage ? formatRollout(stage, Date.now()) : `${name} has no canary or blue-green update in progress`,
        );
      }
    });
  for (const { verb, operation, description, wait } of ACTIONS) {
    service
      .command(`${verb} <service...>`)
      .description(description)
      .examples(`swarm service ${verb} web`)
      .waitOptions(wait)
      .handle<WaitFlags>(async ({ connection, options, args }) => {
        const changed: ServiceView[] = [];
        for (const name of args) {
          changed.push((await connection.client.call(operation, { params: { service: name } })).item);
          print(name);
        }
        await waitForConvergence(connection, changed, options);
      });
  }
}

const ACTIONS = [
  {
    verb: 'promote',
    operation: 'promoteRollout',
    description: 'switch all traffic to the new revision of a canary or blue-green update',
    wait: 'for the switch',
  },
  {
    verb: 'wake',
    operation: 'wakeService',
    description: 'start sleeping services, and the others of their stacks',
    wait: 'for the tasks to run',
  },
] as const;
