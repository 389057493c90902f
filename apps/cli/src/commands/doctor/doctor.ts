import type { Client, FindingView } from '@skep/contract';

import type { Connection } from '../../connection/connection.ts';
import { isFailure, namedHeadline } from '../../connection/findings.ts';
import { ago, compileFormat, print, printObjects } from '../../terminal/output.ts';
import { lastLogLinesOf } from '../../wait/last-lines.ts';
import type { Command } from '../command.ts';
import { collectSections, type Section } from './collect.ts';

const UNKNOWN = '??? ';
const LOG_LINES = 3;
/** The number of findings per check whose logs are read. */
const LOGS_MAX = 10;

/** Section names that differ from the name of the check. */
const TITLES: Readonly<Record<string, string>> = {
  'cluster.caRotation': 'CA rotation',
  'cluster.caRotating': 'CA rotation',
  'setting.masking': 'access',
  'setting.ipv6': 'network',
  'setting.logLimit': 'logs',
};

/** Describes a check that has passed. */
const SUMMARIES: Readonly<Record<string, (count: string, client: Client) => string | Promise<string>>> = {
  managers: async (_count, client) => (await client.call('getRaft', {})).summary,
  nodes: (count) => `all ${count} ready`,
  'data path': (count) => `small and full-size probes pass between ${count} nodes`,
  services: (count) => `all ${count} healthy`,
  certificates: (count) => `all ${count} valid`,
  volumes: (count) => `${count} bound to services, none unavailable`,
  backups: async (_count, client) => {
    const { items } = await client.call('listBackups', {});
    const last = items.find(({ error, isUnfinished }) => error === undefined && isUnfinished !== true);
    return `last backup completed ${ago(last?.endedAtMs, Date.now())}`;
  },
  'history database': () => 'ok',
};

export function registerDoctor(program: Command): void {
  program
    .command('doctor')
    .description('check the health of this host and the cluster; exit with code 1 if a check fails')
    .examples('swarm doctor', "swarm doctor --format '{{.severity}} {{.subject.name}} {{.code}}'")
    .option('--format <format>', 'output format: text, json, or a Go template for each finding', 'text')
    .handle<{ readonly format: string }>(async ({ connection, options }) => {
      if (options.format !== 'text' && options.format !== 'json') {
        // Rejects an invalid template even if there are no findings.
        compileFormat(options.format);
      }
      const sections = await collectSections(connection);
      const findings = sections.flatMap((section) => section.findings);
      if (options.format === 'text') {
        const lines = await Promise.all(sections.map((section) => formatSection(connection, section)));
        print(lines.flat().join('\n'));
      } else {
        printObjects(findings, options);
      }
      process.exitCode = findings.some((each) => isFailure(each) || lacksTasks(each)) ? 1 : 0;
    });
}

/** A service that is starting has not failed, but scripts rely on exit code 0 only when all tasks are running. */
function lacksTasks({ check, severity }: FindingView): boolean {
  return check === 'services' && severity === 'unknown';
}

async function formatSection(connection: Connection, section: Section): Promise<string[]> {
  const { name, status, checked, findings } = section;
  const lines = await Promise.all(
    findings.map(async (finding, index) => {
      const taskId = index < LOGS_MAX && isFailure(finding) ? finding.taskId : undefined;
      return formatFinding(finding, await lastLogLinesOf(connection, taskId, LOG_LINES));
    }),
  );
  if (checked === 0 || findings.some(({ severity }) => severity !== 'info')) {
    return lines;
  }
  if (status === 'unknown') {
    return [`${UNKNOWN} ${name}: not fully checked; see the state of the managers`, ...lines];
  }
  return status === 'ok' ? [`ok   ${name}: ${await summaryOf(connection, section)}`, ...lines] : lines;
}

async function summaryOf({ client }: Connection, { name, checked, summary }: Section): Promise<string> {
  const count = String(checked);
  const text = summary ?? (await Promise.resolve(SUMMARIES[name]?.(count, client)).catch(() => undefined));
  return text ?? `${count} checked, no problems found`;
}

function formatFinding(finding: FindingView, logLines: readonly string[]): string {
  const { severity, check, code, next, command, silence } = finding;
  const marker = isFailure(finding) ? 'BAD ' : severity === 'info' ? 'hint' : UNKNOWN;
  const first = `${marker} ${TITLES[code] ?? check}: ${namedHeadline(finding)}`;
  const silenced =
    silence === undefined
      ? []
      : `Silenced by ${silence.createdBy} until ${new Date(silence.expiresAtMs).toISOString()}: ${silence.reason}`;
  const lines = [first, silenced, next, command ?? [], logLines.map((line) => `| ${line}`)].flat();
  return lines.join('\n').replaceAll('\n', '\n       ');
}
