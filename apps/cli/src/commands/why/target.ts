import type { Client, ExplainView, FindingView, ServiceView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { ObjectName } from '@skep/model';
import { hostMatches } from '@skep/model/domain-name';
import { overlayNodeIds } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { ignoreDenied, ignoreNotFound } from '../../connection/errors.ts';
import type { FindingFilter } from '../../connection/findings.ts';
import { qualify } from '../../connection/project.ts';
import { languageHeader } from '../../terminal/locale.ts';
import { slotName } from '../../wait/slot-problems.ts';
import { findTask } from '../task/find-task.ts';

/** The object that `swarm why` diagnoses. */
export interface Target {
  readonly name: string;
  /** Selects its findings. */
  readonly filter?: FindingFilter;
  /** Limits the findings to those of one check. */
  readonly check?: string;
  /** What the manager reports about a service, task or node. */
  readonly explained?: Partial<ExplainView>;
  readonly service?: ServiceView;
  /** The services of a stack. */
  readonly services?: readonly ServiceView[];
}

/**
 * Resolves a name. Services rank first, then nodes, stacks, ID prefixes, tasks and the other subjects.
 * @throws SwarmError `not_found`.
 */
export async function findTarget(
  connection: Connection,
  name: string,
  findings: readonly FindingView[],
): Promise<Target> {
  const { client } = connection;
  const headers = languageHeader();
  const qualified = qualify(connection, name);
  const service = await client
    .call('getService', { params: { service: name }, headers })
    .catch(ignoreNotFound);
  if (service?.spec.name === qualified) {
    return serviceTarget(client, service);
  }
  const node = await nodeTarget(client, name);
  const target =
    (node?.name === name ? node : await stackTarget(client, qualified)) ??
    (service === undefined ? node : await serviceTarget(client, service)) ??
    (await taskTarget(connection, name)) ??
    (await otherTarget(client, name, findings)) ??
    (qualified === name ? undefined : await otherTarget(client, qualified, findings));
  if (target === undefined) {
    throw new SwarmError(
      'not_found',
      `no service, stack, task, node, domain or other object named "${name}"; "swarm why cluster" shows all findings`,
    );
  }
  return target;
}

export async function serviceTarget(client: Client, service: ServiceView): Promise<Target> {
  const { id, spec, why } = service;
  const explained = await client
    .call('explainService', { params: { service: id }, headers: languageHeader() })
    .catch(ignoreNotFound);
  return {
    name: spec.name,
    filter: { subject: [id] },
    explained: explained ?? { why },
    service,
  };
}

async function nodeTarget(client: Client, name: string): Promise<Target | undefined> {
  const node = await client
    .call('getNode', { params: { node: name }, headers: languageHeader() })
    .catch(ignoreNotFound);
  return (
    node && {
      name: node.description?.hostname ?? node.id,
      filter: { subject: [node.id] },
      explained: { why: node.why },
    }
  );
}

/** A stack can exist as labels of services only. */
async function stackTarget(client: Client, name: string): Promise<Target | undefined> {
  if (!ObjectName.safeParse(name).success) {
    return undefined;
  }
  const { items: services } = await client.call('listServices', { query: { stack: name } });
  const found = await client.call('getStack', { params: { stack: name } }).catch(ignoreNotFound);
  if (found?.name !== name && services.length === 0) {
    return undefined;
  }
  const isDeploying = found?.name === name && found.deployment?.state === 'inProgress';
  const isStopped = services.some(({ stopped }) => stopped !== undefined);
  const state = isStopped ? 'stopped' : isDeploying ? 'deploying' : undefined;
  return { name, filter: { stack: [name] }, explained: { state }, services };
}

async function taskTarget(connection: Connection, name: string): Promise<Target | undefined> {
  const task = await findTask(connection, name, { isRunning: false }).catch(ignoreNotFound);
  if (task === undefined) {
    return undefined;
  }
  const explained = await connection.client
    .call('explainTask', { params: { task: task.id }, headers: languageHeader() })
    .catch(ignoreNotFound);
  const target = { name: slotName(task), explained: explained ?? { why: task.why } };
  // A task has no findings of its own, but it can depend on the data path of its node.
  const subject = [...overlayNodeIds([task])];
  return subject.length === 0 ? target : { ...target, filter: { subject }, check: 'data path' };
}

async function domainTarget(client: Client, name: string): Promise<Target | undefined> {
  const text = name.toLowerCase();
  const all = await itemsOf(client.call('listDomains', {}));
  const exact = all.filter(({ domain, host }) => domain === text || host === text);
  const domains = exact.length > 0 ? exact : all.filter(({ host }) => hostMatches(host, text));
  const subject = domains.map(({ domain }) => domain);
  return subject.length === 0 ? undefined : { name, filter: { kind: ['domain'], subject } };
}

async function otherTarget(
  client: Client,
  name: string,
  findings: readonly FindingView[],
): Promise<Target | undefined> {
  const target = { name, filter: name === 'cluster' ? {} : { subject: [name] } };
  const known = findings
    .flatMap(({ subject, affects }) => [subject, ...affects])
    .filter((subject) => subject.name === name);
  // The list of domains needs a leader, so skip it for a name that is known to be something else.
  const isOther = known.length > 0 && known.every(({ kind }) => kind !== 'domain' && kind !== 'certificate');
  if (name === 'cluster' || name === 'backup' || isOther) {
    return target;
  }
  const domain = await domainTarget(client, name);
  if (domain !== undefined || known.length > 0) {
    return domain ?? target;
  }
  // A misspelled name has no findings either, so the object must exist.
  const objects = await Promise.all([
    itemsOf(client.call('listVolumePlacements', {})),
    itemsOf(client.call('listCertificates', {})),
    itemsOf(client.call('listNotificationChannels', {})),
    itemsOf(client.call('listNetworks', {})).then((networks) => networks.map(({ spec }) => spec)),
  ]);
  return objects.flat().some((object) => object.name === name) ? target : undefined;
}

/** Returns no items if the user may not read the list. */
async function itemsOf<T>(page: Promise<{ readonly items: readonly T[] }>): Promise<readonly T[]> {
  return (await page.catch(ignoreDenied))?.items ?? [];
}
