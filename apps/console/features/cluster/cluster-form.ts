import type { ClusterView } from '@skep/contract';

type Spec = ClusterView['spec'];

export interface ClusterForm {
  readonly name: string;
  readonly history: string;
  readonly certificateDays: string;
  readonly heartbeatSeconds: string;
}

export type ClusterField = keyof ClusterForm;

const NS_PER_SECOND = 1e9;
const NS_PER_DAY = 86_400 * NS_PER_SECOND;

export const LIMITS = {
  history: { min: 0, max: 10_000 },
  certificateDays: { min: 1, max: 3_650 },
  heartbeatSeconds: { min: 0.5, max: 60 },
} as const;

const formatNumber = (value: number): string => String(Math.round(value * 100) / 100);

export function formOfCluster(spec: Spec): ClusterForm {
  return {
    name: spec.name,
    history: String(spec.orchestration.taskHistoryRetentionLimit),
    certificateDays: formatNumber(spec.ca.nodeCertExpiryNs / NS_PER_DAY),
    heartbeatSeconds: formatNumber(spec.dispatcher.heartbeatPeriodNs / NS_PER_SECOND),
  };
}

/** Parses a number with a decimal point or a decimal comma. */
function parseNumber(text: string): number {
  return text.trim() === '' ? Number.NaN : Number(text.trim().replace(',', '.'));
}

/** Returns the changed fields that are invalid. Unchanged fields are not validated. */
export function invalidFields(base: ClusterForm, form: ClusterForm): readonly ClusterField[] {
  const isInvalid = (field: ClusterField): boolean => {
    if (form[field] === base[field]) {
      return false;
    }
    if (field === 'name') {
      return form.name.trim() === '' || form.name.trim().length > 255;
    }
    const value = parseNumber(form[field]);
    const { min, max } = LIMITS[field];
    return !(value >= min && value <= max) || (field === 'history' && !Number.isInteger(value));
  };
  return (Object.keys(form) as ClusterField[]).filter(isInvalid);
}

/** Returns a merge patch of the changed fields, or undefined if there are none. */
export function clusterPatch(base: ClusterForm, form: ClusterForm): Record<string, unknown> | undefined {
  const isChanged = (field: ClusterField) => form[field] !== base[field];
  const patch = {
    ...(isChanged('name') ? { name: form.name.trim() } : {}),
    ...(isChanged('history')
      ? { orchestration: { taskHistoryRetentionLimit: parseNumber(form.history) } }
      : {}),
    ...(isChanged('certificateDays')
      ? { ca: { nodeCertExpiryNs: Math.round(parseNumber(form.certificateDays) * NS_PER_DAY) } }
      : {}),
    ...(isChanged('heartbeatSeconds')
      ? { dispatcher: { heartbeatPeriodNs: Math.round(parseNumber(form.heartbeatSeconds) * NS_PER_SECOND) } }
      : {}),
  };
  return Object.keys(patch).length === 0 ? undefined : patch;
}
