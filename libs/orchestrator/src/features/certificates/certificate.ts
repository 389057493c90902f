import { SwarmError, defined, formatDurationMs } from '@skep/kernel';
import {
  DEFAULT_CERTIFICATE_SETTINGS,
  type Certificate,
  type CertificateBundle,
  type CertificateSettings,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import { changedFromOf, invalidField } from '../../core/commands/env.ts';
import { requireCluster, resolveById } from '../../core/commands/resolve.ts';
import { certificateConfigOf, patchCertificateConfig } from './config.ts';
import { certificateIdOf, certificateUsage } from './demand.ts';

/**
 * Resolves a name, an ID or an ID prefix. An uploaded certificate takes precedence over an automatic one of the same name.
 * @throws SwarmError `not_found`.
 */
export function resolveCertificate(tx: ReadTx, ref: string): Certificate {
  return (
    tx.get('certificate', certificateIdOf('uploaded', ref)) ??
    tx.get('certificate', certificateIdOf('automatic', ref)) ??
    resolveById(tx, 'certificate', ref)
  );
}

/** Stores a validated certificate. It replaces an uploaded one of the same name. */
export function uploadCertificate(tx: WriteTx, name: string, bundle: CertificateBundle): Certificate {
  const id = certificateIdOf('uploaded', name);
  return tx.get('certificate', id) === undefined
    ? tx.create('certificate', { id, name, source: 'uploaded', bundle })
    : tx.patch('certificate', id, { name, bundle });
}

/** Makes the next attempt of an automatic certificate due now. */
export function renewCertificate(tx: WriteTx, ref: string): Certificate {
  const { id, name, source, failure } = resolveCertificate(tx, ref);
  if (source === 'uploaded') {
    throw new SwarmError(
      'failed_precondition',
      `certificate ${name} was uploaded and cannot be renewed; upload a new one under the same name`,
    );
  }
  if (!certificateUsage(tx, tx.nowMs).has(id)) {
    throw new SwarmError(
      'failed_precondition',
      `no domain uses certificate ${name}; add the domain to a service, or remove the uploaded certificate that matches it`,
    );
  }
  if (failure?.retryAtMs !== undefined && failure.retryAtMs > tx.nowMs) {
    throw new SwarmError(
      'failed_precondition',
      `the CA accepts no request for ${name} for another ${formatDurationMs(failure.retryAtMs - tx.nowMs)}; the next attempt is automatic`,
    );
  }
  return tx.patch('certificate', id, { nextAttemptAtMs: undefined });
}

/** Removes an uploaded certificate, or an automatic one that no domain uses. */
export function removeCertificate(tx: WriteTx, ref: string): Certificate {
  const certificate = resolveCertificate(tx, ref);
  const { id, name, source } = certificate;
  if (source !== 'uploaded' && certificateUsage(tx, tx.nowMs).has(id)) {
    throw new SwarmError(
      'failed_precondition',
      `certificate ${name} is in use; remove the domain first, or replace the certificate with "swarm certificate renew"`,
    );
  }
  if (certificate.challengeRecord === undefined) {
    tx.remove('certificate', id);
  } else {
    // The controller removes the TXT record, and then the empty object.
    tx.patch('certificate', id, { bundle: undefined, order: undefined, failure: undefined });
  }
  return certificate;
}

/** An absent field is unchanged, and null restores the default. */
export type SettingsPatch = {
  readonly [K in keyof CertificateSettings]?: CertificateSettings[K] | null | undefined;
};

export function updateCertificateSettings(tx: WriteTx, patch: SettingsPatch): CertificateSettings {
  const current = certificateConfigOf(tx);
  // The CA file and the binding of another directory would make every request to the default one fail.
  const implied = patch.directoryUrl === null ? { caPem: null, externalAccount: null } : {};
  const merged = Object.entries({ ...current.settings, ...implied, ...defined<SettingsPatch>(patch) });
  const settings: CertificateSettings = {
    ...DEFAULT_CERTIFICATE_SETTINGS,
    ...Object.fromEntries(merged.filter(([, value]) => value !== null)),
  };
  if (settings.dnsForAllHosts && settings.dnsProvider === undefined) {
    throw invalidField(
      'dnsForAllHosts',
      'DNS-01 for all hosts requires a DNS provider; set one, or turn this off',
    );
  }
  patchCertificateConfig(tx, { settings, settingsRevision: current.settingsRevision + 1 });
  return settings;
}

/** Publishes the thumbprint of the ACME account key, from which the proxies compute HTTP-01 responses. */
export function setAcmeThumbprint(tx: WriteTx, acmeThumbprint: string): void {
  const cluster = requireCluster(tx);
  tx.patch('cluster', cluster.id, { acmeThumbprint, changedFrom: changedFromOf(cluster) });
}
