import type { Client } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';
import type { Node, Service, Task } from '@skep/model';
import {
  autoscaleReason,
  conditionReasons,
  dataPathReasons,
  imageWatchReasons,
  isAutoscaleProblem,
  overlayNodeIds,
  taskState,
  livenessReason,
  nodeProblem,
  portConflictReasons,
  explainReason,
  serviceProblem,
  summarise,
  taskFacts,
  taskProblem,
  unprobedNodes,
  type Reason,
  type Reader,
} from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { ignoreNotFound } from '../../connection/errors.ts';
import { terminalLanguage, terminalReader } from '../../terminal/locale.ts';
import { print, printObject } from '../../terminal/output.ts';
import { formatStopped } from '../../terminal/stopped-text.ts';
import { lastLogLines } from '../../wait/last-lines.ts';
import { slotName } from '../../wait/slot-problems.ts';
import { domainProblems, serviceCertificateProblems } from '../certificate/problems.ts';
import type { Command } from '../command.ts';
import { formatNodeNames } from '../doctor/network.ts';
import { findTask } from '../task/find-task.ts';
import { autoscaleStatusOf } from './autoscale-status.ts';
import { renderReport, type Report } from './report.ts';
import { domainRouteProblems, serviceRouteProblems } from './route-problems.ts';
import { findStack, stackFindings, type FoundStack } from './stack-findings.ts';

const LOG_LINES = 20;
const DATA_PATH_FINDINGS_MAX = 8;
const STATE_NAMES: Readonly<Record<string, string>> = {
  'service.zero': '0 replicas',
  'service.jobRunning': 'job running',
};

/** An object's problem, and the task that shows its cause. */
interface Diagnosis {
  readonly name: string;
  readonly finding: Reason | undefined;
  readonly task?: Task | undefined;
  /** Set if the object is not running normally. */
  readonly state?: string | undefined;
  /** How to leave that state. */
  readonly hint?: string;
  /** The nodes whose data path it depends on. */
  readonly overlayIds: ReadonlySet<string>;
  /** Further conditions of a node. */
  readonly others?: readonly Reason[];
  /** The state of a service's autoscaler, if it is not a problem. */
  readonly scaling?: Reason | undefined;
}

interface Context {
  readonly nodes: readonly Node[];
  readonly nowMs: number;
  readonly reader: Reader;
}

/** Registers `swarm why`, which prints the console's diagnosis with the last log lines. */
export function registerWhy(program: Command): void {
  program
    .command('why <name>')
    .description('diagnose a service, stack, task, node or domain, and suggest a fix')
    .examples('swarm why web', 'swarm why shop', 'swarm why web.1', 'swarm why --format json worker-2')
    .option(
      '--format <format>',
      "output format: text, json, or a Go template such as '{{.why.headline}}'",
      'text',
    )
    .handle<{ readonly format: string }>(async ({ connection, options, args }) => {
      const nowMs = Date.now();
      const reader = terminalReader(nowMs);
      const nodes = (await connection.client.call('listNodes', {})).items;
      const name = args[0] ?? '';
      const context = { nodes, nowMs, reader };
      const service = await connection.client
        .call('getService', { params: { service: name } })
        .catch(ignoreNotFound);
      // The name of a stack ranks below those of services and nodes, and above ID prefixes.
      const isTaken =
        service?.spec.name === name ||
        nodes.some((node) => [node.spec.name, node.description?.hostname].includes(name));
      const stack = isTaken ? undefined : await findStack(connection.client, name);
      const report =
        stack === undefined
          ? await toReport(
              connection,
              await (service === undefined
                ? diagnose(connection, name, context)
                : diagnoseService(connection, service, context)),
              context,
            )
          : await stackReport(connection, name, stack, context);
      if (options.format === 'text') {
        print(renderReport(report, reader, nowMs));
      } else {
        printObject(report, options.format);
      }
    });
}

