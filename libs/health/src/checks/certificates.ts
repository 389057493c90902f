import { isFromFuture, type Steps } from '@skep/kernel';
import { CERTIFICATE_BACKDATE_MS, type Node, type Subject } from '@skep/model';
import { usedCertificates } from '@skep/orchestrator';
import { ownerNameOf } from '@skep/orchestrator/admin/access/access';
import { activeDockerListener, isCurrentCertificate } from '@skep/orchestrator/admin/access/docker-listener';
import { caRotationProgress } from '@skep/orchestrator/admin/cluster/ca-rotation';
import { certificateProblem, clientCertificateProblem, dockerCaProblem, formatNames } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import { domainStatesInSteps, domainSubjects } from '../domains/domain-states.ts';
import type { Finding } from '../finding.ts';
import { nodeSubject } from '../subjects.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../time.ts';
import { dockerListenerFindings } from './manager-probes.ts';

const CA_WARNING_MS = 30 * DAY_MS;
/** Nodes renew their certificate at half of its lifetime. With less than this fraction left, renewal is failing. */
const LIFETIME_LEFT_MIN = 0.25;
/** The leader retries a failed issuance, and new DNS records take time to appear. */
const ISSUANCE_HOLD_MS = 15 * MINUTE_MS;

const subjectOf = (id: string, name: string): Subject => ({ kind: 'certificate', id, name });
const daysOf = (durationMs: number): string => String(Math.max(0, Math.floor(durationMs / DAY_MS)));

/** Checks the certificates that domains use. */
export function* checkCertificates(cluster: ClusterState): Steps<CheckResult> {
  const used = usedCertificates(cluster.tx, cluster.nowMs);
  const invalid = used.filter(({ state }) => state !== 'valid');
  const domains = Map.groupBy(
    invalid.length > 0 ? yield* domainStatesInSteps(cluster) : [],
    (each) => each.certificate?.id,
  );
  const findings = invalid.flatMap((certificate): Finding | [] => {
    const { id, name, source, state } = certificate;
    const reason = certificateProblem(certificate);
    if (reason === undefined) {
      return [];
    }
    // A host that waits for its automatic certificate still has the uploaded one.
    const isWarning = state === 'expiring' || (source !== 'uploaded' && !domains.has(id));
    return {
      key: `tls:${id}`,
      subject: subjectOf(id, name),
      affects: domainSubjects(domains.get(id) ?? []),
      severity: state === 'pending' ? 'unknown' : isWarning ? 'warning' : 'error',
      reason,
      alert: { holdMs: source === 'uploaded' || state === 'expired' ? 0 : ISSUANCE_HOLD_MS },
    };
  });
  return { checked: used.length, findings };
}

/** Checks the root of the cluster, its rotation, and the certificates of the nodes. */
export function checkClusterCa({ tx, nodes, nowMs, expiryOf }: ClusterState): CheckResult {
  const findings = [
    ...nodes.flatMap((node) => nodeCertificateFindings(node, nowMs)),
    ...rotationFindings(tx),
  ];
  const leftMs = (expiryOf(tx.cluster()?.ca.certificatePem ?? '') ?? Infinity) - nowMs;
  if (leftMs <= CA_WARNING_MS) {
    findings.push({
      key: 'certificate:root',
      subject: subjectOf('root', 'CA'),
      severity: 'warning',
      reason: { code: 'cluster.root', params: { days: daysOf(leftMs) } },
      alert: { holdMs: 0 },
    });
  }
  return { checked: nodes.length + 1, findings };
}

function nodeCertificateFindings(node: Node, nowMs: number): Finding[] {
  if (node.certificate === undefined) {
    return [];
  }
  const { issuedAtMs, expiresAtMs } = node.certificate;
  const leftMs = expiresAtMs - nowMs;
  const isEarly = isFromFuture(issuedAtMs, nowMs + CERTIFICATE_BACKDATE_MS);
  const isOverdue = node.status.state === 'ready' && leftMs < (expiresAtMs - issuedAtMs) * LIFETIME_LEFT_MIN;
  if (!isEarly && !isOverdue) {
    return [];
  }
  const subject = nodeSubject(node);
  const params = { self: subject.name, node: subject.name, days: daysOf(leftMs) };
  const reason = { code: isEarly ? 'cluster.certificateEarly' : 'cluster.certificate', params };
  return [
    { key: `certificate:${node.id}`, subject, severity: 'warning', reason, alert: { holdMs: HOUR_MS } },
  ];
}

/** The old root stays trusted until the rotation ends. */
function rotationFindings(tx: ReadTx): Finding[] {
  const waiting = caRotationProgress(tx).filter(({ state }) => state !== 'done');
  const finding: Finding = {
    key: 'certificate:rotation',
    subject: subjectOf('rotation', 'CA rotation'),
    severity: 'warning',
    reason: { code: 'cluster.caRotation', params: { nodes: formatNames(waiting.map(({ name }) => name)) } },
    // A rotation that no node blocks needs attention only if it does not end.
    alert: { holdMs: 15 * MINUTE_MS, isContinuous: waiting.every(({ state }) => state === 'pending') },
  };
  const progress: Finding = {
    subject: finding.subject,
    severity: 'info',
    reason: { code: 'cluster.caRotating', params: {} },
  };
  return waiting.length === 0 ? [] : [finding, progress];
}

/** Checks the listeners of the Docker API, its CA, and the client certificates that can connect. */
export function checkDockerCertificates(state: ClusterState): CheckResult {
  const { tx, nowMs, expiryOf } = state;
  const listener = activeDockerListener(tx);
  if (listener === undefined) {
    return { checked: 0, findings: [] };
  }
  const caReason = dockerCaProblem(expiryOf(listener.ca.certificatePem) ?? Infinity, nowMs);
  const clients = tx
    .list('apiToken')
    .filter((token) => isCurrentCertificate(tx, token) && tx.get('user', token.ownerId)?.disabled !== true)
    .map((token) => ({
      subject: subjectOf(token.id, token.name),
      reason: clientCertificateProblem({ ...token, ownerName: ownerNameOf(tx, token) }, nowMs),
    }));
  const all = [{ subject: subjectOf('ca', 'Docker API CA'), reason: caReason }, ...clients];
  const findings = all.flatMap(({ subject, reason }): Finding | [] => {
    const severity = (reason?.expiryMs ?? 0) > nowMs ? 'warning' : 'error';
    return reason ? { key: `docker:${subject.id}`, subject, severity, reason, alert: { holdMs: 0 } } : [];
  });
  return { checked: all.length, findings: [...findings, ...dockerListenerFindings(state)] };
}
