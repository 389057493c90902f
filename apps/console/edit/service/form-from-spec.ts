import { isDeepEqual } from '@skep/kernel/deep-equal';
import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import type { FileTarget, ServiceSpec } from '@skep/model';
import { PEER_DISCOVERY_LABEL, hasPeerDiscovery } from '@skep/model/peer-discovery';
import { REBALANCE_LABEL, rebalanceChoiceOf } from '@skep/model/rebalance-label';
import { SCHEDULE_LABELS } from '@skep/model/schedule-labels';

import { bytesText, cpusText, durationText } from '../changes/value-text.ts';
import { splitLabels } from './route-rows.ts';
import { UPDATE_PRESETS, type PayloadRow, type ServiceForm } from './service-form.ts';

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
  SCHEDULE_LABELS.cron,
  SCHEDULE_LABELS.timeZone,
];

function updateOf(update: ServiceSpec['update']): ServiceForm['update'] {
  if (update === undefined) {
    return 'balanced';
  }
  const found = (['careful', 'fast'] as const).find((name) => isDeepEqual(UPDATE_PRESETS[name], update));
  return found ?? 'custom';
}

function payload(id: string, name: string, { name: target, ...access }: FileTarget): PayloadRow {
  const isDefault = access.uid === '0' && access.gid === '0' && access.mode === 0o444;
  return isDefault ? { id, name, target } : { id, name, target, access };
}

function containerForm(container: ServiceSpec['task']['container']) {
  const { healthcheck } = container;
  const isShell = healthcheck?.test?.[0] === 'CMD-SHELL';
  return {
    image: container.image,
    env: (container.env ?? []).join('\n'),
    mounts: (container.mounts ?? []).map((mount) => ({
      type: mount.type,
      source: mount.source ?? '',
      target: mount.target,
      readOnly: mount.readOnly ?? false,
    })),
    secrets: (container.secrets ?? []).map((each) => payload(each.secretId, each.secretName, each.file)),
    configs: (container.configs ?? []).map((each) => payload(each.configId, each.configName, each.file)),
    healthCommand: isShell ? (healthcheck.test ?? []).slice(1).join(' ') : '',
    healthInterval: isShell ? durationText(healthcheck.intervalNs) : '',
    healthRetries: isShell && healthcheck.retries !== undefined ? String(healthcheck.retries) : '',
    command: (container.command ?? []).map(shellQuoteIfNeeded).join(' '),
    args: (container.args ?? []).map(shellQuoteIfNeeded).join(' '),
    user: container.user ?? '',
  };
}

/**
 * Converts a spec to a form. Fields that the form lacks are preserved, because a change is sent as the diff of two
 * forms (`diffPatch`).
 */
export function fromSpec(spec: ServiceSpec, networkName: (target: string) => string): ServiceForm {
  const { resources, placement, restart, networks } = spec.task;
  const { routes, others } = splitLabels(spec.labels ?? {});
  return {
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
    networks: (networks ?? []).map(({ target }) => networkName(target)),
    peerDiscovery: hasPeerDiscovery(spec),
    constraints: (placement?.constraints ?? []).join('\n'),
    rebalance: rebalanceChoiceOf(spec.labels),
    update: updateOf(spec.update),
    restart: restart?.condition ?? 'any',
    labels: Object.entries(others)
      .filter(([key]) => !FIELD_LABELS.includes(key))
      .map(([key, value]) => (value === '' ? key : `${key}=${value}`))
      .join('\n'),
  };
}
