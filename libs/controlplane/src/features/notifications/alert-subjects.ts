import { parseKey, serviceSubject, type UsageMetric } from '@skep/health';
import { domainClaimsOf, type NotificationKind, type Service, type SubjectKind } from '@skep/model';
import { DEFAULT_ALERT_THRESHOLDS } from '@skep/model/defaults';
import { formatDomain } from '@skep/model/domain-name';
import { VolumeIndex, routeOwnersOf } from '@skep/orchestrator';
import { activeDockerListener } from '@skep/orchestrator/admin/access/docker-listener';
import { nodeName } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { serviceSummary } from '../../consensus/state/service-summary.ts';
import type { Subject } from './condition-types.ts';

/** Channels filter by the released kinds, so every subject maps to one of them. */
export const NOTIFICATION_KINDS: Readonly<Record<SubjectKind, NotificationKind>> = {
  cluster: 'manager',
  channel: 'manager',
  host: 'node',
  node: 'node',
  network: 'node',
  volume: 'service',
  service: 'service',
  domain: 'service',
  stack: 'rollout',
  certificate: 'certificate',
  backup: 'backup',
};

type Named = Pick<Subject, 'name' | 'stack'>;
/** Returns undefined if the object was removed. */
type Lookup = (tx: ReadTx, id: string, nowMs: number) => Named | undefined;

const named = (name: string | undefined): Named | undefined => (name === undefined ? undefined : { name });
const ofService = (found: Service | undefined): Named | undefined => found && serviceSubject(found);

const node: Lookup = (tx, id) => {
  const found = tx.get('node', id);
  return named(found && nodeName(found));
};
const service: Lookup = (tx, id) => ofService(tx.get('service', id));
/** A service that was stopped or scaled to zero has not recovered. */
const activeService: Lookup = (tx, id, nowMs) => {
  const found = tx.get('service', id);
  return found && serviceSummary(tx, found, nowMs).state.family !== 'off' ? ofService(found) : undefined;
};
const boundService: Lookup = (tx, id) => {
  const copy = tx.get('volume', id);
  return ofService(copy && new VolumeIndex(tx).boundServices(copy)[0]);
};

type Topic = readonly [NotificationKind, Lookup, Subject['metric']?];

/** Usage is not back to normal when its alert is turned off, or the limit of its service is removed. */
function usageTopic(metric: UsageMetric, limit?: 'nanoCpus' | 'memoryBytes'): Topic {
  const lookup: Lookup = (tx, id, nowMs) => {
    const thresholds = tx.cluster()?.alertThresholds ?? DEFAULT_ALERT_THRESHOLDS;
    const hasLimit =
      limit === undefined || (tx.get('service', id)?.spec.task.resources?.limits?.[limit] ?? 0) > 0;
    return hasLimit && thresholds[`${metric}Percent`] > 0
      ? (limit ? service : node)(tx, id, nowMs)
      : undefined;
  };
  return [limit ? 'service' : 'node', lookup, metric];
}

const CA_NAMES: Readonly<Record<string, string>> = { root: 'CA', rotation: 'CA rotation' };

/** The released keys, `TOPIC:ID`. They are stored with the alerts that were sent. */
const TOPICS: Readonly<Record<string, Topic>> = {
  service: ['service', activeService],
  rollout: ['rollout', activeService],
  autoscale: ['service', activeService, 'autoscale'],
  serviceCpu: usageTopic('serviceCpu', 'nanoCpus'),
  serviceMemory: usageTopic('serviceMemory', 'memoryBytes'),
  copy: ['service', boundService],
  node: ['node', node],
  manager: ['manager', node],
  disk: ['disk', node],
  cpu: usageTopic('cpu'),
  memory: usageTopic('memory'),
  failover: ['node', () => named('failover'), 'failover'],
  certificate: ['certificate', (tx, id, nowMs) => named(CA_NAMES[id]) ?? node(tx, id, nowMs)],
  tls: ['certificate', (tx, id) => named(tx.get('certificate', id)?.name)],
  // A client certificate never becomes valid again, so its alert ends without a message.
  docker: [
    'certificate',
    (tx, id) => (id === 'ca' ? activeDockerListener(tx) && named('Docker API CA') : undefined),
  ],
};

const OBJECTS: Readonly<Partial<Record<SubjectKind, Lookup>>> = {
  node,
  service,
  network: (tx, id) => named(tx.get('network', id)?.spec.name),
  volume: (tx, id) => named(tx.get('volume', id)?.name),
  stack: (tx, name) => tx.byName('stack', name) && { name, stack: name },
  domain: (tx, name) => {
    // The paths of one host can belong to different stacks.
    const owners = routeOwnersOf(tx, tx.servicesByDomain(name.replace(/\/.*/, '')));
    const claim = domainClaimsOf(owners).find((each) => formatDomain(each) === name);
    return claim && { name, stack: ofService(claim.owner.service)?.stack };
  },
};

/** Returns the subject of an alert as messages name it, or undefined if its end needs no message. */
export function alertSubject(tx: ReadTx, key: string, nowMs: number): Subject | undefined {
  const [topic = '', rest = ''] = key.split(/:(.*)/s);
  if (topic === 'backup') {
    const name = key.replace(':stack:', ', stack ').replace(':', ' ');
    return tx.count('backupPlan') > 0 ? { kind: 'backup', name } : undefined;
  }
  const parts = parseKey(key);
  // The conditions of nodes have released titles.
  if (parts !== undefined && !parts.code.startsWith('node.')) {
    const { kind, id, code } = parts;
    const found = (OBJECTS[kind] ?? (() => named(id)))(tx, id, nowMs);
    return found && { ...found, kind: NOTIFICATION_KINDS[kind], metric: 'finding', code };
  }
  const [kind, lookup, metric] = TOPICS[topic] ?? [];
  const found = lookup?.(tx, parts?.id ?? rest, nowMs);
  return kind && found && { ...found, kind, metric };
}
