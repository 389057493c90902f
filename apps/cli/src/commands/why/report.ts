import type { ExplainView } from '@skep/contract';
import { formatDurationMs } from '@skep/kernel';
import { exitMeaning, groupByLacks, type Reader, type Why } from '@skep/reasons';

/** The result of `swarm why` for a service, stack, task or node. */
export interface Report {
  readonly name: string;
  /** Absent if no failure was found. */
  readonly why?: Why;
  /** Further conditions of a node. */
  readonly others?: readonly Why[];
  /** Without `why`: the state of an object that has not failed but is not running, such as `starting`. */
  readonly state?: string;
  /** Without `why`: how to leave that state. */
  readonly hint?: string;
  /** Without `why`: what could not be verified. */
  readonly unchecked?: readonly string[];
  /** The state of a service's autoscaler, if it is not a problem. */
  readonly autoscaling?: string;
  readonly task?: string;
  readonly exitCode?: number;
  readonly error?: string;
  readonly lines?: readonly string[];
  /** Per-node scheduling reasons of a pending task. */
  readonly placement?: ExplainView['placement'];
  /** The reports of a stack's services. */
  readonly services?: readonly Report[];
}

type Row = readonly [label: string, value: string | undefined];

/** Limits on the rows of nodes and the names per row. The remainder is shown as a count. */
const NODE_LINES_MAX = 12;
const NAMES_MAX = 4;

/** Renders a report as text. */
export function renderReport(report: Report, reader: Reader, nowMs: number): string {
  const noted = (report.services ?? []).filter(hasRemark);
  return [report, ...noted].map((each) => renderObject(each, reader, nowMs)).join('\n\n');
}

const hasRemark = ({ why, state, unchecked }: Report): boolean => (why ?? state ?? unchecked) !== undefined;

function renderObject(report: Report, reader: Reader, nowMs: number): string {
  const { name, why, exitCode, error, lines = [], placement } = report;
  const { labels } = reader.texts;
  if (why === undefined) {
    return withoutFailure(report, reader);
  }
  const { headline, sinceMs, next, command } = why;
  const meaning = exitCode === undefined ? undefined : exitMeaning(exitCode, reader.texts);
  const age = sinceMs === undefined ? '' : formatDurationMs(Math.max(0, nowMs - sinceMs));
  const rows: readonly Row[] = [
    [labels.since, sinceMs === undefined ? undefined : `${reader.time(sinceMs)} (${age})`],
    [labels.exit, meaning === undefined ? undefined : `${String(exitCode)}, ${meaning}`],
    [labels.raw, error],
    [labels.next, next],
    ['', command],
    [labels.change, placement?.change === command ? undefined : placement?.change],
  ];
  return [
    `${name}${labels.colon}${headline}`,
    ...columns(rows, '  '),
    ...section(labels.nodes, columns(nodeRows(placement, reader), '    ')),
    ...section(
      labels.lines,
      lines.map((line) => `    ${line}`),
    ),
    ...(report.others ?? []).map((other) => renderReport({ name, why: other }, reader, nowMs)),
  ].join('\n');
}

function withoutFailure(
  { name, state, unchecked = [], autoscaling, hint, services = [] }: Report,
  { texts: { labels } }: Reader,
): string {
  const running = unchecked.length === 0 && !services.some(hasRemark) ? labels.noIssues : labels.noFailure;
  const headline = state === undefined ? running : labels.notRunning.replace('{state}', state);
  const notes = [hint, autoscaling, ...unchecked].filter((line) => line !== undefined);
  return [`${name}${labels.colon}${headline}`, ...notes.map((line) => `  ${line}`)].join('\n');
}

function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`  ${title}`, ...lines];
}

function columns(rows: readonly Row[], indent: string): string[] {
  const shown = rows.filter(([, value]) => value !== undefined && value !== '');
  const width = Math.max(...shown.map(([label]) => label.length));
  return shown.map(([label, value = '']) => `${indent}${label.padEnd(width)}  ${value}`);
}

function nodeRows(placement: Report['placement'], { texts }: Reader): Row[] {
  const more = (count: number): string => texts.labels.more.replace('{count}', String(count));
  const groups = groupByLacks(
    (placement?.nodes ?? []).map(({ name, reasons }) => ({ name, lacks: reasons })),
  );
  const rows = groups.slice(0, NODE_LINES_MAX).map(({ nodes, lacks }): Row => {
    const rest = nodes.length - NAMES_MAX;
    const names = nodes.slice(0, NAMES_MAX).join(', ');
    return [rest > 0 ? `${names} ${more(rest)}` : names, lacks.join(' ')];
  });
  const omitted = groups.slice(NODE_LINES_MAX).flatMap(({ nodes }) => nodes).length;
  return omitted === 0 ? rows : [...rows, ['…', more(omitted)]];
}
