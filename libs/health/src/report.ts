import { errorMessage, type Steps } from '@skep/kernel';
import { FindingSeverity, SubjectKind, type Silence } from '@skep/model';

import type { Check, CheckResult, ClusterState } from './check.ts';
import { keyOf, openAlert, openAlertKeys, type Finding } from './finding.ts';
import { silenceOf } from './silences.ts';
import { CLUSTER } from './subjects.ts';

export interface ReportedFinding extends Finding {
  readonly key: string;
  readonly check: string;
  /** The start time of its reason, or else when it was first observed. */
  readonly sinceMs: number;
  readonly silence?: Silence | undefined;
}

interface CheckStatus {
  readonly name: string;
  readonly status: 'ok' | Exclude<FindingSeverity, 'info'>;
  readonly checked: number;
}

/** The result of all checks. */
export interface HealthReport {
  /** Most severe first. Nodes come before the services that they may have broken. */
  readonly findings: readonly ReportedFinding[];
  /** Peaks of usage that have not lasted long enough to be shown. */
  readonly pending: readonly ReportedFinding[];
  readonly checks: readonly CheckStatus[];
  /** The checks that may have missed a problem. */
  readonly incomplete: ReadonlySet<string>;
  readonly unsettled: ReadonlySet<string>;
  readonly isFrozen: boolean;
  readonly rev: number;
}

/** Runs the checks, each in its own steps. The previous report supplies the start times that the store does not have. */
export function* evaluateInSteps(
  checks: Readonly<Record<string, Check>>,
  state: ClusterState,
  previous?: HealthReport,
): Steps<HealthReport> {
  const { tx, nowMs } = state;
  const earlier = previous === undefined ? [] : [...previous.findings, ...previous.pending];
  const startTimes = new Map(earlier.map(({ key, sinceMs }) => [key, sinceMs]));
  const results: (CheckResult & { readonly name: string })[] = [];
  for (const [name, check] of Object.entries(checks)) {
    results.push({ name, ...(yield* run(name, check, state)) });
    yield;
  }
  const all = results.flatMap(({ name, findings }) =>
    findings.map((finding): ReportedFinding => {
      const key = keyOf(finding);
      const sinceMs = finding.reason.sinceMs ?? startTimes.get(key) ?? openAlert(tx, key)?.atMs ?? nowMs;
      const silence = silenceOf(finding, tx.cluster()?.silences, nowMs);
      return { ...finding, key, check: name, silence, sinceMs: Math.min(sinceMs, nowMs) };
    }),
  );
  const isPending = ({ alert = false, key, sinceMs }: ReportedFinding): boolean =>
    alert && alert.isContinuous === true && nowMs - sinceMs < alert.holdMs && !openAlert(tx, key);
  const findings = all.filter((each) => !isPending(each)).sort(compareFindings);
  const isFrozen = state.quorumLoss !== undefined;
  const incomplete = new Set(
    results.filter((each) => isFrozen || each.isIncomplete === true).map(({ name }) => name),
  );
  return {
    findings,
    pending: all.filter(isPending),
    checks: results.map(({ name, checked }) => ({
      name,
      checked,
      status: statusOf(name, findings, incomplete),
    })),
    incomplete,
    unsettled: new Set(results.flatMap(({ unsettled = [] }) => unsettled)),
    isFrozen,
    rev: tx.logIndex,
  };
}

function statusOf(
  name: string,
  findings: readonly ReportedFinding[],
  incomplete: ReadonlySet<string>,
): CheckStatus['status'] {
  const worst = findings.find(({ check }) => check === name)?.severity ?? 'info';
  return worst !== 'info' ? worst : incomplete.has(name) ? 'unknown' : 'ok';
}

/** Returns a report with only some of its findings, in their order. The status of each check follows them. */
export function withFindings(report: HealthReport, findings: readonly ReportedFinding[]): HealthReport {
  const checks = report.checks.map((check) => ({
    ...check,
    status: statusOf(check.name, findings, report.incomplete),
  }));
  return { ...report, findings, checks };
}

/** A bug in one check must not hide the findings of the others, or resolve an alert. */
function* run(name: string, check: Check, state: ClusterState): Steps<CheckResult> {
  try {
    const result = check(state);
    return 'findings' in result ? result : yield* result;
  } catch (error) {
    const reason = { code: 'check.failed', params: { check: name, error: errorMessage(error) } };
    return {
      checked: 0,
      findings: [{ subject: { ...CLUSTER, id: name }, severity: 'warning', reason }],
      unsettled: openAlertKeys(state.tx),
    };
  }
}

const SEVERITIES = FindingSeverity.options;
const KINDS = SubjectKind.options;

/** The findings of one subject keep the order of the checks. */
function compareFindings(a: Finding, b: Finding): number {
  return (
    SEVERITIES.indexOf(b.severity) - SEVERITIES.indexOf(a.severity) ||
    KINDS.indexOf(a.subject.kind) - KINDS.indexOf(b.subject.kind) ||
    Number(a.subject.name > b.subject.name) - Number(a.subject.name < b.subject.name)
  );
}
