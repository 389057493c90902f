import { allPages, type ResponseOf } from '@skep/contract';
import { errorMessage } from '@skep/kernel';
import { supports } from '@skep/model';
import { expectedTasks, isRejected, imageWatchReasons } from '@skep/reasons';
import { checkExposure } from './exposure.ts';

import type { Connection } from '../../connection/connection.ts';
import { ignoreMissingEndpoint, ignoreNotFound } from '../../connection/errors.ts';
import { hostInfo } from '../../connection/host-info.ts';
import { terminalReader } from '../../terminal/locale.ts';
import { ago, print } from '../../terminal/output.ts';
import { formatStopped } from '../../terminal/stopped-text.ts';
import { lastLogLines } from '../../wait/last-lines.ts';
import { findCrashLoops, formatProblem } from '../../wait/slot-problems.ts';
import { usedCertificates } from '../certificate/problems.ts';
import { rolloutNote } from '../service/rollout-notes.ts';
import { readPlacements } from '../volume/placements.ts';
import { checkLoopback, checkMasking } from './access.ts';
import { checkAutoscalers } from './autoscale.ts';
import { checkCaRotation } from './ca.ts';
import { cachingClient } from './caching-client.ts';
import { checkCertificates } from './certificates.ts';
import { checkNodeCertificates } from './clocks.ts';
import { checkConditions, checkHostConditions, failedCheck } from './conditions.ts';
import { checkDnsProgram } from './dns-program.ts';
import { checkDockerListener } from './docker-listener.ts';
import { checkDomains } from './domains.ts';
import { checkEncryption } from './encryption.ts';
import { checkFailover } from './failover.ts';
import type { Finding } from './finding.ts';
import { ignoredOptionFindings } from './ignored-options.ts';
import { checkIpv6Ports } from './ipv6.ts';
import { checkLogLimit } from './logs.ts';
import { checkDataPath, checkHostNetwork, formatNodeNames } from './network.ts';
import { checkPortTakeover } from './port-takeover.ts';
import { checkReleaseDefaults } from './release-defaults.ts';
import { checkSubnets } from './subnets.ts';
import { checkSystemReserved } from './system-reserved.ts';
import { checkVolumes } from './volumes.ts';

/** These checks read the manager's copy of the state, which is outdated without a quorum. */
const NEED_QUORUM: ReadonlySet<string> = new Set(['nodes', 'certificates', 'volumes', 'backups', 'subnets']);

type Check = (connection: Connection) => Promise<readonly Finding[]>;

/** The checks, in order. A check that throws is reported as a failure. */
const CHECKS: Readonly<Record<string, Check>> = {
  'this host': checkHost,
  managers: async ({ client }) => {
    const raft = await client.call('getRaft', {});
    return [
      ...raft.advice.map((text) => ({ isOk: false, text: `managers: ${text}` })),
      { isOk: raft.hasQuorum, text: `managers: ${raft.summary}` },
    ];
  },
  nodes: async ({ client }) => {
    const { items } = await client.call('listNodes', {});
    const bad = items
      .filter(({ status }) => status.state !== 'ready')
      .map(({ description, id }) => description?.hostname ?? id);
    const text = bad.length === 0 ? `all ${String(items.length)} ready` : `not ready: ${bad.join(', ')}`;
    return [
      { isOk: bad.length === 0, text: `nodes: ${text}` },
      ...checkConditions(items, terminalReader(Date.now())),
      ...checkNodeCertificates(items, Date.now()),
      ...checkDataPath(items),
    ];
  },
  failover: (connection) => checkFailover(connection, terminalReader(Date.now())),
  services: checkServices,
  autoscaling: async ({ client }) => {
    const autoscalers = (await client.call('getRaft', {})).hasQuorum
      ? await allPages((query) => client.call('listAutoscalers', { query })).catch(ignoreMissingEndpoint)
      : undefined;
    return checkAutoscalers(autoscalers ?? [], terminalReader(Date.now()));
  },
  domains: async ({ client }) => {
    // The list needs a leader, whose absence the other checks report.
    const domains = (await client.call('getRaft', {})).hasQuorum
      ? await allPages((query) => client.call('listDomains', { query })).catch(ignoreMissingEndpoint)
      : undefined;
    return checkDomains(domains ?? [], terminalReader(Date.now()));
  },
  certificates: async ({ client }) =>
    checkCertificates(await usedCertificates(client), terminalReader(Date.now())),
  'DNS provider': checkDnsProgram,
  'CA rotation': checkCaRotation,
  'Docker API': (connection) => checkDockerListener(connection, Date.now()),
  volumes: async ({ client }) => {
    const placements = await readPlacements(client);
    if (placements === undefined) {
      return [];
    }
    const { items } = await client.call('listNodes', {});
    const older = items.filter(
      ({ description }) => description && !supports({ description }, 'volumeInventory'),
    );
    const text = `volumes: not checked on ${formatNodeNames(older)} (older version)`;
    return [
      ...checkVolumes(placements, Date.now()),
      ...(older.length > 0 ? [{ isOk: true, isHint: true, text }] : []),
    ];
  },
  // A 0.1.0 manager has no backup schedule endpoint.
  backups: async (connection) => (await checkBackups(connection).catch(ignoreNotFound)) ?? [],
  subnets: checkSubnets,
  encryption: checkEncryption,
  internet: checkExposure,
  access: checkMasking,
  loopback: checkLoopback,
  ipv6: checkIpv6Ports,
  reservations: checkSystemReserved,
  ports: checkPortTakeover,
  releases: checkReleaseDefaults,
  logs: checkLogLimit,
  history: async ({ client }) => {
    const { deps } = await client.call('getHealth', {});
    const reason = deps.dbReason === undefined ? '' : ` (${deps.dbReason})`;
    return [{ isOk: deps.db === 'ok', text: `history database: ${deps.db}${reason}` }];
  },
};

