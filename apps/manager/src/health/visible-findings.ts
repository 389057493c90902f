import { withFindings, type HealthReport, type ReportedFinding } from '@skep/health';
import { defined } from '@skep/kernel';
import type { Subject } from '@skep/model';
import type { Reason } from '@skep/reasons';
import {
  canSee,
  canSeeHost,
  canSeeStack,
  canSeeUnowned,
  hideNames,
  isFiltered,
  type ReadTx,
} from '@skep/store';

import type { Principal } from '../access/principal.ts';

const seesNetwork = (tx: ReadTx, name: string): boolean =>
  tx.byName('network', name) !== undefined || canSee(tx, name);

const seesCertificate = (tx: ReadTx, name: string): boolean =>
  canSeeUnowned(tx) || tx.list('certificate').some((certificate) => certificate.name === name);

/** Whether a view shows the subject of a finding. Undefined for the cluster's own objects, which every reader sees. */
export function seesSubject(tx: ReadTx, { kind, name, stack }: Omit<Subject, 'id'>): boolean | undefined {
  const owner = stack === '' ? undefined : stack;
  switch (kind) {
    case 'service':
      return canSee(tx, name);
    case 'stack':
      return canSeeStack(tx, name);
    case 'network':
      return seesNetwork(tx, name);
    case 'volume':
      return owner === undefined ? canSee(tx, name) : canSeeStack(tx, owner);
    case 'domain':
      return canSeeHost(tx, name.split('/')[0] ?? '');
    case 'certificate':
      return seesCertificate(tx, name);
    case 'backup':
      return owner === undefined ? undefined : canSeeStack(tx, owner);
    case 'cluster':
    case 'host':
    case 'node':
    case 'channel':
      return undefined;
  }
}

function withHiddenNames(tx: ReadTx, reason: Reason): Reason {
  const params = Object.entries(reason.params).map(([name, value]) => [
    name,
    typeof value === 'string' ? hideNames(tx, value) : value,
  ]);
  return defined({
    ...reason,
    params: Object.fromEntries(params) as Reason['params'],
    cause: reason.cause && withHiddenNames(tx, reason.cause),
    notes: reason.notes?.map((note) => withHiddenNames(tx, note)),
  });
}

function visibleFinding(tx: ReadTx, finding: ReportedFinding): ReportedFinding[] {
  const isVisible = seesSubject(tx, finding.subject);
  if (isVisible === false) {
    return [];
  }
  const affects = finding.affects?.filter((subject) => seesSubject(tx, subject) !== false);
  const isOfCluster = isVisible === undefined && !canSeeUnowned(tx);
  return [
    defined({
      ...finding,
      affects,
      key: isOfCluster ? hideNames(tx, finding.key) : finding.key,
      reason: isOfCluster ? withHiddenNames(tx, finding.reason) : finding.reason,
      taskId: tx.get('task', finding.taskId ?? '')?.id,
    }),
  ];
}

/** Removes the findings of other projects and of other users' client certificates, and hides the names of other projects. */
export function visibleReport(
  tx: ReadTx,
  report: HealthReport,
  { role, userId, tokenId }: Principal,
): HealthReport {
  const findings = report.findings.flatMap((finding) => {
    const token = finding.subject.kind === 'certificate' ? tx.get('apiToken', finding.subject.id) : undefined;
    if (token !== undefined) {
      return role === 'admin' || token.ownerId === userId || token.id === tokenId ? [finding] : [];
    }
    return isFiltered(tx) ? visibleFinding(tx, finding) : [finding];
  });
  return withFindings(report, findings);
}
