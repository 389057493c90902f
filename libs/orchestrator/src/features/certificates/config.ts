import { defined } from '@skep/kernel';
import {
  CERTIFICATE_CONFIG_ID,
  DEFAULT_CERTIFICATE_SETTINGS,
  type CertificateConfig,
  type CertificateSettings,
} from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

type ConfigFields = Pick<
  CertificateConfig,
  'settings' | 'settingsRevision' | 'account' | 'internalCa' | 'dockerCa'
>;

export interface EffectiveConfig extends ConfigFields {
  readonly settings: CertificateSettings;
  readonly settingsRevision: number;
}

/** Returns the settings and keys of the issuers, with defaults. */
export function certificateConfigOf(tx: Pick<ReadTx, 'get'>): EffectiveConfig {
  const stored = tx.get('certificateConfig', CERTIFICATE_CONFIG_ID);
  return defined({
    settings: stored?.settings ?? DEFAULT_CERTIFICATE_SETTINGS,
    settingsRevision: stored?.settingsRevision ?? 0,
    account: stored?.account,
    internalCa: stored?.internalCa,
    dockerCa: stored?.dockerCa,
  });
}

/** Sets fields of the singleton, and creates it if necessary. */
export function patchCertificateConfig(tx: WriteTx, fields: ConfigFields): void {
  if (tx.get('certificateConfig', CERTIFICATE_CONFIG_ID) === undefined) {
    tx.create('certificateConfig', { id: CERTIFICATE_CONFIG_ID, ...fields });
  } else {
    tx.patch('certificateConfig', CERTIFICATE_CONFIG_ID, fields);
  }
}
