import type { BodyOf } from '@skep/contract';
import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import type { VaultSettings } from '@skep/model/vault';

import { durationIn, durationText } from '../../../ui/format/duration-field.ts';

export interface VaultForm {
  readonly address: string;
  readonly method: 'token' | 'appRole';
  readonly roleId: string;
  readonly credential: string;
  readonly mount: string;
  readonly namespace: string;
  readonly interval: string;
  readonly caPem: string;
}

export function formOf(settings: VaultSettings | null): VaultForm {
  const { address = '', appRole, namespace = '', intervalMs, caPem = '' } = settings ?? {};
  const { roleId = '', mount = '' } = appRole ?? {};
  const method = appRole === undefined ? 'token' : 'appRole';
  return {
    address,
    method,
    roleId,
    credential: '',
    mount,
    namespace,
    interval: durationText(intervalMs),
    caPem,
  };
}

/** The manager keeps a credential only for the same server and authentication method. */
export const canKeepCredential = (form: VaultForm, stored: VaultSettings | null): boolean =>
  stored?.address === form.address.trim() && formOf(stored).method === form.method;

const intervalOf = ({ interval }: VaultForm) => durationIn(interval, 5_000, 86_400_000);

export type CheckedField = 'address' | 'roleId' | 'credential' | 'interval';

/** Returns the fields that are missing or invalid, in the order of the dialog. */
export function invalidFields(form: VaultForm, stored: VaultSettings | null): CheckedField[] {
  const checks = [
    ['address', /^https?:\/\/[^\s@?#]+$/.test(form.address.trim())],
    ['roleId', form.method === 'token' || form.roleId.trim() !== ''],
    ['credential', form.credential.trim() !== '' || canKeepCredential(form, stored)],
    ['interval', form.interval.trim() === '' || intervalOf(form) !== undefined],
  ] as const;
  return checks.filter(([, isValid]) => !isValid).map(([field]) => field);
}

export function bodyOf(form: VaultForm): BodyOf<'setVault'> {
  const optional = (field: 'credential' | 'mount' | 'namespace' | 'caPem') =>
    form[field].trim() === '' ? {} : { [field]: form[field].trim() };
  const intervalMs = intervalOf(form);
  return {
    address: form.address.trim(),
    ...optional('credential'),
    ...optional('namespace'),
    ...optional('caPem'),
    ...(form.method === 'appRole' && { appRole: { roleId: form.roleId.trim(), ...optional('mount') } }),
    ...(intervalMs !== undefined && { intervalMs }),
  };
}

/** Returns the equivalent CLI command, which prompts for the credential. */
export function commandOf(form: VaultForm): string {
  const { address, appRole, namespace, caPem, intervalMs } = bodyOf(form);
  const flags = Object.entries({
    'role-id': appRole?.roleId,
    'auth-mount': appRole?.mount,
    namespace,
    'ca-file': caPem && 'ca.pem',
    interval: intervalMs && durationText(intervalMs),
  }).flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag}`, String(value)]));
  const keep = form.credential === '' ? ['--keep-credential'] : [];
  return `swarm vault set ${[...flags, ...keep, address].map(shellQuoteIfNeeded).join(' ')}`;
}
