import { SwarmError, unwrap } from '@skep/kernel';
import {
  isPredefinedNetwork,
  overlayOptionProblem,
  liveSpecs,
  type Network,
  type NetworkSpec,
  type Service,
} from '@skep/model';
import { ENCRYPTED_OPTION, isEncryptedNetwork } from '@skep/model/network-encryption';
import { servicesReferencing, type ReadTx, type WriteTx } from '@skep/store';

import { invalidField, type ControlEnv } from '../../core/commands/env.ts';
import { resolveNetwork } from '../../core/commands/resolve.ts';
import { isActive } from '../../core/tasks/slot.ts';
import { needsIngress } from '../../core/tasks/task-ports.ts';
import { assertValidIpam, chooseSubnets, isOverlay } from '../../placement/allocator/ipam.ts';
import { chooseVni } from '../../placement/allocator/vni.ts';
import { assertStackInProject, isSameProject } from '../references/project-references.ts';
import { heldError, holdersOf } from '../references/retained-objects.ts';
import { containersOn } from './attachment.ts';

/**
 * Creates an overlay network. The allocator assigns its VNI and subnet afterwards.
 * @throws SwarmError `invalid_argument` (name, driver, IPAM), `name_conflict`, `failed_precondition` if a subnet
 * overlaps another.
 */
export function createNetwork(tx: WriteTx, spec: NetworkSpec, env: ControlEnv): Network {
  // Docker clients use `default` for the default bridge. Lookups by name ignore case.
  const name = spec.name.toLowerCase();
  if (isPredefinedNetwork(name) || name === 'default') {
    throw invalidField('name', `${spec.name} is a predefined network on every host; use another name`);
  }
  if (!isOverlay(spec)) {
    throw invalidField(
      'driver',
      `invalid driver specified: ${String(spec.driver)}; cluster networks must use the overlay driver`,
    );
  }
  if (spec.ingress === true && spec.attachable === true) {
    throw invalidField('attachable', 'ingress network cannot be attachable');
  }
  if (spec.ingress === true && spec.internal === true) {
    throw invalidField('internal', 'ingress network cannot be internal');
  }
  for (const [key, value] of Object.entries(spec.driverOpts ?? {})) {
    const problem = overlayOptionProblem(key, value);
    if (problem !== undefined) {
      throw invalidField('driverOpts', problem);
    }
  }
  assertStackInProject(tx, spec);
  assertValidIpam(spec);
  const id = env.newId();
  unwrap(chooseSubnets(tx, { id, spec }));
  unwrap(chooseVni(tx, spec.driverOpts));
  return tx.create('network', { id, spec: withEncryption(tx, spec) });
}

/** Stores the cluster's default as the option, so that every client shows it and a later change has no effect. */
function withEncryption(tx: ReadTx, spec: NetworkSpec): NetworkSpec {
  const isDefault =
    tx.cluster()?.encryptNetworks === true && spec.driverOpts?.[ENCRYPTED_OPTION] === undefined;
  const driverOpts = isDefault ? { ...spec.driverOpts, [ENCRYPTED_OPTION]: 'true' } : spec.driverOpts;
  if (!isEncryptedNetwork(driverOpts)) {
    return spec;
  }
  return { ...spec, driverOpts };
}

/**
 * Removes a network that no service or standalone container uses. The name is released immediately. The subnet and VNI
 * are released when the last task with an address on the network terminates.
 * @throws SwarmError `failed_precondition` "network x is in use by service y".
 */
export function removeNetwork(tx: WriteTx, ref: string): Network {
  const network = resolveNetwork(tx, ref);
  if (network.spec.ingress === true) {
    const user = tx
      .list('service')
      .find((service) => isLive(service) && liveSpecs(service).some(needsIngress));
    if (user !== undefined && !isSameProject(tx, user.spec.name, network.spec.name)) {
      throw new SwarmError(
        'failed_precondition',
        'ingress network cannot be removed because a service of another project depends on it',
      );
    }
    if (user !== undefined) {
      throw new SwarmError(
        'failed_precondition',
        `ingress network cannot be removed because service ${user.id} depends on it`,
        { details: { serviceId: user.id, serviceName: user.spec.name } },
      );
    }
  }
  const user = servicesReferencing(tx, 'network', network.id)[0];
  if (user !== undefined && !isSameProject(tx, user.spec.name, network.spec.name)) {
    throw new SwarmError(
      'failed_precondition',
      `network ${network.spec.name} is in use by a service of another project`,
    );
  }
  if (user !== undefined) {
    throw new SwarmError('failed_precondition', `network ${network.id} is in use by service ${user.id}`, {
      details: { serviceId: user.id, serviceName: user.spec.name },
    });
  }
  const holder = holdersOf(tx, network.id).find(
    ({ hasFailed }) => hasFailed || hasActiveTasks(tx, network.id),
  );
  if (holder !== undefined) {
    throw heldError('network', network.spec.name, holder);
  }
  const containers = containersOn(tx, network.id);
  if (containers !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `network ${network.spec.name} is in use by containers: ${containers}; remove or disconnect them first`,
    );
  }
  if (tx.countAddresses(network.id) === 0) {
    tx.remove('network', network.id, { version: network.version });
  } else {
    tx.update('network', { ...network, pendingDelete: true });
  }
  return network;
}

const hasActiveTasks = (tx: ReadTx, id: string): boolean =>
  tx.list('task').some((task) => isActive(task) && task.networks.some(({ networkId }) => networkId === id));

const isLive = (service: Service): boolean => service.pendingDelete !== true;
