import { splitWords } from '@skep/kernel/split-words';
import type { ServiceSpec } from '@skep/model';
import { AT_MOST_ONCE_LABEL } from '@skep/model/at-most-once';
import { PEER_DISCOVERY_LABEL } from '@skep/model/peer-discovery';
import { REBALANCE_LABEL } from '@skep/model/rebalance-label';
import { isRouteLabel } from '@skep/model/route-labels';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';

import { applyPatch, type Patch } from '../changes/patch.ts';
import { mountOf, tmpfsErrorOf } from './mount-rows.ts';
import { attachmentOf } from './network-rows.ts';
import { linesOf, parseOption, splitPair } from './option-text.ts';
import { parseOtherFields } from './other-fields.ts';
import { labelsOfRoutes, routeErrorOf } from './route-rows.ts';
import {
  nameFromImage,
  type FormError,
  type FormField,
  type PayloadRow,
  type PortRow,
  type ServiceForm,
} from './service-form.ts';
import { optionsFor } from './spec-options.ts';
import { parseSizeField } from './unit-fields.ts';
import { envOfRows, variableErrors } from './variable-rows.ts';

interface Parsed<T> {
  readonly value: T;
  readonly errors: readonly FormError[];
}

function parseLabels(text: string): Parsed<Readonly<Record<string, string>>> {
  const errors: FormError[] = [];
  const labels: Record<string, string> = {};
  for (const line of linesOf(text)) {
    const [key, value] = splitPair(line);
    if (key === '') {
      errors.push({ field: 'labels', code: 'labelLine', detail: line });
    } else {
      if (isRouteLabel(key)) {
        errors.push({ field: 'labels', code: 'routeLabel', detail: key });
      }
      labels[key] = value;
    }
  }
  return { value: labels, errors };
}

type PortConfigs = NonNullable<NonNullable<ServiceSpec['endpoint']>['ports']>;

function isPort(text: string): boolean {
  return /^\d{1,5}$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535;
}

function parsePorts(rows: readonly PortRow[]): Parsed<PortConfigs> {
  const errors: FormError[] = [];
  const ports: PortConfigs = [];
  for (const row of rows) {
    if (row.published.trim() === '' && row.target.trim() === '') {
      continue;
    }
    const target = row.target.trim() === '' ? row.published.trim() : row.target.trim();
    if (!isPort(target) || (row.published.trim() !== '' && !isPort(row.published.trim()))) {
      errors.push({ field: 'ports', code: 'port', detail: `${row.published}:${row.target}` });
      continue;
    }
    ports.push({
      protocol: row.protocol,
      targetPort: Number(target),
      ...(row.published.trim() === '' ? {} : { publishedPort: Number(row.published.trim()) }),
      publishMode: row.mode,
      ...(row.hostIp === undefined || row.mode !== 'host' ? {} : { hostIp: row.hostIp }),
    });
  }
  return { value: ports, errors };
}

class FieldParser {
  readonly errors: FormError[] = [];

  cpus(field: FormField, text: string): number | undefined {
    const trimmed = text.trim();
    if (trimmed === '') {
      return undefined;
    }
    const value = Number(trimmed.replace(',', '.'));
    if (!Number.isFinite(value) || value <= 0) {
      this.errors.push({ field, code: 'cpus', detail: trimmed });
      return undefined;
    }
    return Math.round(value * 1e9);
  }

  bytes(field: FormField, text: string): number | undefined {
    const value = text.trim() === '' ? undefined : parseSizeField(text);
    if (text.trim() !== '' && value === undefined) {
      this.errors.push({ field, code: 'bytes', detail: text.trim() });
    }
    return value;
  }
}

function resourcesOf(
  form: ServiceForm,
  parser: FieldParser,
): NonNullable<ServiceSpec['task']['resources']> | undefined {
  const reservations = {
    nanoCpus: parser.cpus('cpuReserved', form.cpuReserved),
    memoryBytes: parser.bytes('memoryReserved', form.memoryReserved),
  };
  const limits = {
    nanoCpus: parser.cpus('cpuLimit', form.cpuLimit),
    memoryBytes: parser.bytes('memoryLimit', form.memoryLimit),
  };
  const has = (part: typeof limits) => part.nanoCpus !== undefined || part.memoryBytes !== undefined;
  if (!has(reservations) && !has(limits)) {
    return undefined;
  }
  return withoutUndefined({
    reservations: has(reservations) ? withoutUndefined(reservations) : undefined,
    limits: has(limits) ? withoutUndefined(limits) : undefined,
  });
}

/** Removes undefined properties, which must not appear in a spec. */
function withoutUndefined<T extends object>(value: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(value).filter(([, each]) => each !== undefined)) as {
    [K in keyof T]: Exclude<T[K], undefined>;
  };
}

function payloadFile(row: PayloadRow, mode: number) {
  return {
    name: row.target.trim() === '' ? row.name : row.target.trim(),
    uid: '0',
    gid: '0',
    mode,
    ...row.access,
  };
}

function healthTestOf(command: string): string[] {
  try {
    const list: unknown = JSON.parse(command);
    if (Array.isArray(list) && list.every((word) => typeof word === 'string')) {
      return list;
    }
  } catch {
    // Any other text is a shell command.
  }
  return ['CMD-SHELL', command];
}

