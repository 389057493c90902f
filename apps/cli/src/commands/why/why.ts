import type { FindingView, WhyView, Client } from '@skep/contract';
import { defined, isSwarmError } from '@skep/kernel';
import type { AutoscaleStatus, Service } from '@skep/model';
import { hasAutoscaleLabels } from '@skep/model/autoscale-labels';
import { autoscaleReason, explainReason, type Reader } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { isFailure, namedHeadline, readFindings, type Health } from '../../connection/findings.ts';
import { terminalReader } from '../../terminal/locale.ts';
import { print, printObject } from '../../terminal/output.ts';
import { lastLogLinesOf } from '../../wait/last-lines.ts';
import type { Command } from '../command.ts';
import { renderReport, type Report } from './report.ts';
import { findTarget, serviceTarget, type Target } from './target.ts';

const LOG_LINES = 20;

/** These findings mean that those of any object can be incomplete. */
const INCOMPLETE: ReadonlySet<string> = new Set(['check.failed', 'cluster.notLeader']);

interface Context {
  readonly connection: Connection;
  /** Why the findings can be incomplete. */
  readonly gaps: readonly string[];
  readonly reader: Reader;
}

/** Registers `swarm why`, which prints the findings of one object with the last log lines. */
export function registerWhy(program: Command): void {
  program
    .command('why <name>')
    .description('diagnose a service, stack, task, node, domain, volume or other object, and suggest a fix')
    .examples(
      'swarm why web',
      'swarm why web.1',
      'swarm why backup',
      'swarm why cluster',
      'swarm why --format json worker-2',
    )
    .option(
      '--format <format>',
      "output format: text, json, or a Go template such as '{{.why.headline}}'",
      'text',
    )
    .handle<{ readonly format: string }>(async ({ connection, options, args: [name = ''] }) => {
      const nowMs = Date.now();
      const reader = terminalReader(nowMs);
      const health = await readFindings(connection.client);
      const context = { connection, reader, gaps: gapsOf(health, reader) };
      const target = await findTarget(connection, name, health.items);
      const build = target.services === undefined ? objectReport : stackReport;
      const report = await build(target, await findingsOf(target, context), context);
      if (options.format === 'text') {
        print(renderReport(report, reader, nowMs));
      } else {
        printObject(report, options.format);
      }
    });
}

function gapsOf(health: Health, { texts }: Reader): string[] {
  return health.isFrozen
    ? [texts.labels.uncheckedQuorum]
    : health.items.filter(({ code }) => INCOMPLETE.has(code)).map(({ headline }) => headline);
}

/** The manager applies the filter, because it truncates the objects that a finding affects. */
async function findingsOf(
  { filter, check }: Target,
  { connection }: Context,
): Promise<readonly FindingView[]> {
  const items = filter === undefined ? [] : (await readFindings(connection.client, filter)).items;
  return items.filter((each) => check === undefined || each.check === check);
}

const nonEmpty = <T extends { readonly length: number }>(value: T): T | undefined =>
  value.length === 0 ? undefined : value;

/** Sorts findings into the fields of a report. The object's `why` is more recent than its finding, and replaces it. */
function arrange(
  { name, explained = {} }: Target,
  findings: readonly FindingView[],
  gaps: readonly string[],
): Omit<Report, 'findings'> {
  const sameCode = findings.filter(({ code }) => code === explained.why?.code);
  const replaced = sameCode.find(({ headline }) => headline === explained.why?.headline) ?? sameCode[0];
  const shown = findings
    .filter((finding) => finding !== replaced)
    .map((each) => (each.subject.name === name ? each : { ...each, headline: namedHeadline(each) }));
  const [why, ...others] = [explained.why ?? [], shown.filter(isFailure).map(whyOf)].flat();
  const hints = shown
    .filter(({ severity }) => severity === 'info')
    .flatMap(({ headline, next, command }) => [`${headline} ${next}`, ...(command ? [`  ${command}`] : [])]);
  const unknown = shown.filter(({ severity }) => severity === 'unknown').map(({ headline }) => headline);
  return defined({
    name,
    why,
    others: nonEmpty(others),
    state: why === undefined ? explained.state : undefined,
    hint: nonEmpty(hints.join('\n')),
    unchecked: nonEmpty([...new Set([...gaps, ...unknown])]),
  });
}

function whyOf({ code, headline, sinceMs, next, command }: FindingView): WhyView {
  return defined({ code, headline, sinceMs, next, command });
}

async function objectReport(
  target: Target,
  findings: readonly FindingView[],
  context: Context,
): Promise<Report> {
  const { connection, gaps, reader } = context;
  const isScalingShown = findings.some(({ check }) => check === 'autoscaling');
  const scaling =
    target.service && !isScalingShown
      ? await autoscaleStatusOf(connection.client, target.service)
      : undefined;
  return defined<Report>({
    ...arrange(target, findings, gaps),
    ...(await taskDetails(connection, target)),
    autoscaling: scaling && explainReason(autoscaleReason(scaling), reader).headline,
    findings,
  });
}

async function taskDetails(connection: Connection, { explained = {} }: Target): Promise<Partial<Report>> {
  const { why, taskId, exit, error, lines = [], placement } = explained;
  if (why === undefined || taskId === undefined) {
    return {};
  }
  const logs = nonEmpty(lines) ?? (await lastLogLinesOf(connection, taskId, LOG_LINES));
  return defined({ task: taskId, exitCode: exit?.code, error, lines: logs, placement });
}

/** Shows each finding under the services that it concerns, or else under the stack. */
async function stackReport(
  target: Target,
  findings: readonly FindingView[],
  context: Context,
): Promise<Report> {
  const services: Report[] = [];
  for (const service of target.services ?? []) {
    const member = await serviceTarget(context.connection.client, service);
    const found = (await findingsOf(member, context)).filter(({ subject }) => subject.kind !== 'stack');
    services.push(await objectReport(member, found, { ...context, gaps: [] }));
  }
  const shown = new Set(services.flatMap((service) => service.findings).map(({ id }) => id));
  const own = arrange(
    target,
    findings.filter(({ id }) => !shown.has(id)),
    context.gaps,
  );
  const count = services.filter(({ why }) => why !== undefined).length;
  const params = { self: target.name, count: String(count), total: String(services.length) };
  const summary = count === 0 ? [] : explainReason({ code: 'stack.services', params }, context.reader);
  const [why, ...others] = [own.why ?? [], own.others ?? [], summary].flat();
  return defined({ ...own, why, others: nonEmpty(others), services, findings });
}

/** Returns undefined without autoscaling, and if the manager has no leader. The diagnosis reports the latter. */
async function autoscaleStatusOf(
  client: Client,
  { id, spec }: Service,
): Promise<AutoscaleStatus | undefined> {
  try {
    return hasAutoscaleLabels(spec)
      ? await client.call('getAutoscaler', { params: { service: id } })
      : undefined;
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
    return undefined;
  }
}
