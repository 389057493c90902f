import { SwarmError } from '@skep/kernel';
import { runsOncePerSlot, isEncryptedNetwork, sessionSupports, type SessionFeature } from '@skep/model';
import { hasNetworkPolicy } from '@skep/model/network-policy';
import type { ReadTx } from '@skep/store';

import { hasIpv6HostAddress } from '../allocator/ports.ts';
import { isWriterWithoutFailover } from '../failover/start-gates.ts';
import { usesProjects } from './projects.ts';
import { usesSecondFactors } from './second-factor.ts';
import { usesSso } from './sso-settings.ts';

interface Requirement {
  readonly subject: string;
  /** A host has no manager level before it is a manager. Its agent is of the same release, and has this feature. */
  readonly feature: SessionFeature;
  readonly isUsed: (tx: ReadTx) => boolean;
}

/** The features that an older manager would break. */
const REQUIREMENTS: readonly Requirement[] = [
  {
    subject: 'a rotated CA',
    feature: 'trustUpdates',
    // An older manager derives the channel key from the current CA key, and cannot decrypt credentials with it.
    isUsed: (tx) => (tx.cluster()?.caRotation ?? tx.cluster()?.ca.channelKey) !== undefined,
  },
  {
    subject: 'encrypted networks',
    feature: 'encryptedNetworks',
    isUsed: (tx) =>
      tx.cluster()?.encryptNetworks === true ||
      tx.list('network').some(({ spec }) => isEncryptedNetwork(spec.driverOpts)),
  },
  {
    subject: 'overlay networks with IPv6',
    feature: 'ipv6',
    isUsed: (tx) => tx.list('network').some(({ spec }) => spec.ipv6 === true),
  },
  {
    subject: 'ports published on an IPv6 address',
    feature: 'ipv6',
    isUsed: (tx) => tx.list('service').some(({ spec }) => hasIpv6HostAddress(spec)),
  },
  {
    subject: 'the Docker API listener',
    feature: 'remoteDockerClients',
    isUsed: (tx) => tx.cluster()?.dockerListener?.isEnabled === true,
  },
  { subject: 'a floating IP', feature: 'floatingIp', isUsed: (tx) => tx.cluster()?.floatingIp !== undefined },
  { subject: 'second factors', feature: 'lostTasks', isUsed: usesSecondFactors },
  {
    subject: 'network policies',
    feature: 'isolation',
    isUsed: (tx) => tx.list('service').some(({ spec }) => hasNetworkPolicy(spec)),
  },
  {
    subject: 'single sign-on',
    feature: 'lostTasks',
    isUsed: usesSso,
  },
  {
    subject: 'at-most-once services',
    feature: 'lostTasks',
    isUsed: (tx) => tx.list('service').some(({ spec }) => runsOncePerSlot(spec)),
  },
  {
    subject: 'network volumes without failover',
    feature: 'lostTasks',
    isUsed: (tx) => tx.list('service').some((service) => isWriterWithoutFailover(tx, service)),
  },
  {
    subject: 'projects',
    feature: 'projectClients',
    isUsed: usesProjects,
  },
];

/**
 * Rejects a join as a manager, or a promotion, if the host is too old for a feature that the cluster uses.
 * @throws SwarmError `failed_precondition` that names the features.
 */
export function assertCanBecomeManager(tx: ReadTx, name: string, sessionLevel: number): void {
  const subjects = REQUIREMENTS.filter(
    ({ feature, isUsed }) => !sessionSupports(sessionLevel, feature) && isUsed(tx),
  ).map(({ subject }) => subject);
  if (subjects.length > 0) {
    throw new SwarmError(
      'failed_precondition',
      `${name} cannot become a manager, because its version of Skep does not support ${subjects.join(', ')}: upgrade it, then try again`,
      { details: { nodes: [name] } },
    );
  }
}
