import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import type { FileTarget, ServiceSpec } from '@skep/model';
import { AT_MOST_ONCE_LABEL, hasAtMostOnceLabel } from '@skep/model/at-most-once';
import { PEER_DISCOVERY_LABEL, hasPeerDiscovery } from '@skep/model/peer-discovery';
import { REBALANCE_LABEL, rebalanceChoiceOf } from '@skep/model/rebalance-label';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';

import { bytesText, cpusText } from '../changes/value-text.ts';
import { mountRowOf } from './mount-rows.ts';
import { networkRowOf } from './network-rows.ts';
import { optionText } from './option-text.ts';
import { otherFieldsText } from './other-fields.ts';
import { splitLabels } from './route-rows.ts';
import type { PayloadRow, ServiceForm } from './service-form.ts';
import { optionValues } from './spec-options.ts';
import { variableRowOf } from './variable-rows.ts';

const FORM_MODES = {
  replicated: 'replicated',
  global: 'global',
  'replicated-job': 'job',
  'global-job': 'job',
} as const;

/** The labels that have their own field, apart from routes. */
const FIELD_LABELS: readonly string[] = [
  PEER_DISCOVERY_LABEL,
  REBALANCE_LABEL,
  AT_MOST_ONCE_LABEL,
  SCHEDULE_LABELS.cron,
  SCHEDULE_LABELS.timeZone,
];

function healthCommandOf(test: readonly string[]): string {
  if (test.length === 0) {
    return '';
  }
  return test[0] === 'CMD-SHELL' ? test.slice(1).join(' ') : JSON.stringify(test);
}

function payload(id: string, name: string, { name: target, ...access }: FileTarget): PayloadRow {
  const isDefault = access.uid === '0' && access.gid === '0' && access.mode === 0o444;
  return isDefault ? { id, name, target } : { id, name, target, access };
}

function containerForm(container: ServiceSpec['task']['container']) {
  return {
    image: container.image,
    env: (container.env ?? []).map((entry) => variableRowOf(entry)),
    mounts: (container.mounts ?? []).map((mount) => mountRowOf(mount)),
    secrets: (container.secrets ?? []).map((each) => payload(each.secretId, each.secretName, each.file)),
    configs: (container.configs ?? []).map((each) => payload(each.configId, each.configName, each.file)),
    healthCommand: healthCommandOf(container.healthcheck?.test ?? []),
    command: (container.command ?? []).map(shellQuoteIfNeeded).join(' '),
    args: (container.args ?? []).map(shellQuoteIfNeeded).join(' '),
    user: container.user ?? '',
  };
}

/** Converts a spec to a form. `other` holds the settings that have no form field. */
export function fromSpec(spec: ServiceSpec, networkName: (target: string) => string): ServiceForm {
  const { resources, placement, restart, networks } = spec.task;
  const { routes, others } = splitLabels(spec.labels ?? {});
  return {
    ...optionValues((option) => optionText(option, spec)),
    ...containerForm(spec.task.container),
    name: spec.name,
    mode: FORM_MODES[spec.mode.type],
    schedule: others[SCHEDULE_LABELS.cron] ?? '',
    timeZone: others[SCHEDULE_LABELS.timeZone] ?? '',
    replicas: spec.mode.type === 'replicated' ? spec.mode.replicas : 1,
    routes,
    ports: (spec.endpoint?.ports ?? []).map((port) => ({
      published:
        port.publishedPort === undefined || port.publishedPort === 0 ? '' : String(port.publishedPort),
      target: String(port.targetPort),
      protocol: port.protocol === 'udp' ? 'udp' : 'tcp',
      mode: port.publishMode,
      ...(port.hostIp === undefined ? {} : { hostIp: port.hostIp }),
    })),
    cpuReserved: cpusText(resources?.reservations?.nanoCpus),
    memoryReserved: bytesText(resources?.reservations?.memoryBytes),
    cpuLimit: cpusText(resources?.limits?.nanoCpus),
    memoryLimit: bytesText(resources?.limits?.memoryBytes),
    networks: (networks ?? []).map((each) => networkRowOf(each, networkName)),
    peerDiscovery: hasPeerDiscovery(spec),
    constraints: (placement?.constraints ?? []).join('\n'),
    atMostOnce: hasAtMostOnceLabel(spec),
    rebalance: rebalanceChoiceOf(spec.labels),
    other: otherFieldsText(spec),
    restart: restart?.condition ?? 'any',
    labels: Object.entries(others)
      .filter(([key]) => !FIELD_LABELS.includes(key))
      .map(([key, value]) => (value === '' ? key : `${key}=${value}`))
      .join('\n'),
  };
}
