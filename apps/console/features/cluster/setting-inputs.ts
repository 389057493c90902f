import type { useTranslations } from 'use-intl';

import type { ClusterRow } from '@skep/contract';
import { parsePrefix } from '@skep/kernel/ip';
import { isRecord } from '@skep/kernel/json';
import { formatBytes, parseBytes, parseDurationMs } from '@skep/kernel/units';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';
import { PORT_TAKEOVER_DELAY_MAX_MS, parsePortRange } from '@skep/model/port-range';

import { durationInput } from '../../edit/changes/value-text.ts';
import { DELAY_FIELDS, PERCENT_FIELDS } from './setting-names.ts';

export type SettingGroup =
  | 'general'
  | 'alerts'
  | 'failover'
  | 'addressPools'
  | 'reservedPorts'
  | 'reservation';

/** The input of one cluster setting. */
export interface SettingInput {
  /** Its path in the patch. */
  readonly path: string;
  readonly label: string;
  readonly hint: string;
  /** Shown if `parse` returns undefined. The default is the hint. */
  readonly error?: string | ((text: string) => string);
  readonly text: string;
  readonly type?: 'number' | 'long' | 'checkbox';
  readonly parse: (text: string) => unknown;
}

const DAY_MS = 86_400_000;
const listOf = (text: string) => text.split(/[\s,]+/).filter((entry) => entry !== '');
const invalidPortOf = (text: string) => listOf(text).find((range) => parsePortRange(range) === undefined);

/** An input for `value` in multiples of `unit`. It accepts a decimal comma. */
function amount(value: number, unit: number, isValid: (typed: number) => boolean) {
  const parse = (text: string) => {
    const typed = /^\d*[.,]?\d+$/.test(text) ? Number(text.replace(',', '.')) : undefined;
    return typed !== undefined && isValid(typed) ? Math.round(typed * unit) : undefined;
  };
  return { type: 'number', text: String(Math.round((value / unit) * 1000) / 1000), parse } as const;
}

const between = (min: number, max: number) => (typed: number) => typed >= min && typed <= max;
const integer = (min: number, max: number) => (typed: number) =>
  Number.isInteger(typed) && between(min, max)(typed);

function parseDelay(text: string): number | undefined {
  const delay = parseDurationMs(text);
  return delay.ok && between(0, DAY_MS)(delay.value) ? Math.round(delay.value) : undefined;
}

