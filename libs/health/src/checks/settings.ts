import type { Cluster, Service } from '@skep/model';
import { ignoredOptions } from '@skep/model/ignored-options';
import { isSecondFactorRequired } from '@skep/orchestrator/admin/access/second-factor';
import { deferredDefaultsOf } from '@skep/orchestrator/features/services/deferred-defaults';
import { hasProjects, type ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject } from '../subjects.ts';
import { clusterHint } from './cluster-hint.ts';

type Applies = (cluster: Cluster, tx: ReadTx) => boolean;

/** Recommended settings, with the flags of `swarm update` that enable them. */
const RECOMMENDED: readonly (readonly [code: string, flags: string, applies: Applies])[] = [
  ['setting.masking', '--mask-sensitive-values=true', (cluster) => !cluster.maskSensitiveValues],
  ['setting.secondFactor', '--require-second-factor admins', hasAdminWithoutFactor],
  ['setting.projectHostAccess', '--deployer-permissions none', hasHostAccessToProjects],
];

function hasHostAccessToProjects({ deployerRights }: Cluster, tx: ReadTx): boolean {
  return hasProjects(tx) && deployerRights.length > 0;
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
