import { SwarmError, isDeepEqual } from '@skep/kernel';
import {
  addressesOverlap,
  describeLogDriverProblem,
  isNetworkMode,
  logDriverProblem,
  retainedSpecs,
  volumeDriverProblem,
  isJobMode,
  type NetworkAttachmentConfig,
  type PortConfig,
  type Service,
  type ServiceSpec,
  type TaskSpec,
} from '@skep/model';
import { parseConstraints } from '@skep/model/constraint';
import { ignoredEndpointOptions } from '@skep/model/ignored-options';
import { volumeLabelError } from '@skep/model/settings';
import { projectOf, projectState, type ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { originalNameOf } from '../../core/commands/payload-versions.ts';
import { resolveNetwork } from '../../core/commands/resolve.ts';
import { specsHoldingPorts } from '../../core/revisions/revisions.ts';
import { withTargetReplicas } from '../../core/tasks/sidecars.ts';
import { hostModePorts, needsIngress } from '../../core/tasks/task-ports.ts';
import { hasStaticPort } from '../../placement/allocator/ports.ts';
import { assertAutoscale } from '../autoscale/autoscale.ts';
import { assertPortsNotReserved } from '../networks/reserved-ports.ts';
import { assertStaticAddresses } from '../networks/static-addresses.ts';
import { assertSecretVariables } from '../payloads/secret-variables.ts';
import { assertPreStart } from '../pre-start/pre-start-checks.ts';
import { assertOwnReferences, isSameProject } from '../references/project-references.ts';
import { assertStaysInQuarantine } from '../releases/quarantined-service.ts';
import { assertRoutes } from '../routes/service-routes.ts';
import { assertSchedule } from '../schedules/schedule-labels.ts';
import { assertSidecarSpec } from '../sidecars/sidecar-checks.ts';
import { assertContainer } from './container-checks.ts';
import { assertSettings, settingRules } from './service-settings.ts';
import { assertRules, type SpecRule } from './spec-rules.ts';

/**
 * Validates a service spec beyond its schema, and resolves its references: networks to IDs, secrets and configs to ID
 * and name. Defaults are not filled in; they apply when the spec is read.
 * @throws SwarmError `invalid_argument` with Swarm's message and the path of the field.
 */
export function resolveServiceSpec(
  tx: ReadTx,
  spec: ServiceSpec,
  ownId?: string,
  isRollback?: boolean,
): ServiceSpec {
  const stored = ownId === undefined ? undefined : tx.get('service', ownId);
  assertOwnReferences(tx, spec, stored?.spec);
  assertSidecarSpec(tx, spec, stored);
  assertMounts(spec.task);
  assertContainer(spec.task);
  assertPreStart(spec.task.container);
  assertMode(spec);
  assertSchedule(spec, stored);
  assertPorts(spec);

  const retained = stored === undefined ? [] : retainedSpecs(stored);
  const accepted = isRollback === true ? [spec] : retained;
  assertSettings(spec, accepted);
  assertRules(specRules(tx, stored?.spec), spec, accepted);
  assertPortsFree(tx, spec, ownId);
  assertPortsNotReserved(tx, spec, stored?.spec);
  if (needsIngress(spec) && tx.ingressNetwork() === undefined) {
    throw new SwarmError(
      'failed_precondition',
      'service needs ingress network, but no ingress network is present',
    );
  }
  const visible = projectState(tx, projectOf(tx, spec.name));
  const task = resolveNetworks(visible, spec.task);
  assertStaticAddresses(tx, { ...spec, task }, ownId);
  const resolved = { ...spec, task: resolvePayloads(visible, task) };
  assertStaysInQuarantine(tx, resolved, stored);
  assertSecretVariables(tx, resolved.task.container);
  assertRoutes(tx, resolved, ownId);
  assertAutoscale(resolved, stored?.spec);
  return withTargetReplicas(tx, resolved);
}

function specRules(tx: ReadTx, stored: ServiceSpec | undefined): SpecRule[] {
  return [
    {
      input: ({ task }) => task.container.mounts,
      assert: ({ task }) => assertVolumeDrivers(task, stored?.task),
    },
    { input: ({ task }) => task.container.mounts, assert: ({ task }) => assertVolumeNames(task) },
    { input: ({ task }) => task.placement?.constraints, assert: ({ task }) => assertPlacement(task) },
    { input: ({ task }) => task.logDriver, assert: ({ task }) => assertLogDriver(task) },
    {
      input: ({ task }) => task.networks?.flatMap(({ driverOpts }) => ignoredEndpointOptions(driverOpts)),
      assert: ({ task }) => assertEndpointOptions(task),
    },
    ...settingRules(tx, stored),
  ];
}

function assertMounts(task: TaskSpec): void {
  const targets = new Set<string>();
  for (const field of ['mounts', 'imageMounts'] as const) {
    task.container[field]?.forEach((mount, index) => {
      if (targets.has(mount.target)) {
        throw invalidField(
          `task.container.${field}[${String(index)}].target`,
          `ContainerSpec: duplicate mount point: ${mount.target}`,
          'duplicate',
        );
      }
      targets.add(mount.target);
    });
  }
}

/** A mount that the service already has passes, also when its other mounts change. */
function assertVolumeDrivers(task: TaskSpec, stored: TaskSpec | undefined): void {
  task.container.mounts?.forEach(({ volume }, index) => {
    const path = `task.container.mounts[${String(index)}].volume`;
    const isStored = stored?.container.mounts?.some((mount) => isDeepEqual(mount.volume, volume)) === true;
    const driverProblem = volumeDriverProblem(volume?.driver?.name ?? '');
    const problem = driverProblem ?? volumeLabelError(volume?.labels);
    if (problem !== undefined && !isStored) {
      throw invalidField(`${path}.${driverProblem === undefined ? 'labels' : 'driver.name'}`, problem);
    }
  });
}

/** Applies the rule of the nodes. A template is expanded there, so only the text around it is checked. */
function assertVolumeNames(task: TaskSpec): void {
  task.container.mounts?.forEach(({ type, source = '' }, index) => {
    if (
      type === 'volume' &&
      source !== '' &&
      !/^[a-zA-Z0-9][\w.-]{1,254}$/.test(source.replace(/\{\{.*\}\}/s, 'id'))
    ) {
      throw invalidField(
        `task.container.mounts[${String(index)}].source`,
        `invalid volume name "${source.slice(0, 80)}"; use 2 to 255 letters, digits, "_", "." or "-", starting with a letter or digit`,
      );
    }
  });
}

function assertPlacement(task: TaskSpec): void {
  const parsed = parseConstraints(task.placement?.constraints ?? []);
  if (!parsed.ok) {
    throw invalidField('task.placement.constraints', parsed.error.message);
  }
}

function assertEndpointOptions({ networks = [] }: TaskSpec): void {
  networks.forEach(({ driverOpts }, index) => {
    const [found] = ignoredEndpointOptions(driverOpts);
    if (found !== undefined) {
      throw invalidField(`task.networks[${String(index)}].driverOpts`, found.problem);
    }
  });
}

function assertLogDriver({ logDriver }: TaskSpec): void {
  const problem = logDriver && logDriverProblem(logDriver);
  if (problem) {
    const field = problem.option === undefined ? 'name' : `options.${problem.option}`;
    throw invalidField(`task.logDriver.${field}`, describeLogDriverProblem(problem));
  }
}

function assertMode(spec: ServiceSpec): void {
  if (isJobMode(spec.mode) && spec.update !== undefined) {
    throw invalidField('update', 'update config is not allowed for job-mode services');
  }
}

function assertPorts(spec: ServiceSpec): void {
  const seen: PortConfig[] = [];
  spec.endpoint?.ports?.forEach((port, index) => {
    const path = `endpoint.ports[${String(index)}]`;
    if (spec.endpoint?.mode === 'dnsrr' && port.publishMode === 'ingress') {
      throw invalidField(
        `${path}.publishMode`,
        "EndpointSpec: port published with ingress mode can't be used with dnsrr mode",
      );
    }
    if (port.hostIp !== undefined && port.publishMode === 'ingress') {
      throw invalidField(
        `${path}.hostIp`,
        'EndpointSpec: the routing mesh listens on all addresses; use host mode to publish a port on one address',
      );
    }
    if (!hasStaticPort(port)) {
      return;
    }
    const isTaken = seen.some(
      (other) =>
        other.protocol === port.protocol &&
        other.publishedPort === port.publishedPort &&
        addressesOverlap(other.hostIp, port.hostIp),
    );
    if (isTaken) {
      throw invalidField(
        `${path}.publishedPort`,
        'EndpointSpec: duplicate published ports provided',
        'duplicate',
      );
    }
    seen.push(port);
  });
}

/** An ingress port conflicts with any use of that port by another service. Services may share a host-mode port. */
function assertPortsFree(tx: ReadTx, spec: ServiceSpec, ownId: string | undefined): void {
  spec.endpoint?.ports?.forEach((port, index) => {
    if (!hasStaticPort(port)) {
      return;
    }
    const owner = tx.ownerOfIngressPort(port.protocol, port.publishedPort ?? 0);
    const holder = owner === undefined || owner.id === ownId ? undefined : tx.get('service', owner.id);
    if (holder !== undefined) {
      throw portConflictError(port, index, { service: ownOrHidden(tx, holder, spec), use: 'an ingress' });
    }
    const hostUser =
      port.publishMode === 'host' || owner !== undefined ? undefined : otherHostPortUser(tx, port, ownId);
    if (hostUser !== undefined) {
      throw portConflictError(port, index, {
        service: ownOrHidden(tx, hostUser, spec),
        use: 'a host-published',
      });
    }
  });
}

function otherHostPortUser(
  tx: ReadTx,
  { protocol, publishedPort = 0 }: PortConfig,
  ownId: string | undefined,
): Service | undefined {
  const isSame = (held: PortConfig): boolean =>
    held.protocol === protocol && held.publishedPort === publishedPort;
  return tx
    .servicesByHostPort(protocol, publishedPort)
    .find(
      (service) => service.id !== ownId && specsHoldingPorts(service).flatMap(hostModePorts).some(isSame),
    );
}

const ownOrHidden = (tx: ReadTx, holder: Service, { name }: ServiceSpec): Service | undefined =>
  isSameProject(tx, holder.spec.name, name) ? holder : undefined;

function portConflictError(
  port: PortConfig,
  index: number,
  { service, use }: { readonly service: Service | undefined; readonly use: string },
): SwarmError {
  const holder =
    service === undefined ? 'a service of another project' : `service '${service.spec.name}' (${service.id})`;
  const message = `port '${String(port.publishedPort)}' is already in use by ${holder} as ${use} port`;
  return new SwarmError('invalid_argument', message, {
    fields: [{ path: `endpoint.ports[${String(index)}].publishedPort`, code: 'in_use', message }],
    details: {
      port: port.publishedPort,
      ...(service && { serviceId: service.id, serviceName: service.spec.name }),
    },
  });
}

function resolveNetworks(tx: ReadTx, task: TaskSpec): TaskSpec {
  if (task.networks === undefined || task.networks.length === 0) {
    return task;
  }
  const seen = new Set<string>();
  const networks: NetworkAttachmentConfig[] = [];
  task.networks.forEach((attachment, index) => {
    const target = isNetworkMode(attachment.target)
      ? attachment.target
      : networkId(tx, attachment.target, `task.networks[${String(index)}].target`);
    if (!seen.has(target)) {
      seen.add(target);
      networks.push({ ...attachment, target });
    }
  });
  return { ...task, networks };
}

function networkId(tx: ReadTx, ref: string, path: string): string {
  let network;
  try {
    network = resolveNetwork(tx, ref);
  } catch (error) {
    throw new SwarmError('not_found', `network ${ref} not found`, {
      cause: error,
      fields: [{ path, code: 'not_found', message: `network ${ref} not found` }],
    });
  }
  if (network.spec.ingress === true) {
    throw invalidField(
      path,
      `Service cannot be explicitly attached to the ingress network "${network.spec.name}"`,
    );
  }
  return network.id;
}

interface PayloadReference {
  readonly id: string;
  readonly name: string;
  readonly fileName: string;
}

function resolvePayloads(tx: ReadTx, task: TaskSpec): TaskSpec {
  const { secrets, configs } = task.container;
  if (secrets === undefined && configs === undefined) {
    return task;
  }
  const container = { ...task.container };
  if (secrets !== undefined) {
    const found = findPayloads(
      tx,
      'secret',
      secrets.map(({ secretId: id, secretName: name, file }) => ({ id, name, fileName: file.name })),
    );
    container.secrets = secrets.map((reference, index) => ({
      ...reference,
      secretId: found[index]?.id ?? '',
      secretName: found[index]?.name ?? '',
    }));
  }
  if (configs !== undefined) {
    const found = findPayloads(
      tx,
      'config',
      configs.map(({ configId: id, configName: name, file }) => ({ id, name, fileName: file.name })),
    );
    container.configs = configs.map((reference, index) => ({
      ...reference,
      configId: found[index]?.id ?? '',
      configName: found[index]?.name ?? '',
    }));
  }
  return { ...task, container };
}

/** Resolves references by ID, by name (empty ID), or by both, which must then agree. */
function findPayloads(
  tx: ReadTx,
  kind: 'secret' | 'config',
  references: readonly PayloadReference[],
): { readonly id: string; readonly name: string }[] {
  const missing: string[] = [];
  const byFile = new Map<string, string>();
  const found = references.map(({ id, name, fileName }) => {
    const payload = id === '' ? tx.byName(kind, name) : (tx.get(kind, id) ?? tx.byName(kind, id));
    const names = payload === undefined ? [] : [payload.spec.name, originalNameOf(payload)];
    if (payload === undefined || (name !== '' && !names.includes(name))) {
      missing.push(name === '' ? id : name);
      return { id, name };
    }
    const other = byFile.get(fileName);
    if (other !== undefined) {
      throw invalidField(
        `task.container.${kind}s`,
        `${kind} references '${other}' and '${payload.spec.name}' have a conflicting target: '${fileName}'`,
        'duplicate',
      );
    }
    byFile.set(fileName, payload.spec.name);
    return { id: payload.id, name: name === '' ? payload.spec.name : name };
  });
  if (missing.length > 0) {
    const noun = missing.length === 1 ? kind : `${kind}s`;
    const message = `${noun} not found: ${missing.join(', ')}`;
    throw new SwarmError('invalid_argument', message, {
      fields: [{ path: `task.container.${kind}s`, code: 'not_found', message }],
      details: { missingPayloads: [...new Set(missing)].map((name) => ({ kind, name })) },
    });
  }
  return found;
}