async function toReport(
  connection: Connection,
  found: Diagnosis,
  { nodes, reader }: Context,
): Promise<Report> {
  const diagnosis = withDataPath(found, nodes);
  return defined<Report>({
    ...(await buildReport(connection, diagnosis, nodes, reader)),
    autoscaling: diagnosis.scaling && explainReason(diagnosis.scaling, reader).headline,
    hint: diagnosis.hint,
  });
}

/** Diagnoses a stack and each of its services. */
async function stackReport(
  connection: Connection,
  name: string,
  { stack, services }: FoundStack,
  context: Context,
): Promise<Report> {
  const reports: Report[] = [];
  for (const service of services) {
    reports.push(await toReport(connection, await diagnoseService(connection, service, context), context));
  }
  const failing = reports.filter(({ why }) => why !== undefined).length;
  const params = { self: name, count: String(failing), total: String(reports.length) };
  const [why, ...others] = [
    ...(stack === undefined ? [] : stackFindings(stack)),
    ...(failing === 0 ? [] : [{ code: 'stack.services', params }]),
  ].map((finding) => explainReason(finding, context.reader));
  const isStopped = services.some(({ stopped }) => stopped !== undefined);
  const isDeploying = stack?.deployment?.state === 'inProgress';
  return defined({
    name,
    why,
    others: others.length === 0 ? undefined : others,
    state: why !== undefined ? undefined : isStopped ? 'stopped' : isDeploying ? 'deploying' : undefined,
    services: reports,
  });
}

/** Diagnoses the task, node or domain with this name, in that order. */
async function diagnose(connection: Connection, name: string, { nodes, nowMs }: Context): Promise<Diagnosis> {
  const task = await findTask(connection, name, { isRunning: false }).catch(ignoreNotFound);
  if (task !== undefined) {
    const nodeOf = (id?: string): Node | undefined => nodes.find((node) => node.id === id);
    const finding = taskProblem(taskFacts(task), nodeOf, nowMs);
    const state = stateOf(taskState(taskFacts(task), nodeOf(task.nodeId)));
    return { name: slotName(task), finding, task, state, overlayIds: overlayNodeIds([task]) };
  }
  const node = await connection.client.call('getNode', { params: { node: name } }).catch(ignoreNotFound);
  if (node === undefined) {
    const routes = await domainRouteProblems(connection.client, name);
    const certificates = await domainProblems(connection.client, name.replace(/\/.*/, ''));
    if (routes !== undefined || certificates !== undefined) {
      const problems = [...(routes ?? []), ...(certificates ?? [])];
      return { name, finding: problems[0], others: problems.slice(1), overlayIds: new Set() };
    }
    throw new SwarmError(
      'not_found',
      `no service, stack, task or node named "${name}"; see "swarm service ls", "swarm stack ls", "swarm ps" and "swarm node ls"`,
    );
  }
  const cluster =
    node.status.state === 'disconnected' ? await connection.client.call('getCluster', {}) : undefined;
  const finding = nodeProblem(node, nodes, cluster?.failover);
  const liveness = livenessReason(node, cluster?.failover);
  const others = (liveness === undefined ? conditionReasons(node) : [liveness]).filter(
    ({ code }) => code !== finding?.code,
  );
  return { name: node.description?.hostname ?? node.id, finding, others, overlayIds: new Set([node.id]) };
}

async function diagnoseService(
  { client }: Connection,
  service: Service,
  { nodes, nowMs }: Context,
): Promise<Diagnosis> {
  if (service.stopped !== undefined) {
    const hint = formatStopped(service);
    return { name: service.spec.name, finding: undefined, state: 'stopped', hint, overlayIds: new Set() };
  }
  const { items } = await client.call('listTasks', { query: { service: [service.id], limit: 10_000 } });
  const nodeOf = (id: string): Node | undefined => nodes.find((node) => node.id === id);
  const summary = summarise(service, items.map(taskFacts), nodeOf, nowMs);
  const task = items.find(({ id }) => id === summary.culprit?.id);
  const problem = serviceProblem(service, summary, nodeOf);
  const routes = await serviceRouteProblems(client, service);
  const autoscaler = await autoscaleStatusOf(client, service);
  const scaling = autoscaler && autoscaleReason(autoscaler);
  const isScalingProblem = autoscaler !== undefined && isAutoscaleProblem(autoscaler);
  // The service's own state explains a lack of tasks.
  const further = [
    ...routes.filter(({ code }) => code !== 'domain.noTasks'),
    ...(await serviceCertificateProblems(client, service)),
    ...imageWatchReasons(service),
    ...(scaling !== undefined && isScalingProblem ? [scaling] : []),
  ];
  const [conflict, ...others] = [...portConflictReasons(service, nodes), ...further];
  const base = {
    name: service.spec.name,
    state: stateOf(summary.state),
    overlayIds: overlayNodeIds(items),
    scaling: isScalingProblem ? undefined : scaling,
  };
  return problem === undefined && conflict !== undefined
    ? { ...base, finding: conflict, others }
    : { ...base, finding: problem, task, others: further };
}

