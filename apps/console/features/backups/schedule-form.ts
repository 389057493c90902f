import type { BackupScheduleView, BodyOf } from '@skep/contract';

/** Interval units, largest first. */
const UNITS_MS = { days: 86_400_000, hours: 3_600_000, minutes: 60_000 } as const;
type Unit = keyof typeof UNITS_MS;
export const UNITS = ['minutes', 'hours', 'days'] as const satisfies readonly Unit[];
export const VOLUME_CHOICES = ['none', 'all', 'named'] as const;
export const RETENTION_RULES = ['last', 'daily', 'weekly', 'monthly'] as const;

interface DestinationForm {
  readonly type: 'folder' | 's3';
  readonly path: string;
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
  /** Separated by commas or spaces. */
  readonly volumeNames: string;
  readonly images: boolean;
  readonly passphrase: string;
}

const EMPTY_DESTINATION: DestinationForm = {
  type: 'folder',
  path: '',
  endpoint: '',
  region: 'us-east-1',
  bucket: '',
  prefix: '',
  accessKeyId: '',
  secretAccessKey: '',
  isPathStyle: false,
  caPem: '',
};

function destinationFormOf(destination: BackupScheduleView['destination'] | undefined): DestinationForm {
  if (destination?.type !== 's3') {
    return { ...EMPTY_DESTINATION, path: destination?.path ?? '' };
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
export function formOf(schedule: BackupScheduleView | undefined, timeZone: string): ScheduleForm {
  const {
    destination,
    frequency,
    volumes,
    images = false,
    retention = { daily: 7, weekly: 4, monthly: 6 },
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
    volumes: Array.isArray(volumes) ? 'named' : (volumes ?? 'none'),
    volumeNames: Array.isArray(volumes) ? volumes.join(', ') : '',
    images,
    passphrase: '',
  };
}

function namesOf({ volumeNames }: ScheduleForm): string[] {
  return volumeNames.split(/[\s,]+/).filter((name) => name !== '');
}

/** Returns the first required field that is empty. The managers validate the rest. */
export function firstMissingField(
  form: ScheduleForm,
  hasPassphrase: boolean,
): 'path' | 'bucket' | 'key' | 'every' | 'keep' | 'volumes' | 'passphrase' | undefined {
  const isBlank = (...texts: readonly string[]) => texts.some((text) => text.trim() === '');
  if (form.type === 'folder' && isBlank(form.path)) {
    return 'path';
  }
  if (form.type === 's3' && isBlank(form.endpoint, form.bucket, form.region)) {
    return 'bucket';
  }
  if (form.type === 's3' && isBlank(form.accessKeyId, form.secretAccessKey)) {
    return 'key';
  }
  if (form.frequencyType === 'interval' && !(Number(form.every) > 0)) {
    return 'every';
  }
  if (Object.values(form.keep).every((count) => isBlank(count))) {
    return 'keep';
  }
  if (form.volumes === 'named' && namesOf(form).length === 0) {
    return 'volumes';
  }
  return !hasPassphrase && isBlank(form.passphrase) ? 'passphrase' : undefined;
}

export function bodyOf(form: ScheduleForm): BodyOf<'putBackupSchedule'> {
  const optional = (name: string, value: string) => (value.trim() === '' ? {} : { [name]: value.trim() });
  return {
    destination:
      form.type === 'folder'
        ? { type: 'folder', path: form.path.trim() }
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
          },
    frequency:
      form.frequencyType === 'daily'
        ? { type: 'daily', at: form.at, timeZone: form.timeZone.trim() }
        : { type: 'interval', intervalMs: Math.round(Number(form.every) * UNITS_MS[form.unit]) },
    retention: Object.fromEntries(
      RETENTION_RULES.flatMap((rule) =>
        form.keep[rule].trim() === '' ? [] : [[rule, Number(form.keep[rule])] as const],
      ),
    ),
    ...(form.volumes === 'none' ? {} : { volumes: form.volumes === 'all' ? 'all' : namesOf(form) }),
    ...(form.images ? { images: true } : {}),
    ...(form.passphrase === '' ? {} : { passphrase: form.passphrase }),
  };
}