/** Returns the inputs of each settings dialog. */
export function settingInputs(
  cluster: ClusterRow,
  t: ReturnType<typeof useTranslations<'cluster'>>,
): Record<SettingGroup, readonly SettingInput[]> {
  const { spec, failover, alertThresholds = DEFAULT_ALERT_THRESHOLDS, systemReserved } = cluster;
  const general = (
    path: string,
    key: 'name' | 'history' | 'eventDays' | 'certificateDays' | 'heartbeatSeconds',
  ) => ({
    path,
    label: t(`inputLabels.${key}`),
    hint: t(`texts.${key}`),
  });
  const reserved = (key: keyof typeof systemReserved) => ({
    path: `systemReserved.${key}`,
    label: t(`reservation.${key}`),
    hint: t(`reservation.hints.${key}`),
  });
  const texts = (key: `addressPools.${'pools' | 'length'}` | 'reservedPorts.delay') => ({
    label: t(key),
    hint: t(`${key}Hint`),
    error: t(`${key}Error`),
  });
  return {
    general: [
      {
        ...general('name', 'name'),
        error: t('nameInvalid'),
        type: 'long',
        text: spec.name,
        parse: (name) => (between(1, 255)(name.length) ? name : undefined),
      },
      {
        ...general('orchestration.taskHistoryRetentionLimit', 'history'),
        error: t('integerRange', { min: 0, max: 10_000 }),
        ...amount(spec.orchestration.taskHistoryRetentionLimit, 1, integer(0, 10_000)),
      },
      {
        ...general('historyRetentionMs', 'eventDays'),
        error: t('integerRange', { min: 0, max: 36_500 }),
        ...amount(cluster.historyRetentionMs, DAY_MS, integer(0, 36_500)),
      },
      {
        ...general('ca.nodeCertExpiryNs', 'certificateDays'),
        error: t('numberRange', { min: 1, max: 3_650 }),
        ...amount(spec.ca.nodeCertExpiryNs, DAY_MS * 1e6, between(1, 3_650)),
      },
      {
        ...general('dispatcher.heartbeatPeriodNs', 'heartbeatSeconds'),
        error: t('numberRange', { min: 0.5, max: 60 }),
        ...amount(spec.dispatcher.heartbeatPeriodNs, 1e9, between(0.5, 60)),
      },
    ],
    alerts: [...PERCENT_FIELDS, 'durationMs' as const].map((key) => {
      const range = key === 'durationMs' || key === 'diskPercent' ? key : 'other';
      const isPercent = (typed: number) => integer(10, 100)(typed) || (typed === 0 && range === 'other');
      return {
        path: `alertThresholds.${key}`,
        label: t(`alerts.${key}`),
        hint: t(`alerts.ranges.${range}`),
        ...(key === 'durationMs'
          ? amount(alertThresholds[key], 60_000, integer(1, 1440))
          : amount(alertThresholds[key], 1, isPercent)),
      };
    }),
    failover: [...DELAY_FIELDS, 'networkVolumes' as const].map((key) => ({
      path: `failover.${key}`,
      label: t(`failover.${key}`),
      hint: t(`failover.hints.${key}`),
      ...(key === 'networkVolumes'
        ? { type: 'checkbox', text: String(failover[key]), parse: (text) => text === 'true' }
        : {
            error: t('failover.invalidDelay'),
            text: durationInput(failover[key]),
            parse: parseDelay,
          }),
    })),
    addressPools: [
      {
        path: 'addressPools',
        ...texts('addressPools.pools'),
        type: 'long',
        text: cluster.addressPools.join(', '),
        parse: (text) =>
          text !== '' && listOf(text).every((pool) => parsePrefix(pool)?.family === 4)
            ? listOf(text)
            : undefined,
      },
      {
        path: 'subnetPrefixLength',
        ...texts('addressPools.length'),
        ...amount(cluster.subnetPrefixLength, 1, integer(8, 29)),
      },
    ],
    reservedPorts: [
      {
        path: 'reservedPorts',
        label: t('reservedPorts.ports'),
        hint: t('reservedPorts.portsHint'),
        error: (text) => t('reservedPorts.portsError', { value: invalidPortOf(text) ?? '' }),
        type: 'long',
        text: cluster.reservedPorts?.join(', ') ?? '',
        parse: (text) => (invalidPortOf(text) === undefined ? listOf(text) : undefined),
      },
      {
        path: 'portTakeoverDelayMs',
        ...texts('reservedPorts.delay'),
        ...amount(cluster.portTakeoverDelayMs, 1000, integer(0, PORT_TAKEOVER_DELAY_MAX_MS / 1000)),
      },
    ],
    reservation: [
      { ...reserved('nanoCpus'), ...amount(systemReserved.nanoCpus, 1e9, () => true) },
      {
        ...reserved('memoryBytes'),
        text: formatBytes(systemReserved.memoryBytes),
        parse: (text) => {
          const bytes = parseBytes(text.replace(',', '.'));
          return bytes.ok ? bytes.value : undefined;
        },
      },
    ],
  };
}

/** Returns a merge patch of the edited inputs, and the paths of those that are invalid. */
export function readEdits(
  inputs: readonly SettingInput[],
  edits: Readonly<Record<string, string>>,
): { readonly patch: Record<string, unknown>; readonly invalid: readonly string[] } {
  const patch: Record<string, unknown> = {};
  const invalid: string[] = [];
  for (const { path, text, parse } of inputs) {
    const [key = '', inner] = path.split('.');
    const typed = edits[path] ?? text;
    const value = parse(typed.trim());
    if (typed !== text && value === undefined) {
      invalid.push(path);
    } else if (typed !== text) {
      patch[key] = inner === undefined ? value : { ...(isRecord(patch[key]) && patch[key]), [inner]: value };
    }
  }
  return { patch, invalid };
}
