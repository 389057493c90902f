import { followersOf, vaultSecrets } from '@skep/orchestrator/features/rotation/secret-sources';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';

/** A secret that cannot be read keeps its value, so its services work until that value is revoked. */
export function checkVault({ tx, vaultCheckOf }: ClusterState): CheckResult {
  const secrets = vaultSecrets(tx).map(({ secret }) => ({ secret, check: vaultCheckOf?.(secret) }));
  const findings = new Map<string, Finding>();
  const unsettled: string[] = [];
  for (const { secret, check } of secrets.filter(
    (each) => each.check?.error !== undefined || each.check === undefined,
  )) {
    for (const service of followersOf(tx, secret)) {
      const { message: error, sinceMs } = check?.error ?? {};
      const params = { service: service.spec.name, secret: secret.spec.name, error };
      const reason = { code: 'service.vaultFailing', params, sinceMs };
      if (check === undefined) {
        unsettled.push(`service:${service.id}:${reason.code}`);
      } else {
        findings.set(service.id, { subject: serviceSubject(service), severity: 'warning', reason });
      }
    }
  }
  return {
    checked: secrets.length,
    findings: [...findings.values()],
    unsettled,
    isIncomplete: unsettled.length > 0,
  };
}
