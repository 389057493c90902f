import type { QuotaViolation } from '@skep/model';

import { FIELD_NAMES, QUOTA_FIELDS, type QuotaField } from './quota-form.ts';

const RULE_KEYS = [
  'nanoCpus',
  'memoryBytes',
  'portRanges',
  'domainSuffixes',
  'nodeConstraints',
  'registries',
  'signingKeys',
] as const;

type ViolationKind =
  | { readonly key: 'exceeded'; readonly field: QuotaField }
  | { readonly key: (typeof RULE_KEYS)[number] | 'placement' };

/** Selects the message for a violation. Undefined for a rule of a newer manager, whose own message is shown. */
export function kindOfViolation({ rule, service, value = '' }: QuotaViolation): ViolationKind | undefined {
  if (service === undefined) {
    const field = FIELD_NAMES.find((each) => QUOTA_FIELDS[each][1].join('.') === rule);
    return field && { key: 'exceeded', field };
  }
  const key =
    rule === 'nodeConstraints' && value === '' ? 'placement' : RULE_KEYS.find((each) => each === rule);
  return key && { key };
}
