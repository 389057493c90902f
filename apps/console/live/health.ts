import type { CheckView, FindingView } from '@skep/contract';
import { isDeepEqual } from '@skep/kernel/deep-equal';
import type { SubjectKind } from '@skep/model';
import type { ViewState } from '@skep/reasons';

export interface HealthReport {
  /** `failed` and `frozen` reports have the last known findings. A `partial` one lacks some. */
  readonly status: 'loading' | 'current' | 'partial' | 'failed' | 'frozen';
  /** Most severe first. */
  readonly findings: readonly FindingView[];
  readonly checks: readonly CheckView[];
  readonly error?: unknown;
}

export interface SubjectHealth {
  readonly findings: readonly FindingView[];
  /** Whether the absence of a finding means that the subject is healthy. */
  readonly isChecked: boolean;
}

export interface Health extends HealthReport {
  readonly subjects: ReadonlyMap<string, SubjectHealth>;
  /** The result keeps its identity until it changes, so that only the affected rows render. */
  readonly of: (kind: SubjectKind, id: string) => SubjectHealth;
}

/** A state with the finding that determines it. */
export interface HealthState extends ViewState {
  readonly finding?: FindingView | undefined;
}

export const SEVERITY_STATES = {
  error: { family: 'bad', glyph: 'failed', label: 'health.error' },
  warning: { family: 'warn', glyph: 'attention', label: 'health.warning' },
  unknown: { family: 'wait', glyph: 'unknown', label: 'health.unknown' },
  info: { family: 'off', glyph: 'pending', label: 'health.info' },
  ok: { family: 'ok', glyph: 'complete', label: 'health.ok' },
} as const satisfies Record<string, ViewState>;

const HEALTHY: SubjectHealth = { findings: [], isChecked: true };
const UNCHECKED: SubjectHealth = { findings: [], isChecked: false };

export const isProblem = ({ severity }: FindingView): boolean =>
  severity === 'error' || severity === 'warning';

/** Excludes hints and normal progress. A hint that names a task explains what that task waits for. */
export const needsExplanation = ({ severity, code, taskId }: FindingView): boolean =>
  severity === 'info' ? taskId !== undefined : code !== 'service.inProgress';

/** Indexes a report by the objects that show each finding: its subject, those that it affects, and their stacks. */
export function indexHealth(report: HealthReport, previous?: Health): Health {
  const isChecked = report.status === 'current';
  const entries = report.findings.flatMap((finding) => keysOf(finding).map((key) => ({ key, finding })));
  const subjects = new Map<string, SubjectHealth>();
  for (const [key, group] of Map.groupBy(entries, (entry) => entry.key)) {
    const last = previous?.subjects.get(key);
    const next = { findings: group.map(({ finding }) => finding), isChecked };
    subjects.set(key, last !== undefined && isDeepEqual(last, next) ? last : next);
  }
  const fallback = isChecked ? HEALTHY : UNCHECKED;
  return { ...report, subjects, of: (kind, id) => subjects.get(`${kind}/${id}`) ?? fallback };
}

function keysOf({ subject, affects }: FindingView): string[] {
  const keys = [subject, ...affects].flatMap(({ kind, id, stack }) =>
    stack === undefined ? `${kind}/${id}` : [`${kind}/${id}`, `stack/${stack}`],
  );
  return [...new Set(keys)];
}

/**
 * Returns the state of a badge. The findings decide whether the object has a problem. `observed` is its stored state or
 * progress, such as "Updating 2/3", and supplies the label.
 */
export function withHealth(observed: ViewState, { findings, isChecked }: SubjectHealth): HealthState {
  const [finding] = findings;
  const namesProblem = observed.family === 'bad' || observed.family === 'warn';
  if (finding !== undefined && isProblem(finding)) {
    const rated = SEVERITY_STATES[finding.severity];
    return {
      ...(namesProblem || observed.family === 'go' ? observed : rated),
      family: rated.family,
      finding,
    };
  }
  if (!isChecked || (finding?.severity === 'unknown' && observed.family === 'ok')) {
    return { ...SEVERITY_STATES.unknown, finding };
  }
  return {
    ...observed,
    family: namesProblem && finding?.severity !== 'info' ? 'wait' : observed.family,
    finding,
  };
}

/** Returns the state of the whole cluster. */
export function overallState({ findings, status }: HealthReport): HealthState {
  return withHealth(SEVERITY_STATES.ok, { findings, isChecked: status === 'current' });
}