/** Adds the options and the other fields to a spec. */
function withOptions(spec: ServiceSpec, form: ServiceForm, errors: FormError[]): ServiceSpec {
  const patches: Patch[] = [];
  for (const [field, option] of optionsFor(form.mode === 'job')) {
    const parsed = parseOption(option, form[field]);
    if ('code' in parsed) {
      errors.push({ field, ...parsed });
    } else if (parsed.value !== undefined) {
      patches.push(
        option.path
          .split('.')
          .reduceRight<unknown>((value, key) => ({ [key]: value }), parsed.value) as Patch,
      );
    }
  }
  if (form.logOptions.trim() !== '' && form.logDriver.trim() === '') {
    errors.push({ field: 'logDriver', code: 'missing', detail: '' });
  }
  const other = parseOtherFields(form.other);
  if ('code' in other) {
    errors.push({ field: 'other', ...other });
  } else {
    patches.push(other.value);
  }
  return patches.reduce<unknown>((result, patch) => applyPatch(result, patch), spec) as ServiceSpec;
}

function containerOf(form: ServiceForm, parser: FieldParser): ServiceSpec['task']['container'] {
  const env = envOfRows(form.env);
  for (const error of variableErrors(form.env).filter((each) => each !== undefined)) {
    parser.errors.push({ field: 'env', ...error });
  }
  for (const { name } of form.secrets.filter(({ value }) => value === '')) {
    parser.errors.push({ field: 'secrets', code: 'secretValue', detail: name });
  }
  const mounts = form.mounts.filter((mount) => mount.target.trim() !== '').map((row) => mountOf(row));
  for (const mount of form.mounts) {
    const isBlank = mount.target.trim() === '' && mount.source.trim() === '';
    if (!isBlank && !mount.target.trim().startsWith('/')) {
      parser.errors.push({ field: 'mounts', code: 'target', detail: mount.target });
    }
    const error = tmpfsErrorOf(mount);
    if (error !== undefined) {
      parser.errors.push({ field: 'mounts', ...error });
    }
  }
  return {
    image: form.image.trim(),
    ...(env.length === 0 ? {} : { env }),
    ...(form.command.trim() === '' ? {} : { command: splitWords(form.command) }),
    ...(form.args.trim() === '' ? {} : { args: splitWords(form.args) }),
    ...(form.user.trim() === '' ? {} : { user: form.user.trim() }),
    ...(form.healthCommand.trim() === ''
      ? {}
      : { healthcheck: { test: healthTestOf(form.healthCommand.trim()) } }),
    ...(mounts.length === 0 ? {} : { mounts }),
    ...(form.secrets.length === 0
      ? {}
      : {
          secrets: form.secrets.map((row) => ({
            secretId: row.id,
            secretName: row.name,
            file: payloadFile(row, 0o444),
          })),
        }),
    ...(form.configs.length === 0
      ? {}
      : {
          configs: form.configs.map((row) => ({
            configId: row.id,
            configName: row.name,
            file: payloadFile(row, 0o444),
          })),
        }),
  };
}

function modeOf({ mode, replicas }: ServiceForm): ServiceSpec['mode'] {
  if (mode === 'job') {
    return { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 };
  }
  return mode === 'global' ? { type: 'global' } : { type: 'replicated', replicas };
}

function scheduleLabelsOf({ mode, schedule, timeZone }: ServiceForm): Record<string, string> {
  const labels = { [SCHEDULE_LABELS.cron]: schedule.trim(), [SCHEDULE_LABELS.timeZone]: timeZone.trim() };
  return Object.fromEntries(Object.entries(labels).filter(([, value]) => mode === 'job' && value !== ''));
}

/** Converts a form to a spec and validates it. Empty fields are omitted, so that their defaults apply. */
export function toSpec(form: ServiceForm): {
  readonly spec: ServiceSpec;
  readonly errors: readonly FormError[];
} {
  const parser = new FieldParser();
  const labels = parseLabels(form.labels);
  const allLabels = {
    ...labels.value,
    ...labelsOfRoutes(form.routes),
    ...scheduleLabelsOf(form),
    ...(form.atMostOnce && form.mode.startsWith('replicated') ? { [AT_MOST_ONCE_LABEL]: 'true' } : {}),
    ...(form.peerDiscovery ? { [PEER_DISCOVERY_LABEL]: 'true' } : {}),
    ...(form.mode === 'replicated' && form.rebalance !== 'default'
      ? { [REBALANCE_LABEL]: form.rebalance }
      : {}),
  };
  const routeError = routeErrorOf(form.routes);
  if (routeError !== undefined) {
    parser.errors.push({ field: 'routes', ...routeError });
  }
  const ports = parsePorts(form.ports);
  const resources = resourcesOf(form, parser);
  const constraints = linesOf(form.constraints);
  if (form.image.trim() === '') {
    parser.errors.push({ field: 'image', code: 'missing', detail: '' });
  }
  const name = form.name.trim() === '' ? nameFromImage(form.image) : form.name.trim();
  if (name === '' && form.image.trim() !== '') {
    parser.errors.push({ field: 'name', code: 'missing', detail: '' });
  }
  const basic: ServiceSpec = {
    name,
    ...(Object.keys(allLabels).length === 0 ? {} : { labels: allLabels }),
    task: {
      container: containerOf(form, parser),
      ...(resources === undefined ? {} : { resources }),
      ...(form.restart === 'any' ? {} : { restart: { condition: form.restart } }),
      ...(constraints.length === 0 ? {} : { placement: { constraints: [...constraints] } }),
      ...(form.networks.length === 0 ? {} : { networks: form.networks.map((row) => attachmentOf(row)) }),
    },
    mode: modeOf(form),
    ...(ports.value.length === 0 ? {} : { endpoint: { ports: ports.value } }),
  };
  const spec = withOptions(basic, form, parser.errors);
  return { spec, errors: [...parser.errors, ...labels.errors, ...ports.errors] };
}
