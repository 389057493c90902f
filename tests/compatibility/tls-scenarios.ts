import { createPublicKey } from 'node:crypto';
import { readFileSync } from 'node:fs';

import { expect, vi } from 'vitest';

import type { Scenario } from './contract-scenario.ts';
import { EVENTUALLY } from './sample-cluster.ts';

/** Domains, certificates and keys. The internal CA issues the certificates of private names. */
export const TLS_SCENARIOS: readonly Scenario[] = [
  {
    title: 'domains and certificates',
    requires: 'listDomains',
    async run({ call, name, lab }) {
      const params = { certificate: `${name}.internal` };
      const labels = { 'skep.domain': params.certificate, 'skep.domain.port': '80' };
      await call('createService', { body: { name, labels, ...lab.pendingSpec } });
      expect((await call('listDomains')).items).toHaveLength(1);
      await call('listRouteUsage');
      await call('updateProxy', { body: { httpPort: 8081 } });
      expect((await call('getProxy')).settings.httpPort).toBe(8081);
      await vi.waitFor(async () => {
        expect((await call('getCertificate', { params })).chainPem).toContain('BEGIN CERTIFICATE');
      }, EVENTUALLY);
      await call('renewCertificate', { params });
      await call('getCertificateAuthority');
      await call('removeService', { params: { service: name } });

      await call('updateCertificateSettings', { body: { email: 'ops@example.com' } });
      expect((await call('getCertificateSettings')).email).toBe('ops@example.com');
      const read = (file: string): string => readFileSync(lab.file(file), 'utf8');
      await call('uploadCertificate', {
        body: { name, chainPem: read('cert.pem'), keyPem: read('key.pem') },
      });
      expect((await call('listCertificates')).items.map((item) => item.name)).toContain(name);
      await call('removeCertificate', { params: { certificate: name } });
    },
  },
  {
    title: 'remote Docker clients',
    requires: 'getDockerListener',
    async run({ call, name, lab }) {
      await call('patchDockerListener', { body: { isEnabled: true } });
      expect((await call('getDockerListener')).isEnabled).toBe(true);
      const key = createPublicKey(readFileSync(lab.file('key.pem')));
      const publicKeyPem = key.export({ type: 'spki', format: 'pem' }).toString();
      const { item } = await call('createDockerCertificate', { body: { name, days: 1, publicKeyPem } });
      expect((await call('listDockerCertificates')).items).toMatchObject([{ name }]);
      await call('removeDockerCertificate', { params: { certificate: item.id } });
      await call('rotateDockerCa');
      await call('patchDockerListener', { body: { isEnabled: false } });
    },
  },
  {
    title: 'key rotation',
    requires: 'rotateCa',
    async run({ call, role, lab }) {
      const { root } = await call('getCaStatus');
      if (role === 'admin') {
        await call('rotateNetworkKeys');
        await lab.withFrozenWorker(async () => {
          await call('rotateCa', { body: {} });
          await call('resumeCaRotation');
          await call('cancelCaRotation');
        });
      }
      await expect.poll(() => call('getCaStatus'), EVENTUALLY).toEqual({ root });
    },
  },
];
