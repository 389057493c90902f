import { formatBytes, formatDurationMs } from '@skep/kernel';

import { plannedImage } from './compose-file.ts';
import type { Finding } from './findings.ts';
import { hostnameOf } from './nodes.ts';
import type { ObjectPlan } from './objects.ts';
import type { MigrationPlan, WorkloadPlan } from './plan.ts';

/** The assumptions of the downtime estimate. */
const COPY_BYTES_PER_SECOND = 50 * 1024 * 1024;
const SWITCH_SECONDS = 10;
const DEFAULT_GRACE_SECONDS = 10;

interface ObjectNames {
  readonly networks: readonly string[];
  readonly secrets: readonly string[];
  readonly configs: readonly string[];
}

interface Findings {
  readonly differences: readonly string[];
  readonly blockers: readonly string[];
}

interface WorkloadReport extends ObjectNames, Findings {
  readonly name: string;
  readonly kind: string;
  readonly phase: WorkloadPlan['phase'];
  /** Workloads with the same number stop and start together. */
  readonly step: number;
  readonly services: readonly {
    readonly name: string;
    readonly image: string;
    readonly isImageCopied: boolean;
    readonly ports: readonly string[];
  }[];
  readonly volumes: readonly {
    readonly name: string;
    readonly from: string;
    readonly to: string;
    readonly sizeBytes?: number | undefined;
  }[];
  /** From no changed files and a prompt stop, to all files changed and the longest grace period. */
  readonly downtimeSeconds: { readonly min: number; readonly max: number };
}

/** A plan without secret values. `swarm migrate plan --format json` prints it. */
export interface Report extends Findings {
  readonly nodes: readonly {
    readonly from: string;
    readonly to: string;
    readonly isSameHost: boolean;
    readonly labels: readonly string[];
  }[];
  readonly workloads: readonly WorkloadReport[];
  readonly unused: ObjectNames;
}

function namesOf({ networks, secrets, configs }: ObjectPlan): ObjectNames {
  return {
    networks: networks.map(({ name }) => name),
    secrets: secrets.map(({ Spec }) => Spec.Name ?? ''),
    configs: configs.map(({ Spec }) => Spec.Name ?? ''),
  };
}

function split(findings: readonly Finding[]): Findings {
  const messages = (wanted: Finding['kind']): string[] =>
    findings.filter(({ kind }) => kind === wanted).map(({ message }) => message);
  return { differences: messages('difference'), blockers: messages('blocker') };
}

export function graceSecondsOf({ services }: WorkloadPlan): number {
  const periods = services.map(
    ({ spec }) => spec.task.container.stopGracePeriodNs ?? DEFAULT_GRACE_SECONDS * 1e9,
  );
  return Math.ceil(Math.max(0, ...periods) / 1e9);
}

export function toReport({ nodes, steps, leftovers, findings }: MigrationPlan): Report {
  return {
    nodes: [...nodes.moves.values()].map(({ from, to, isSameHost, addedLabels }) => ({
      ...{ from: from.hostname, to: hostnameOf(to), isSameHost },
      labels: Object.entries(addedLabels).map(([key, value]) => `${key}=${value}`),
    })),
    workloads: steps.flatMap((step, index) => {
      const bytes = step
        .flatMap(({ volumes }) => volumes)
        .reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0);
      const max =
        SWITCH_SECONDS + Math.max(...step.map(graceSecondsOf)) + Math.ceil(bytes / COPY_BYTES_PER_SECOND);
      return step.map((plan) => ({
        ...workloadReport(plan),
        step: index + 1,
        downtimeSeconds: { min: SWITCH_SECONDS, max },
      }));
    }),
    unused: namesOf(leftovers),
    ...split(findings),
  };
}

