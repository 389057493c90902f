import type { Connection } from '../../connection/connection.ts';
import type { Finding } from './finding.ts';

const RISKS = [
  ['portReadiness', '--port-readiness', 'a new task can get traffic before it listens'],
  ['startFirst', '--start-first', 'an update can stop the only task of a domain before the next one runs'],
  ['pinDigests', '--pin-digests', 'the replicas of a service can run different images'],
] as const;

/** Returns a hint for each release default on which the administrator of an upgraded cluster has not decided. */
export async function checkReleaseDefaults({ client }: Pick<Connection, 'client'>): Promise<Finding[]> {
  const cluster = await client.call('getCluster', {});
  return RISKS.filter(([setting]) => cluster[setting] === undefined).map(([, flag, risk]) => ({
    isOk: true,
    isHint: true,
    text: `releases: ${risk}; to prevent it, run "swarm update ${flag}=true"`,
  }));
}
