import type { ServiceSpec } from '@skep/model';
import { PEER_DISCOVERY_LABEL } from '@skep/model/peer-discovery';
import { REBALANCE_LABEL, type RebalanceChoice } from '@skep/model/rebalance-label';
import { isRouteLabel } from '@skep/model/route-labels';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';

import { parseDurationField, parseSizeField, splitWords } from './command-line.ts';
import { labelsOfRoutes, routeErrorOf, type RouteError, type RouteRow } from './route-rows.ts';

export interface PortRow {
  readonly published: string;
  readonly target: string;
  readonly protocol: 'tcp' | 'udp';
  readonly mode: 'ingress' | 'host';
  /** The bind address of a host-mode port. The form preserves it. */
  readonly hostIp?: string | undefined;
}

export interface MountRow {
  readonly type: 'volume' | 'bind' | 'tmpfs';
  readonly source: string;
  readonly target: string;
  readonly readOnly: boolean;
}

export interface PayloadRow {
  readonly id: string;
  readonly name: string;
  readonly target: string;
  /** The owner and mode of the file, unless they are the defaults. The form preserves them. */
  readonly access?: { readonly uid: string; readonly gid: string; readonly mode: number };
}

/** The state of the deploy form. Fields are strings, so that partial input is never lost or normalized. */
export interface ServiceForm {
  readonly image: string;
  readonly name: string;
  readonly mode: 'replicated' | 'global' | 'job';
  readonly replicas: number;
  /** The cron expression and time zone of a job, which `labels` does not list. */
  readonly schedule: string;
  readonly timeZone: string;
  /** The route labels, which `labels` does not list. */
  readonly routes: readonly RouteRow[];
  readonly ports: readonly PortRow[];
  /** `NAME=value` per line, as in a .env file. */
  readonly env: string;
  readonly cpuReserved: string;
  readonly memoryReserved: string;
  readonly cpuLimit: string;
  readonly memoryLimit: string;
  readonly networks: readonly string[];
  readonly peerDiscovery: boolean;
  readonly mounts: readonly MountRow[];
  readonly secrets: readonly PayloadRow[];
  readonly configs: readonly PayloadRow[];
  readonly constraints: string;
  readonly rebalance: RebalanceChoice;
  readonly healthCommand: string;
  readonly healthInterval: string;
  readonly healthRetries: string;
  readonly command: string;
  readonly args: string;
  readonly user: string;
  /** `custom` is a policy that matches no preset. The form preserves it. */
  readonly update: 'careful' | 'balanced' | 'fast' | 'custom';
  readonly restart: 'any' | 'on-failure' | 'none';
  readonly labels: string;
}

export const EMPTY_FORM: ServiceForm = {
  image: '',
  name: '',
  mode: 'replicated',
  replicas: 1,
  schedule: '',
  timeZone: '',
  routes: [],
  ports: [],
  env: '',
  cpuReserved: '',
  memoryReserved: '',
  cpuLimit: '',
  memoryLimit: '',
  networks: [],
  peerDiscovery: false,
  mounts: [],
  secrets: [],
  configs: [],
  constraints: '',
  rebalance: 'default',
  healthCommand: '',
  healthInterval: '',
  healthRetries: '',
  command: '',
  args: '',
  user: '',
  update: 'balanced',
  restart: 'any',
  labels: '',
};

/** Adds the fields that the draft of an earlier version lacks. */
export function completeForm(draft: ServiceForm): ServiceForm {
  return Object.keys(EMPTY_FORM).every((field) => field in draft) ? draft : { ...EMPTY_FORM, ...draft };
}

export type FormField = keyof ServiceForm;

/** A validation error. `code` is a message key. */
export interface FormError {
  readonly field: FormField;
  readonly code:
    | 'missing'
    | 'bytes'
    | 'cpus'
    | 'duration'
    | 'port'
    | 'target'
    | 'envLine'
    | 'envTwice'
    | 'labelLine'
    | 'routeLabel'
    | RouteError['code']
    | 'number';
  readonly detail: string;
  /** For an error in `routes`, the label of the invalid value. */
  readonly label?: string;
}

