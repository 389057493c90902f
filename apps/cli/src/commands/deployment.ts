import type { DeploymentView } from '@skep/contract';
import { SwarmError, defined, errorMessage } from '@skep/kernel';
import type { DeploymentPhase } from '@skep/model';
import { principalName } from '@skep/reasons';

import type { Connection } from '../connection/connection.ts';
import {
  describeDeployment,
  formatElapsed,
  formatMessage,
  formatPhase,
  formatResult,
  formatTerm,
} from '../terminal/deployment-text.ts';
import {
  ago,
  noteWarnings,
  print,
  printList,
  printObjects,
  shortId,
  type ListOptions,
} from '../terminal/output.ts';
import { outputWriter, readBuildEvents } from './build/build-events.ts';
import type { Command } from './command.ts';

const STATES = ['inProgress', 'live', 'failed', 'rolledBack', 'superseded'] as const;
const PHASES = ['build', 'migration', 'rollout'] as const;
const TASK_LINES_MAX = 1000;

interface DeploymentListOptions extends ListOptions {
  readonly stack?: string;
  readonly service?: string;
  readonly result?: string;
}

export function registerDeployment(program: Command): void {
  const deployment = program.command('deployment').description('show deployments and their results');
  deployment
    .command('ls')
    .description('list deployments, newest first')
    .examples('swarm deployment ls --stack shop', 'swarm deployment ls --result failed')
    .option('--stack <name>', 'list only the deployments of a stack and its services')
    .option('--service <name>', 'list only the deployments that changed a service')
    .option('--result <name>', `filter by result: ${STATES.map(flagValue).join(', ')}`)
    .listOptions()
    .handle<DeploymentListOptions>(async ({ connection: { client }, options }) => {
      const filter = {
        stack: options.stack,
        service: options.service,
        state: parseChoice('--result', options.result, STATES),
      };
      const { items } = await client.call('listDeployments', { query: defined(filter) });
      const header = ['ID', 'KIND', 'NAME', 'RESULT', 'TRIGGER', 'BY', 'STARTED', 'DURATION', 'MESSAGE'];
      printList(
        { items, header, row: (item) => rowOf(item, Date.now()), id: ({ id }) => shortId(id) },
        options,
      );
    });
  deployment
    .command('inspect <deployment...>')
    .description('show deployments by ID, or the latest one of a stack or service')
    .examples('swarm deployment inspect --pretty shop', "swarm deployment inspect --format '{{.state}}' 4kq7")
    .option('--pretty', 'print a readable summary')
    .option('--format <format>', 'output format: json, or a Go template', 'json')
    .handle<ListOptions & { pretty?: boolean }>(async ({ connection: { client }, options, args }) => {
      const items = await Promise.all(
        args.map((ref) => client.call('getDeployment', { params: { deployment: ref } })),
      );
      if (options.pretty === true) {
        print(items.map((item) => describeDeployment(item, Date.now())).join('\n\n'));
      } else {
        printObjects(items, options);
      }
    });
  deployment
    .command('logs <deployment>')
    .description('show the logs of a deployment, or of the latest one of a stack or service')
    .examples('swarm deployment logs shop', 'swarm deployment logs --phase migration 4kq7')
    .option('--phase <name>', `show only one phase: ${PHASES.join(', ')}`)
    .handle<{ phase?: string }>(async ({ connection, options, args }) => {
      const only = parseChoice('--phase', options.phase, PHASES);
      const item = await connection.client.call('getDeployment', { params: { deployment: args[0] ?? '' } });
      const phases = item.phases.filter(({ name }) => name === (only ?? name));
      if (only !== undefined && phases.length === 0) {
        throw new SwarmError(
          'not_found',
          `deployment ${shortId(item.id)} has no ${only} phase; omit --phase to show the others`,
        );
      }
      for (const phase of phases) {
        await printPhase(connection, item, phase);
      }
      print(`==> result: ${formatResult(item)}`);
    });
}

const flagValue = (term: string): string => formatTerm(term).replace(' ', '-');

function parseChoice<T extends string>(
  flag: string,
  text: string | undefined,
  choices: readonly T[],
): T | undefined {
  const choice = choices.find((each) => flagValue(each) === flagValue(text ?? ''));
  if (text !== undefined && choice === undefined) {
    throw new SwarmError(
      'invalid_argument',
      `invalid ${flag} "${text}"; use one of ${choices.map(flagValue).join(', ')}`,
    );
  }
  return choice;
}

function rowOf(item: DeploymentView, nowMs: number): string[] {
  const { id, kind, name, state, trigger, by, createdAtMs, endedAtMs = nowMs } = item;
  const times = [ago(createdAtMs, nowMs), formatElapsed(createdAtMs, endedAtMs)];
  return [
    shortId(id),
    kind,
    name,
    formatTerm(state),
    formatTerm(trigger),
    principalName(by),
    ...times,
    formatMessage(item),
  ];
}

/** The nodes store the output, so a part of it can be missing. */
async function printPhase(
  connection: Connection,
  { log }: DeploymentView,
  phase: DeploymentPhase,
): Promise<void> {
  const warn =
    (subject: string) =>
    (error: unknown): void =>
      noteWarnings([`cannot show the log of ${subject}: ${errorMessage(error)}`]);
  print(`==> ${formatPhase(phase, Date.now())}`);
  for (const build of phase.buildIds ?? []) {
    await connection
      .stream('readBuildLog', { params: { build }, query: {} })
      .then((events) => readBuildEvents(events, { onOutput: outputWriter(process.stdout) }))
      .catch(warn(`build ${shortId(build)}`));
  }
  for (const task of phase.taskIds ?? []) {
    await connection.client
      .call('getLogs', { query: { task: [task], previous: true, tail: TASK_LINES_MAX } })
      .then(({ lines }) => lines.forEach(({ text }) => print(`${shortId(task)} | ${text}`)))
      .catch(warn(`task ${shortId(task)}`));
  }
  for (const { atMs, message } of log.filter((line) => line.phase === phase.name)) {
    print(`${new Date(atMs).toISOString()} ${message}`);
  }
}
