import type { Preview, Subject } from '@skep/model';
import { heldPreviewOrders } from '@skep/orchestrator';
import { previewLabelOf, previewStatusOf } from '@skep/orchestrator/features/previews/preview-state';
import type { ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { stackSubject } from '../subjects.ts';
import { MINUTE_MS } from '../time.ts';

/** A failed preview is the concern of its author, who gets a commit status. */
const CODES: Readonly<Record<string, string>> = {
  failed: 'preview.failed',
  awaitingApproval: 'preview.awaitingApproval',
  queued: 'preview.queued',
};
const NAMES_MAX = 5;
const REMOVAL_MS = 10 * MINUTE_MS;

function findingsOf(tx: ReadTx, subject: Subject, previews: readonly Preview[], nowMs: number): Finding[] {
  const codeOf = (preview: Preview): string | undefined => {
    const { state } = previewStatusOf(tx, preview);
    const isStuck = state === 'removing' && nowMs - (preview.removal?.sinceMs ?? nowMs) > REMOVAL_MS;
    return isStuck ? 'preview.removalStuck' : CODES[state];
  };
  return [...Map.groupBy(previews, codeOf)].flatMap(([code, group]): Finding | [] => {
    const names =
      group.slice(0, NAMES_MAX).map(previewLabelOf).join(', ') + (group.length > NAMES_MAX ? ', …' : '');
    const severity = code === 'preview.removalStuck' ? 'warning' : 'info';
    return code === undefined
      ? []
      : { subject, severity, reason: { code, params: { self: subject.name, names } } };
  });
}

export function checkPreviews({ tx, previewHealthOf, nowMs }: ClusterState): CheckResult {
  const bySource = Map.groupBy(tx.list('preview'), ({ source }) => source);
  const enabled = tx.list('stack').flatMap(({ name, git }) => (git?.previews === undefined ? [] : name));
  const sources = [...new Set([...enabled, ...bySource.keys()])];
  const unsettled: string[] = [];
  const limited = new Set(heldPreviewOrders(tx, nowMs).values());
  const findings = sources.flatMap((name) => {
    const subject = stackSubject(name);
    const { error, checkedAtMs } = previewHealthOf?.(name) ?? {};
    if (enabled.includes(name) && (error ?? checkedAtMs) === undefined) {
      unsettled.push(`stack:${subject.id}:preview.serverFailing`);
    }
    const reason = {
      code: 'preview.serverFailing',
      params: { self: name, error: error?.message },
      sinceMs: error?.sinceMs,
    };
    const failing: Finding[] = error
      ? [{ subject, severity: 'warning', reason, alert: { holdMs: 15 * MINUTE_MS } }]
      : [];
    const limit: Finding[] = limited.has(name)
      ? [
          {
            subject,
            severity: 'warning',
            reason: { code: 'preview.certificateLimit', params: { self: name } },
          },
        ]
      : [];
    return [...failing, ...limit, ...findingsOf(tx, subject, bySource.get(name) ?? [], nowMs)];
  });
  return { checked: sources.length, findings, unsettled, isIncomplete: unsettled.length > 0 };
}
