import type { BackupScheduleView, BodyOf } from '@skep/contract';
import { DEFAULT_BACKUP_RETENTION } from '@skep/model/defaults';

/** Interval units, largest first. */
const UNITS_MS = { days: 86_400_000, hours: 3_600_000, minutes: 60_000 } as const;
type Unit = keyof typeof UNITS_MS;
export const UNITS = ['minutes', 'hours', 'days'] as const satisfies readonly Unit[];
export const VOLUME_CHOICES = ['all', 'named', 'none'] as const;
export const RETENTION_RULES = ['last', 'daily', 'weekly', 'monthly'] as const;

export interface DestinationForm {
  readonly type: 'folder' | 's3';
  readonly path: string;
  readonly allowLocal: boolean;
  readonly endpoint: string;
  readonly region: string;
  readonly bucket: string;
  readonly prefix: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly isPathStyle: boolean;
  readonly caPem: string;
}

interface TimingForm {
  readonly frequencyType: 'daily' | 'interval';
  readonly at: string;
  readonly timeZone: string;
  readonly every: string;
  readonly unit: Unit;
}

/** Form state of a schedule. Numbers are strings, so that partial input is preserved. */
export interface ScheduleForm extends DestinationForm, TimingForm {
  readonly keep: Readonly<Record<(typeof RETENTION_RULES)[number], string>>;
  readonly volumes: (typeof VOLUME_CHOICES)[number];
  /** Separated by commas or spaces. A path can contain spaces, so only a comma ends it. */
  readonly volumeNames: string;
  readonly images: boolean;
  /** 0: no scheduled drills. */
  readonly drillIntervalMs: number;
  readonly passphrase: string;
}

const EMPTY_DESTINATION: DestinationForm = {
  type: 'folder',
  path: '',
  allowLocal: false,
  endpoint: '',
  region: 'us-east-1',
  bucket: '',
  prefix: '',
  accessKeyId: '',
  secretAccessKey: '',
  isPathStyle: false,
  caPem: '',
};

export function destinationFormOf(
  destination: BackupScheduleView['destination'] | undefined,
): DestinationForm {
  if (destination?.type !== 's3') {
    return {
      ...EMPTY_DESTINATION,
      path: destination?.path ?? '',
      allowLocal: destination?.allowLocal === true,
    };
  }
  const { prefix = '', isPathStyle = false, caPem = '', ...rest } = destination;
  return { ...EMPTY_DESTINATION, ...rest, prefix, isPathStyle, caPem };
}

function timingFormOf(frequency: BackupScheduleView['frequency'] | undefined, timeZone: string): TimingForm {
  const defaults = { frequencyType: 'daily', at: '03:30', timeZone, every: '6', unit: 'hours' } as const;
  if (frequency?.type !== 'interval') {
    return frequency === undefined
      ? defaults
      : { ...defaults, at: frequency.at, timeZone: frequency.timeZone };
  }
  const { intervalMs } = frequency;
  const units = Object.keys(UNITS_MS) as Unit[];
  const unit = units.find((each) => intervalMs % UNITS_MS[each] === 0) ?? 'minutes';
  return {
    ...defaults,
    frequencyType: 'interval',
    every: String(Math.round(intervalMs / UNITS_MS[unit])),
    unit,
  };
}

/** Returns the form state of a schedule, or the defaults. Secrets are write-only, so they start empty. */
export function formOf(schedule: Partial<BackupScheduleView> | undefined, timeZone: string): ScheduleForm {
  const {
    destination,
    frequency,
    volumes,
    images = destination === undefined,
    retention = DEFAULT_BACKUP_RETENTION,
    drillIntervalMs = 0,
  } = schedule ?? {};
  const text = (count: number | undefined) => (count === undefined ? '' : String(count));
  return {
    ...destinationFormOf(destination),
    ...timingFormOf(frequency, timeZone),
    keep: {
      last: text(retention.last),
      daily: text(retention.daily),
      weekly: text(retention.weekly),
      monthly: text(retention.monthly),
    },
    volumes: Array.isArray(volumes) ? 'named' : (volumes ?? (destination === undefined ? 'all' : 'none')),
    volumeNames: Array.isArray(volumes) ? volumes.join(', ') : '',
    images,
    drillIntervalMs,
    passphrase: '',
  };
}

