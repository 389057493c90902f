import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

import type { BuildCall, BuildReport, CheckWarning } from '../../engine/api/build-report.ts';
import { linesOf, type SourceFile } from './build-failure.ts';
import type { BuildProgress } from './build-progress.ts';

/** The metadata of a result without an image. The client formats it. */
export type CallResult = Readonly<Record<string, Uint8Array>>;

type Lines = CheckWarning['lines'];

const CALLS: ReadonlyMap<string, BuildCall> = new Map([
  ['frontend.lint', 'check'],
  ['frontend.outline', 'outline'],
  ['frontend.targets', 'targets'],
]);
/** Each warning carries a copy of the Dockerfile, and clients limit the size of a message. */
const SOURCE_BYTES_MAX = 2 * 1024 * 1024;

/** Returns undefined for an ordinary build. @throws SwarmError `unimplemented` */
export function parseCall(requestId: string | undefined): BuildCall | undefined {
  if (requestId !== undefined && !CALLS.has(requestId)) {
    const name = requestId.replace(/^frontend\./, '').slice(0, 50);
    throw new SwarmError(
      'unimplemented',
      `--call=${name} is not supported: use build, check, outline or targets`,
    );
  }
  return CALLS.get(requestId ?? '');
}

export function toCallResult(report: BuildReport, filename: string): CallResult {
  const hasFailed = 'warnings' in report && (report.warnings.length > 0 || report.error !== undefined);
  const omitEmpty = (_key: string, value: unknown): unknown =>
    value === '' || value === false ? undefined : value;
  return {
    version: Buffer.from('1.0.0'),
    'result.json': Buffer.from(JSON.stringify(toJson(report, filename), omitEmpty, 2)),
    'result.statuscode': Buffer.from(hasFailed ? '1' : '0'),
  };
}

/** Shows the warnings of an ordinary build. */
export function showWarnings(
  progress: BuildProgress,
  warnings: readonly CheckWarning[],
  file: SourceFile,
): void {
  if (warnings.length === 0) {
    return;
  }
  const info = { filename: file.name, data: Buffer.from(file.text) };
  const step = progress.begin(`[internal] check ${file.name}`);
  for (const { rule, message, description, lines } of warnings) {
    step.warn(`${rule}: ${message} (line ${lines[0]})`, {
      detail: [Buffer.from(description)],
      url: ruleUrl(rule),
      ...(info.data.length * warnings.length > SOURCE_BYTES_MAX ? {} : { info, ...locationOf(lines) }),
    });
  }
  step.end();
}

function toJson(report: BuildReport, filename: string): object {
  const data = Buffer.from(report.text).toString('base64');
  if ('targets' in report) {
    return { targets: withLocations(report.targets), sources: [data] };
  }
  if ('outline' in report) {
    const { args, secrets, ssh } = report.outline;
    return {
      ...report.outline,
      args: withLocations(args),
      secrets: withLocations(secrets),
      ssh: withLocations(ssh),
      sources: [data],
    };
  }
  const { error } = report;
  const lines = isSwarmError(error) ? linesOf(error.details['lines']) : undefined;
  const warnings = report.warnings.map(({ rule, message, ...rest }) => ({
    ruleName: rule,
    url: ruleUrl(rule),
    detail: message,
    ...rest,
  }));
  return {
    warnings: withLocations(warnings) ?? null,
    sources: [{ filename, language: 'Dockerfile', data }],
    buildError:
      error === undefined
        ? undefined
        : { message: errorMessage(error), location: lines && locationOf(lines) },
  };
}

function withLocations(items: readonly { readonly lines: Lines }[]): readonly object[] | undefined {
  return items.length === 0
    ? undefined
    : items.map(({ lines, ...rest }) => ({ ...rest, location: locationOf(lines) }));
}

function locationOf([first, last]: Lines): { readonly ranges: Record<'start' | 'end', { line: number }>[] } {
  return { ranges: [{ start: { line: first }, end: { line: last } }] };
}

/** Docker documents every rule but one. */
function ruleUrl(rule: string): string {
  const page = rule.replaceAll(/\B(?=[A-Z][a-z])/g, '-').toLowerCase();
  return rule === 'InvalidBaseImagePlatform' ? '' : `https://docs.docker.com/go/dockerfile/rule/${page}/`;
}
