import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';

import { expect, test } from 'vitest';

import type { Cluster } from '@skep/model';

import { toClusterView } from './views.ts';

test('the CA fingerprint and expiry match the X.509 certificate', () => {
  for (const certificatePem of rootCertificates.slice(0, 5)) {
    const cluster = { ca: { certificatePem, fingerprint: 'of the text' } } as Cluster;
    const digits = new X509Certificate(certificatePem).fingerprint256.replaceAll(':', '').toLowerCase();
    expect(toClusterView(cluster).ca).toMatchObject({
      fingerprint: `sha256:${digits}`,
      expiresAtMs: new X509Certificate(certificatePem).validToDate.getTime(),
    });
  }
});