/** A worker cannot read the state of the cluster. */
const WORKER_CHECKS: Readonly<Record<string, Check>> = {
  'this host': checkHost,
  cluster: () =>
    Promise.resolve([
      { isOk: true, isHint: true, text: 'cluster: not checked on a worker; run "swarm doctor" on a manager' },
    ]),
};

async function isWorker(connection: Connection): Promise<boolean> {
  const info =
    connection.target.kind === 'socket' ? await hostInfo(connection).catch(() => undefined) : undefined;
  return info?.role === 'worker';
}

/** Runs `swarm doctor`: prints the result of each check, and sets exit code 1 if any fails. */
export async function runDoctor(uncached: Connection): Promise<void> {
  const connection = { ...uncached, client: cachingClient(uncached.client) };
  let isAllOk = true;
  const raft = await connection.client.call('getRaft', {}).catch(() => undefined);
  for (const [section, check] of Object.entries(
    raft === undefined && (await isWorker(connection)) ? WORKER_CHECKS : CHECKS,
  )) {
    const findings = await check(connection).catch((error: unknown): Finding[] => [
      { isOk: false, text: `${section}: ${errorMessage(error)}` },
    ]);
    const isStale = raft?.hasQuorum !== true && NEED_QUORUM.has(section);
    for (const { isOk, isHint = false, text } of isStale ? findings.map(asUnchecked) : findings) {
      print(`${isHint ? 'hint' : isOk ? 'ok  ' : 'BAD '} ${text}`);
      isAllOk &&= isOk;
    }
  }
  process.exitCode = isAllOk ? 0 : 1;
}

function asUnchecked(finding: Finding): Finding {
  return finding.isOk && finding.isHint !== true
    ? { isOk: true, isHint: true, text: `${finding.text} (not checked: last known state, no quorum)` }
    : finding;
}

/** A remote connection has no local host to check. */
async function checkHost(connection: Connection): Promise<readonly Finding[]> {
  if (connection.target.kind !== 'socket') {
    return [
      {
        isOk: true,
        isHint: true,
        text: `connected to ${connection.target.url}; to check a host, run "swarm doctor" on it`,
      },
    ];
  }
  const info = await hostInfo(connection);
  const error = info.error === undefined || info.error === '' ? '' : `: ${info.error}`;
  const problems = checkHostNetwork(info);
  return [
    {
      isOk: info.state === 'active' && problems.length === 0,
      text: `this host: ${info.state ?? 'unknown'}, ${info.role ?? 'no role'}${error}`,
    },
    ...problems,
    ...checkHostConditions(info, terminalReader(Date.now())),
  ];
}

