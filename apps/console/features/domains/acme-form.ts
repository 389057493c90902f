import type { BodyOf, CertificateSettingsView } from '@skep/contract';
import type { Rfc2136Server } from '@skep/model';

import { durationIn, durationText } from '../../ui/format/duration-field.ts';
import { isPort, listOf, orNull } from './proxy-form.ts';

export const PROVIDERS = ['none', 'rfc2136', 'hook'] as const;
export const ALGORITHMS: readonly Rfc2136Server['algorithm'][] = [
  'hmac-sha256',
  'hmac-sha384',
  'hmac-sha512',
];

export type AcmeTextField =
  | 'directoryUrl'
  | 'email'
  | 'caPem'
  | 'eabKeyId'
  | 'eabHmacKey'
  | 'checkPort'
  | 'resolvers'
  | 'dnsServer'
  | 'tsigKey'
  | 'tsigSecret'
  | 'dnsHook'
  | 'dnsWait';

export interface AcmeForm extends Readonly<Record<AcmeTextField, string>> {
  readonly provider: (typeof PROVIDERS)[number];
  readonly algorithm: Rfc2136Server['algorithm'];
  readonly skipCheck: boolean;
  readonly dnsForAllHosts: boolean;
}

type Patch = BodyOf<'updateCertificateSettings'>;

/** Returns the form state of the settings. Secrets are write-only, so they start empty. */
export function formOfSettings(settings: CertificateSettingsView): AcmeForm {
  const { dnsProvider } = settings;
  const server = dnsProvider?.type === 'rfc2136' ? dnsProvider : undefined;
  return {
    directoryUrl: settings.directoryUrl,
    email: settings.email ?? '',
    caPem: settings.caPem ?? '',
    eabKeyId: settings.externalAccount?.keyId ?? '',
    eabHmacKey: '',
    skipCheck: settings.skipCheck,
    checkPort: String(settings.checkPort),
    resolvers: settings.resolvers.join(', '),
    provider: dnsProvider?.type ?? 'none',
    dnsServer: server?.server ?? '',
    tsigKey: server?.keyName ?? '',
    algorithm: server?.algorithm ?? 'hmac-sha256',
    tsigSecret: '',
    dnsHook: dnsProvider?.type === 'hook' ? dnsProvider.name : '',
    dnsForAllHosts: settings.dnsForAllHosts,
    dnsWait: durationText(settings.dnsWaitMs),
  };
}

const waitOf = ({ dnsWait }: AcmeForm): number | undefined => durationIn(dnsWait, 0, 3_600_000);

function providerOf(form: AcmeForm): NonNullable<Patch['dnsProvider']> | null {
  if (form.provider === 'rfc2136') {
    return {
      type: 'rfc2136',
      server: form.dnsServer.trim(),
      keyName: form.tsigKey.trim(),
      algorithm: form.algorithm,
      secret: form.tsigSecret.trim(),
    };
  }
  return form.provider === 'hook' ? { type: 'hook', name: form.dnsHook.trim() } : null;
}

function valuesOf(form: AcmeForm): Patch {
  const [keyId, hmacKey] = [form.eabKeyId.trim(), form.eabHmacKey.trim()];
  return {
    directoryUrl: orNull(form.directoryUrl),
    email: orNull(form.email),
    caPem: orNull(form.caPem),
    externalAccount: keyId === '' ? null : { keyId, hmacKey },
    skipCheck: form.skipCheck,
    checkPort: isPort(form.checkPort) ? Number(form.checkPort) : null,
    resolvers: listOf(form.resolvers),
    dnsProvider: providerOf(form),
    dnsForAllHosts: form.provider !== 'none' && form.dnsForAllHosts,
    dnsWaitMs: waitOf(form) ?? null,
  };
}

/** Returns only the changed settings, so that stored secrets and concurrent changes are preserved. */
export function acmePatch(base: AcmeForm, form: AcmeForm): Patch {
  const before: Readonly<Record<string, unknown>> = valuesOf(base);
  return Object.fromEntries(
    Object.entries(valuesOf(form)).filter(
      ([key, value]) => JSON.stringify(value) !== JSON.stringify(before[key]),
    ),
  );
}

export type AcmeError = 'required' | 'secret' | 'port' | 'wait';

/** Returns the errors that prevent a request. The manager checks the formats of the other values. */
export function acmeErrors(base: AcmeForm, form: AcmeForm): Partial<Record<AcmeTextField, AcmeError>> {
  const { externalAccount, dnsProvider } = acmePatch(base, form);
  const isEmpty = (field: AcmeTextField): boolean => form[field].trim() === '';
  // The API replaces the binding and the provider as a whole, so a change needs the secret again.
  const checks: readonly (readonly [AcmeTextField, AcmeError, boolean])[] = [
    ['eabKeyId', 'required', isEmpty('eabKeyId') && !isEmpty('eabHmacKey')],
    ['eabHmacKey', 'secret', externalAccount?.hmacKey === ''],
    ['checkPort', 'port', !isEmpty('checkPort') && !isPort(form.checkPort)],
    ['dnsServer', 'required', form.provider === 'rfc2136' && isEmpty('dnsServer')],
    ['tsigKey', 'required', form.provider === 'rfc2136' && isEmpty('tsigKey')],
    ['tsigSecret', 'secret', dnsProvider?.type === 'rfc2136' && isEmpty('tsigSecret')],
    ['dnsHook', 'required', form.provider === 'hook' && isEmpty('dnsHook')],
    ['dnsWait', 'wait', form.provider !== 'none' && !isEmpty('dnsWait') && waitOf(form) === undefined],
  ];
  return Object.fromEntries(checks.filter(([, , fails]) => fails).map(([field, code]) => [field, code]));
}

const FIELD_BY_PATH: Readonly<Record<string, AcmeTextField>> = {
  'externalAccount.keyId': 'eabKeyId',
  'externalAccount.hmacKey': 'eabHmacKey',
  'dnsProvider.server': 'dnsServer',
  'dnsProvider.keyName': 'tsigKey',
  'dnsProvider.secret': 'tsigSecret',
  'dnsProvider.name': 'dnsHook',
  dnsWaitMs: 'dnsWait',
};

/** Returns the form field for the path of an error from the manager. */
export function fieldOfPath(path: string): string {
  return FIELD_BY_PATH[path] ?? path.split(/[.[]/)[0] ?? path;
}
