import { usedCertificates } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

import type { Sample } from './gauges.ts';
import { firstByName } from './series-limit.ts';

/** Returns the metrics of the TLS certificates that domains use. */
export function certificateSamples(tx: ReadTx, nowMs: number): Sample[] {
  return firstByName(usedCertificates(tx, nowMs), ({ name }) => name).flatMap((certificate): Sample[] => {
    const { name, source, state, failure, notAfterMs } = certificate;
    const labels = { certificate: name, source };
    const reason = failure?.code.replace('certificate.', '') ?? '';
    const status: Sample = { name: 'skep_certificate_state', labels: { ...labels, state, reason }, value: 1 };
    return notAfterMs === undefined
      ? [status]
      : [status, { name: 'skep_certificate_expiry_timestamp_seconds', labels, value: notAfterMs / 1000 }];
  });
}