function stateOf({ family, label }: { readonly family: string; readonly label: string }): string | undefined {
  return family === 'ok' ? undefined : (STATE_NAMES[label] ?? label.slice(label.indexOf('.') + 1));
}

/** Adds the data path failures that affect the object. Tasks can be running and still be unreachable. */
function withDataPath(diagnosis: Diagnosis, nodes: readonly Node[]): Diagnosis {
  const existing = [
    ...(diagnosis.finding === undefined ? [] : [diagnosis.finding]),
    ...(diagnosis.others ?? []),
  ];
  const failures = dataPathReasons(diagnosis.overlayIds, nodes).filter(
    ({ code, params }) =>
      !existing.some((each) => each.code === code && each.params['node'] === params['node']),
  );
  const [finding, ...others] = [...existing, ...failures.slice(0, DATA_PATH_FINDINGS_MAX)];
  return {
    ...diagnosis,
    finding,
    others,
    task: diagnosis.finding === undefined ? undefined : diagnosis.task,
  };
}

async function buildReport(
  connection: Connection,
  { name, finding, task, others = [], state, overlayIds }: Diagnosis,
  nodes: readonly Node[],
  reader: Reader,
): Promise<Report> {
  if (finding === undefined) {
    const unchecked = await uncheckedOf(connection.client, { ids: overlayIds, nodes }, reader);
    return defined({ name, state, unchecked: unchecked.length === 0 ? undefined : unchecked });
  }
  const report = defined<Report>({
    name,
    why: explainReason(finding, reader),
    others: others.length === 0 ? undefined : others.map((each) => explainReason(each, reader)),
  });
  if (task === undefined) {
    return report;
  }
  const { container, err } = task.status;
  // A task that never had a container has no logs.
  const hasRun = container?.containerId !== undefined || task.loop?.exitCode !== undefined;
  return defined({
    ...report,
    task: task.id,
    exitCode: container?.exitCode,
    error: err,
    lines: hasRun ? await lastLogLines(connection, task, LOG_LINES) : [],
    placement: task.status.state === 'pending' ? await placementOf(connection, task) : undefined,
  });
}

/** Returns the per-node reasons of a pending task, or undefined on older managers. */
async function placementOf({ client }: Connection, task: Task): Promise<Report['placement']> {
  const headers = { 'accept-language': terminalLanguage() };
  const explained = await client
    .call('explainTask', { params: { task: task.id }, headers })
    .catch(ignoreNotFound);
  return explained?.placement;
}

/** Lists what `swarm why` could not verify for an object that runs on the nodes `ids`. */
async function uncheckedOf(
  client: Client,
  { ids, nodes }: { readonly ids: ReadonlySet<string>; readonly nodes: readonly Node[] },
  { texts: { labels } }: Reader,
): Promise<string[]> {
  const unprobed = unprobedNodes(nodes).filter(({ id }) => ids.has(id));
  const { hasQuorum } = await client.call('getRaft', {});
  return [
    ...(hasQuorum ? [] : [labels.uncheckedQuorum]),
    ...(unprobed.length === 0
      ? []
      : [labels.uncheckedDataPath.replace('{nodes}', () => formatNodeNames(unprobed))]),
  ];
}