async function checkServices(connection: Connection): Promise<readonly Finding[]> {
  if (!(await connection.client.call('getRaft', {})).hasQuorum) {
    return [{ isOk: false, text: 'services: state unknown, because the managers have no leader' }];
  }
  const [{ items: all }, tasks] = await Promise.all([
    connection.client.call('listServices', {}),
    // Includes terminated tasks, which have the last log lines of a crash loop.
    connection.client.call('listTasks', { query: { limit: 10_000 } }),
  ]);
  const items = all.filter(({ stopped }) => stopped === undefined);
  const stoppedStacks = new Set(all.filter(({ stopped }) => stopped !== undefined).map(formatStopped));
  const bad = items.filter(
    (service) =>
      rolloutNote(service) !== undefined ||
      (isJob(service.spec.mode.type) ? service.why !== undefined : isUnderReplicated(service)),
  );
  const names = bad.map(({ spec }) => spec.name).join(', ');
  const nowMs = Date.now();
  const reader = terminalReader(nowMs);
  // A rejected task has no logs, and the note of its service has the cause.
  const loops = findCrashLoops(tasks.items, nowMs).filter(({ task }) => !isRejected(task));
  const findings = loops.map(async (loop) => {
    const lines = await lastLogLines(connection, loop.task, 3);
    return {
      isOk: false,
      text: [`services: ${formatProblem(loop, { reader })}`, ...lines].join('\n       '),
    };
  });
  return [
    ...(await Promise.all(findings)),
    ...items.flatMap((service) => {
      const text = rolloutNote(service);
      return text === undefined ? [] : [{ isOk: false, text: `services: ${service.spec.name}: ${text}` }];
    }),
    ...[...stoppedStacks].map((text) => ({ isOk: true, isHint: true, text: `services: ${text}` })),
    ...items.flatMap(ignoredOptionFindings),
    ...items.flatMap(imageWatchReasons).map((reason) => failedCheck('services', reason, reader)),
    {
      isOk: bad.length === 0,
      text:
        bad.length === 0 ? `services: all ${String(items.length)} healthy` : `services: degraded: ${names}`,
    },
  ];
}

/** States in which the count can be complete for a moment, or has no desired tasks left. */
const DEGRADED_STATES: ReadonlySet<string> = new Set(['service.down', 'service.degraded', 'service.looping']);

function isUnderReplicated(service: ResponseOf<'getService'>): boolean {
  return (
    service.tasks.running < expectedTasks(service, service.tasks) ||
    DEGRADED_STATES.has(service.why?.code ?? '')
  );
}

/** A cluster that is older than this should have a backup. */
const BACKUP_GRACE_MS = 3 * 86_400_000;

async function checkBackups({ client }: Connection): Promise<readonly Finding[]> {
  const [{ schedule, problems }, { items }, cluster] = await Promise.all([
    client.call('getBackupSchedule', {}),
    client.call('listBackups', {}),
    client.call('getCluster', {}),
  ]);
  return evaluateBackups(
    { isScheduled: schedule !== null, problems, items, createdAtMs: cluster.createdAtMs },
    Date.now(),
  );
}

/** Reports the problems of backups, and the age or absence of the last good one. */
export function evaluateBackups(
  state: {
    readonly isScheduled: boolean;
    /** Managers up to 0.3.0 do not report them. */
    readonly problems?: ResponseOf<'getBackupSchedule'>['problems'];
    readonly items: ResponseOf<'listBackups'>['items'];
    readonly createdAtMs: number;
  },
  nowMs: number,
): readonly Finding[] {
  const { isScheduled, items, createdAtMs } = state;
  const last = isScheduled
    ? items.find(({ rev, error }) => rev !== undefined && error === undefined)
    : undefined;
  const failed = (isScheduled ? items : []).flatMap(({ name, error }) =>
    error === undefined ? [] : `${name}: ${error}`,
  );
  const problems = (state.problems?.map(({ message }) => message) ?? [...failed, ...missingParts(last)]).map(
    (text) => ({
      isOk: false,
      text: `backups: ${text}`,
    }),
  );
  if (last !== undefined) {
    return [
      ...problems,
      { isOk: true, text: `backups: last backup completed ${ago(last.endedAtMs, nowMs)}` },
    ];
  }
  const text = `backups: ${isScheduled ? 'none yet' : 'not scheduled; run "swarm backup schedule"'}`;
  return [
    ...problems,
    nowMs - createdAtMs < BACKUP_GRACE_MS ? { isOk: true, isHint: true, text } : { isOk: false, text },
  ];
}

function missingParts(backup: ResponseOf<'listBackups'>['items'][number] | undefined): string[] {
  const { volumes = [], images = [], history } = backup ?? {};
  return [
    ...volumes.map(({ node, name, error }) => ({ part: `volume ${node}/${name}`, error })),
    ...images.map(({ name, error }) => ({ part: `image ${name}`, error })),
    { part: 'the history', error: history?.error },
  ].flatMap(({ part, error }) => (error === undefined ? [] : `the last backup is missing ${part}: ${error}`));
}

/** A job runs to completion, so it is healthy without running tasks. */
function isJob(mode: string): boolean {
  return mode.endsWith('-job');
}
