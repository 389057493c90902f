import { supports, type Cluster, type Service } from '@skep/model';
import { ignoredOptions } from '@skep/model/ignored-options';
import { DEFAULT_SYSTEM_RESERVED } from '@skep/model/system-reserved';
import { deferredDefaultsOf } from '@skep/orchestrator/control/deferred-defaults';
import { isSecondFactorRequired } from '@skep/orchestrator/control/second-factor';
import { hasProjects, type ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { clusterHint } from './cluster-hint.ts';

type Applies = (cluster: Cluster, tx: ReadTx) => boolean;

/** The hint ends when an administrator chooses any value. */
function isUnset(setting: keyof Cluster): Applies {
  return (cluster) => cluster[setting] === undefined;
}

const RESERVE_FLAGS =
  `--system-reserved-cpu ${String(DEFAULT_SYSTEM_RESERVED.nanoCpus / 1e9)} ` +
  `--system-reserved-memory ${String(DEFAULT_SYSTEM_RESERVED.memoryBytes / 1024 ** 2)}m`;

/** The defaults of a new cluster that an upgrade does not enable, with the flags of `swarm update` that do. */
const RECOMMENDED: readonly (readonly [code: string, flags: string, applies: Applies])[] = [
  ['setting.masking', '--mask-sensitive-values=true', (cluster) => cluster.maskSensitiveValues !== true],
  ['setting.loopback', '--restrict-loopback=true', isLoopbackOpen],
  ['setting.secondFactor', '--require-second-factor admins', hasAdminWithoutFactor],
  ['setting.projectHostAccess', '--deployer-permissions none', hasHostAccessToProjects],
  ['setting.ipv6', '--publish-ipv6=true', isUnset('publishIpv6')],
  ['setting.nodeAddresses', '--strict-node-addresses=true', isUnset('strictNodeAddresses')],
  ['setting.portTakeover', '--port-takeover-delay 2m', isUnset('portTakeoverDelayMs')],
  ['setting.systemReserved', RESERVE_FLAGS, isUnset('systemReserved')],
  ['setting.portReadiness', '--port-readiness=true', isUnset('portReadiness')],
  ['setting.startFirst', '--start-first=true', isUnset('startFirst')],
  ['setting.pinDigests', '--pin-digests=true', isUnset('pinDigests')],
  ['setting.historyRetention', '--history-retention 90d', isUnset('historyRetentionMs')],
  ['setting.logLimit', '--log-opt max-size=20m --log-opt max-file=5', lacksLogLimit],
  [
    'setting.networkVolumes',
    '--network-volume-failover=false',
    ({ failover }) => failover?.networkVolumes === undefined,
  ],
];

function isLoopbackOpen({ restrictLoopback, deployerRights }: Cluster): boolean {
  return restrictLoopback === undefined && deployerRights?.includes('host.network') === false;
}

/** A cluster without the setting lets deployers use most host features. */
function hasHostAccessToProjects({ deployerRights }: Cluster, tx: ReadTx): boolean {
  return hasProjects(tx) && deployerRights?.length !== 0;
}

/** Every role can read findings, so the hint names no user. */
function hasAdminWithoutFactor({ requireSecondFactor }: Cluster, tx: ReadTx): boolean {
  return (
    requireSecondFactor === undefined &&
    tx
      .list('user')
      .some(
        (user) =>
          user.role === 'admin' &&
          user.sso === undefined &&
          user.disabled !== true &&
          user.secondFactor === undefined &&
          !isSecondFactorRequired(tx, user),
      )
  );
}

function lacksLogLimit({ logDriver }: Cluster, tx: ReadTx): boolean {
  return (
    logDriver === undefined &&
    tx.list('node').every((node) => node.manager === undefined || supports(node, 'logSettings'))
  );
}

/** Recommends cluster settings, and lists the deferred defaults and the invalid options of services. */
export function checkSettings({ tx }: Pick<ClusterState, 'tx'>): CheckResult {
  const cluster = tx.cluster();
  const hints = RECOMMENDED.flatMap(([code, flags, applies]) =>
    cluster !== undefined && applies(cluster, tx) ? clusterHint(code, { flags }) : [],
  );
  const isMasked = cluster?.maskSensitiveValues === true;
  const ofServices = tx
    .list('service')
    .flatMap((service) => [...deferredDefaultHints(tx, service), ...ignoredOptionsOf(service, isMasked)]);
  return { checked: RECOMMENDED.length, findings: [...hints, ...ofServices] };
}

function deferredDefaultHints(tx: ReadTx, service: Service): Finding[] {
  return deferredDefaultsOf(tx, service).map((name) => ({
    subject: serviceSubject(service),
    severity: 'info',
    reason: { code: `safeDefault.${name}`, params: { self: service.spec.name } },
    key: `safeDefault:${service.id}:${name}`,
  }));
}

function ignoredOptionsOf(service: Service, isMasked: boolean): Finding[] {
  const { name, task } = service.spec;
  return ignoredOptions(service.spec).map(({ option, problem }) => {
    // The problem quotes the value, and every role can read findings.
    const isHidden = isMasked && task.logDriver?.options?.[option] !== undefined;
    const params = { self: name, option, problem: isHidden ? undefined : problem };
    return {
      subject: serviceSubject(service),
      severity: 'info',
      reason: { code: 'service.optionIgnored', params },
      key: `option:${service.id}:${option}`,
    };
  });
}