function workloadReport({
  workload,
  phase,
  services,
  objects,
  volumes,
  findings,
}: WorkloadPlan): Omit<WorkloadReport, 'step' | 'downtimeSeconds'> {
  return {
    ...{ name: workload.name, kind: workload.kind, phase },
    services: services.map(({ spec, image }) => ({
      name: spec.name,
      image: plannedImage(image),
      isImageCopied: image.pull === undefined,
      ports: (spec.endpoint?.ports ?? []).flatMap(({ publishedPort, protocol }) =>
        publishedPort === undefined ? [] : [`${String(publishedPort)}/${protocol}`],
      ),
    })),
    ...namesOf(objects),
    volumes: volumes.map(({ name, move, sizeBytes }) => ({
      name,
      from: move.from.hostname,
      to: hostnameOf(move.to),
      sizeBytes,
    })),
    ...split(findings),
  };
}

export const blockersOf = ({ workloads, blockers }: Report): string[] => [
  ...blockers,
  ...workloads.flatMap(({ name, blockers: own }) => own.map((message) => `${name}: ${message}`)),
];

const rows = (title: string, values: readonly string[]): string[] =>
  values.map((value, index) => `  ${(index === 0 ? title : '').padEnd(11)} ${value}`);

const listRow = (title: string, names: readonly string[]): string[] =>
  rows(title, names.length === 0 ? [] : [names.join(', ')]);

const objectRows = ({ networks, secrets, configs }: ObjectNames): string[] => [
  ...listRow('networks', networks),
  ...listRow('secrets', secrets),
  ...listRow('configs', configs),
];

const findingRows = ({ differences, blockers }: Findings): string[] => [
  ...differences.flatMap((message) => rows('differs', [message])),
  ...blockers.flatMap((message) => rows('BLOCKED', [message])),
];

function renderWorkload(report: WorkloadReport, all: readonly WorkloadReport[]): string[] {
  const {
    name,
    kind,
    phase,
    services,
    volumes,
    downtimeSeconds: { min, max },
  } = report;
  if (phase === 'moved') {
    return [`${kind} ${name}: already moved`, ...findingRows(report)];
  }
  const partners = all
    .filter((other) => other !== report && other.step === report.step)
    .map((other) => other.name);
  const downtime = `${formatDurationMs(min * 1000)} to ${formatDurationMs(max * 1000)}, plus the start time of the application`;
  return [
    `${kind} ${name}${phase === 'stopped' ? ': stopped in Docker, not yet started in Skep' : ''}`,
    ...rows(
      'services',
      services.map(({ name: service, image, isImageCopied, ports }) => {
        const published = ports.length === 0 ? '' : `, publishes ${ports.join(' ')}`;
        return `${service}: ${image.replace(/(@sha256:.{12}).*/, '$1')}${isImageCopied ? ' (copied from Docker)' : ''}${published}`;
      }),
    ),
    ...objectRows(report),
    ...rows(
      'volumes',
      volumes.map(
        ({ name: volume, from, to, sizeBytes }) =>
          `${volume}: ${from} -> ${to}${sizeBytes === undefined ? '' : `, ${formatBytes(sizeBytes)}`}`,
      ),
    ),
    ...listRow('moves with', partners),
    ...rows('downtime', services.length === 0 ? [] : [downtime]),
    ...findingRows(report),
  ];
}

export function renderReport(report: Report): string {
  const { nodes, workloads, unused } = report;
  const titled = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [title, ...lines];
  const sections = [
    titled(
      'nodes',
      nodes.map(
        ({ from, to, isSameHost, labels }) =>
          `  ${from} -> ${to}${isSameHost ? ' (same host)' : ''}${labels.length === 0 ? '' : `, with the labels ${labels.join(' ')}`}`,
      ),
    ),
    ...(workloads.length === 0 ? [['Docker has nothing to move. For Compose projects, use --compose.']] : []),
    ...workloads.map((workload) => renderWorkload(workload, workloads)),
    titled('other', [...objectRows(unused), ...findingRows(report)]),
  ];
  return sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}