/** Update policies by name. */
export const UPDATE_PRESETS: Readonly<
  Record<Exclude<ServiceForm['update'], 'custom'>, NonNullable<ServiceSpec['update']>>
> = {
  careful: {
    parallelism: 1,
    delayNs: 10e9,
    monitorNs: 30e9,
    order: 'start-first',
    failureAction: 'rollback',
  },
  balanced: { parallelism: 1, monitorNs: 5e9, order: 'stop-first', failureAction: 'pause' },
  fast: { parallelism: 0, monitorNs: 5e9, order: 'start-first', failureAction: 'pause' },
};

/** Derives a valid service name from the last path segment of an image, without the tag. */
export function nameFromImage(image: string): string {
  const path = image.trim().replace(/@.*$/, '');
  const last = path.slice(path.lastIndexOf('/') + 1).replace(/:.*$/, '');
  return last
    .replace(/[^a-zA-Z0-9-_.]+/g, '-')
    .replace(/^[-_.]+|[-_.]+$/g, '')
    .slice(0, 63);
}

function linesOf(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'));
}

interface Parsed<T> {
  readonly value: T;
  readonly errors: readonly FormError[];
}

function parseEnv(text: string): Parsed<readonly string[]> {
  const errors: FormError[] = [];
  const seen = new Set<string>();
  const entries: string[] = [];
  for (const line of linesOf(text)) {
    const match = /^(?:export\s+)?([A-Za-z_][\w.-]*)=(.*)$/.exec(line);
    const [, name, raw] = match ?? [];
    if (name === undefined || raw === undefined) {
      errors.push({ field: 'env', code: 'envLine', detail: line });
      continue;
    }
    if (seen.has(name)) {
      errors.push({ field: 'env', code: 'envTwice', detail: name });
    }
    seen.add(name);
    entries.push(`${name}=${raw.replace(/^(["'])(.*)\1$/, '$2')}`);
  }
  return { value: entries, errors };
}