function namesOf({ volumeNames }: ScheduleForm): string[] {
  return (volumeNames.match(/\/[^,]*|[^\s,]+/g) ?? []).map((name) => name.trim());
}

const isBlank = (...texts: readonly string[]) => texts.some((text) => text.trim() === '');

export function missingDestinationField(form: DestinationForm): 'path' | 'bucket' | 'key' | undefined {
  if (form.type === 'folder' && isBlank(form.path)) {
    return 'path';
  }
  if (form.type === 's3' && isBlank(form.endpoint, form.bucket, form.region)) {
    return 'bucket';
  }
  if (form.type === 's3' && isBlank(form.accessKeyId, form.secretAccessKey)) {
    return 'key';
  }
  return undefined;
}

export function missingTimingField(form: ScheduleForm): 'every' | 'keep' | undefined {
  if (form.frequencyType === 'interval' && !(Number(form.every) > 0)) {
    return 'every';
  }
  if (Object.values(form.keep).every((count) => isBlank(count))) {
    return 'keep';
  }
  return undefined;
}

/** Returns the first required field that is empty. The managers validate the rest. */
export function firstMissingField(
  form: ScheduleForm,
  hasPassphrase: boolean,
): 'path' | 'bucket' | 'key' | 'every' | 'keep' | 'volumes' | 'passphrase' | undefined {
  const missing = missingDestinationField(form) ?? missingTimingField(form);
  if (missing !== undefined) {
    return missing;
  }
  if (form.volumes === 'named' && namesOf(form).length === 0) {
    return 'volumes';
  }
  return !hasPassphrase && isBlank(form.passphrase) ? 'passphrase' : undefined;
}

export function destinationOf(form: DestinationForm): BodyOf<'putSecondaryBackupDestination'>['destination'] {
  const optional = (name: string, value: string) => (value.trim() === '' ? {} : { [name]: value.trim() });
  return form.type === 'folder'
    ? { type: 'folder', path: form.path.trim(), ...(form.allowLocal ? { allowLocal: true } : {}) }
    : {
        type: 's3',
        endpoint: form.endpoint.trim().replace(/\/+$/, ''),
        region: form.region.trim(),
        bucket: form.bucket.trim(),
        accessKeyId: form.accessKeyId.trim(),
        secretAccessKey: form.secretAccessKey,
        ...optional('prefix', form.prefix),
        ...optional('caPem', form.caPem),
        ...(form.isPathStyle ? { isPathStyle: true } : {}),
      };
}

export function timingOf(form: ScheduleForm): BodyOf<'putStackBackupSchedule'> {
  return {
    frequency:
      form.frequencyType === 'daily'
        ? { type: 'daily', at: form.at, timeZone: form.timeZone.trim() }
        : { type: 'interval', intervalMs: Math.round(Number(form.every) * UNITS_MS[form.unit]) },
    retention: Object.fromEntries(
      RETENTION_RULES.flatMap((rule) =>
        form.keep[rule].trim() === '' ? [] : [[rule, Number(form.keep[rule])] as const],
      ),
    ),
  };
}

/** Omits an unchanged drill interval, which the manager keeps. */
export function bodyOf(form: ScheduleForm, saved?: BackupScheduleView): BodyOf<'putBackupSchedule'> {
  return {
    destination: destinationOf(form),
    ...timingOf(form),
    ...(form.drillIntervalMs === (saved?.drillIntervalMs ?? 0)
      ? {}
      : { drillIntervalMs: form.drillIntervalMs === 0 ? null : form.drillIntervalMs }),
    volumes: form.volumes === 'named' ? namesOf(form) : form.volumes,
    images: form.images,
    ...(form.passphrase === '' ? {} : { passphrase: form.passphrase }),
  };
}
