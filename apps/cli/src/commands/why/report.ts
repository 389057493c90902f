import type { ExplainView, FindingView, WhyView } from '@skep/contract';
import { formatDurationMs } from '@skep/kernel';
import { exitMeaning, groupByLacks, type Reader } from '@skep/reasons';

/** The result of `swarm why`. */
export interface Report {
  readonly name: string;
  /** Absent if no failure was found. */
  readonly why?: WhyView;
  /** Further failures. */
  readonly others?: readonly WhyView[];
  /** Without `why`: the state of an object that has not failed but is not running, such as `starting`. */
  readonly state?: string;
  /** Advice, such as how to leave that state. */
  readonly hint?: string;
  /** What could not be verified. */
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
  readonly findings: readonly FindingView[];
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

const hasRemark = ({ why, state, hint, unchecked }: Report): boolean =>
  (why ?? state ?? hint ?? unchecked) !== undefined;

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
    ...(report.others ?? []).map((other) => renderReport({ name, why: other, findings: [] }, reader, nowMs)),
    ...notesOf(report),
  ].join('\n');
}

function withoutFailure(report: Report, { texts: { labels } }: Reader): string {
  const { name, state, services = [] } = report;
  const running = [report, ...services].some(hasRemark) ? labels.noFailure : labels.noIssues;
  const headline = state === undefined ? running : labels.notRunning.replace('{state}', state);
  return [`${name}${labels.colon}${headline}`, ...notesOf(report)].join('\n');
}

function notesOf({ hint, autoscaling, unchecked = [] }: Report): string[] {
  return [hint?.split('\n') ?? [], autoscaling ?? [], unchecked].flat().map((line) => `  ${line}`);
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
