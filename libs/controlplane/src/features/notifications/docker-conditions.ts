import { clientCertificateProblem, dockerCaProblem } from '@skep/reasons';

import type { ClusterFacts, Condition, Subject } from './condition-types.ts';

const CA: Subject = { kind: 'certificate', name: 'Docker API CA' };

/** Returns the alerts about expiring certificates of the Docker API. The server certificates renew themselves. */
export function dockerConditions({ dockerListener, nowMs }: ClusterFacts): Condition[] {
  const { caExpiryMs = Infinity, clients = [] } = dockerListener ?? {};
  const certificates = [
    { id: 'ca', name: CA.name, expiresAtMs: caExpiryMs, finding: dockerCaProblem(caExpiryMs, nowMs) },
    ...clients.map((client) => ({ ...client, finding: clientCertificateProblem(client, nowMs) })),
  ];
  return certificates.flatMap(({ id, name, expiresAtMs, finding }) => {
    const severity = expiresAtMs > nowMs ? 'warning' : 'error';
    return finding === undefined
      ? []
      : { key: `docker:${id}`, kind: 'certificate', name, severity, finding, holdMs: 0 };
  });
}

/** A client certificate never becomes valid again, so its alert ends without a message that it is resolved. */
export function dockerSubject(facts: ClusterFacts, id: string): Subject | undefined {
  if (id === 'ca') {
    return facts.dockerListener && CA;
  }
  const client = facts.dockerListener?.clients.find((each) => each.id === id);
  return (
    client && clientCertificateProblem(client, facts.nowMs) && { kind: 'certificate', name: client.name }
  );
}