function parseLabels(text: string): Parsed<Readonly<Record<string, string>>> {
  const errors: FormError[] = [];
  const labels: Record<string, string> = {};
  for (const line of linesOf(text)) {
    const at = line.indexOf('=');
    const key = at < 0 ? line : line.slice(0, at);
    if (at === 0) {
      errors.push({ field: 'labels', code: 'labelLine', detail: line });
    } else {
      if (isRouteLabel(key)) {
        errors.push({ field: 'labels', code: 'routeLabel', detail: key });
      }
      labels[key] = at < 0 ? '' : line.slice(at + 1);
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

  duration(field: FormField, text: string): number | undefined {
    const value = text.trim() === '' ? undefined : parseDurationField(text);
    if (text.trim() !== '' && value === undefined) {
      this.errors.push({ field, code: 'duration', detail: text.trim() });
    }
    return value;
  }

  count(field: FormField, text: string): number | undefined {
    if (text.trim() === '') {
      return undefined;
    }
    if (!/^\d+$/.test(text.trim())) {
      this.errors.push({ field, code: 'number', detail: text.trim() });
      return undefined;
    }
    return Number(text.trim());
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

function containerOf(
  form: ServiceForm,
  env: readonly string[],
  parser: FieldParser,
): ServiceSpec['task']['container'] {
  const interval = parser.duration('healthInterval', form.healthInterval);
  const retries = parser.count('healthRetries', form.healthRetries);
  const mounts = form.mounts
    .filter((mount) => mount.target.trim() !== '')
    .map((mount) => ({
      type: mount.type,
      ...(mount.type === 'tmpfs' || mount.source.trim() === '' ? {} : { source: mount.source.trim() }),
      target: mount.target.trim(),
      ...(mount.readOnly ? { readOnly: true } : {}),
    }));
  for (const mount of form.mounts) {
    const isBlank = mount.target.trim() === '' && mount.source.trim() === '';
    if (!isBlank && !mount.target.trim().startsWith('/')) {
      parser.errors.push({ field: 'mounts', code: 'target', detail: mount.target });
    }
  }
  return {
    image: form.image.trim(),
    ...(env.length === 0 ? {} : { env: [...env] }),
    ...(form.command.trim() === '' ? {} : { command: [...splitWords(form.command)] }),
    ...(form.args.trim() === '' ? {} : { args: [...splitWords(form.args)] }),
    ...(form.user.trim() === '' ? {} : { user: form.user.trim() }),
    ...(form.healthCommand.trim() === ''
      ? {}
      : {
          healthcheck: {
            test: ['CMD-SHELL', form.healthCommand.trim()],
            ...(interval === undefined ? {} : { intervalNs: interval }),
            ...(retries === undefined ? {} : { retries }),
          },
        }),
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
  const env = parseEnv(form.env);
  const labels = parseLabels(form.labels);
  const allLabels = {
    ...labels.value,
    ...labelsOfRoutes(form.routes),
    ...scheduleLabelsOf(form),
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
  const spec: ServiceSpec = {
    name,
    ...(Object.keys(allLabels).length === 0 ? {} : { labels: allLabels }),
    task: {
      container: containerOf(form, env.value, parser),
      ...(resources === undefined ? {} : { resources }),
      ...(form.restart === 'any' ? {} : { restart: { condition: form.restart } }),
      ...(constraints.length === 0 ? {} : { placement: { constraints: [...constraints] } }),
      ...(form.networks.length === 0 ? {} : { networks: form.networks.map((target) => ({ target })) }),
    },
    mode: modeOf(form),
    ...(form.mode === 'job' || form.update === 'balanced' || form.update === 'custom'
      ? {}
      : { update: UPDATE_PRESETS[form.update] }),
    ...(ports.value.length === 0 ? {} : { endpoint: { ports: ports.value } }),
  };
  return { spec, errors: [...parser.errors, ...env.errors, ...labels.errors, ...ports.errors] };
}

const FIELD_PATHS: readonly (readonly [prefix: string, field: FormField])[] = [
  ['task.container.image', 'image'],
  ['name', 'name'],
  ['mode', 'replicas'],
  ['endpoint.ports', 'ports'],
  ['task.container.env', 'env'],
  ['task.resources.reservations.nanoCpus', 'cpuReserved'],
  ['task.resources.reservations', 'memoryReserved'],
  ['task.resources.limits.nanoCpus', 'cpuLimit'],
  ['task.resources.limits', 'memoryLimit'],
  ['task.networks', 'networks'],
  ['task.container.mounts', 'mounts'],
  ['task.container.secrets', 'secrets'],
  ['task.container.configs', 'configs'],
  ['task.placement', 'constraints'],
  ['task.container.healthcheck', 'healthCommand'],
  ['task.container.command', 'command'],
  ['task.container.args', 'args'],
  ['task.container.user', 'user'],
  ['update', 'update'],
  ['task.restart', 'restart'],
  [`labels.${SCHEDULE_LABELS.timeZone}`, 'timeZone'],
  [`labels.${SCHEDULE_LABELS.cron}`, 'schedule'],
  ['labels', 'labels'],
];

/** Returns the route label that the JSON path in a manager's field error names. */
export function routeLabelOfPath(path: string): string | undefined {
  const label = /^(?:spec\.)?labels\.(.+)$/.exec(path)?.[1];
  return label !== undefined && isRouteLabel(label) ? label : undefined;
}

/** Maps the JSON path in a manager's field error to a form field. An error about all labels concerns the routes, if any. */
export function fieldOfPath(path: string, hasRoutes = false): FormField | undefined {
  const plain = path.replace(/^spec\./, '');
  if (routeLabelOfPath(path) !== undefined || (hasRoutes && plain === 'labels')) {
    return 'routes';
  }
  return FIELD_PATHS.find(
    ([prefix]) => plain === prefix || plain.startsWith(`${prefix}.`) || plain.startsWith(`${prefix}[`),
  )?.[1];
}
