import type { ServiceSpec } from '@skep/model';
import { routesOf } from '@skep/model/route-labels';
import { isSidecar } from '@skep/model/sidecar';
import { SLEEP_LABEL, SLEEP_TIMEOUT_LABEL, sleepAfterMsOf } from '@skep/model/sleep';
import { STACK_LABEL } from '@skep/model/stack-label';
import { hasSlotIdentity, mustNotOverlap } from '@skep/model/update-order';
import {
  CANARY_LABELS,
  STAGE_LABELS,
  STRATEGY_LABEL,
  TEST_DOMAIN_LABEL,
  updateStrategyOf,
} from '@skep/model/update-strategy';

import { invalidField } from '../../core/commands/env.ts';

function reject(label: string, problem: string): never {
  throw invalidField(`labels.${label}`, `label ${label}: ${problem}`);
}

/** Returns why the proxy cannot count, hold or split the requests of a service. */
function proxyProblem(spec: ServiceSpec): string | undefined {
  if (spec.mode.type !== 'replicated' || isSidecar(spec)) {
    const kind = isSidecar(spec) ? 'a sidecar follows its target' : `the mode is ${spec.mode.type}`;
    return `it applies only to replicated services, and ${kind}; remove the label`;
  }
  return routesOf(spec).some(({ protocol }) => protocol === 'passthrough')
    ? 'the proxy does not see the requests of a domain with TLS passthrough; use another protocol, or remove the label'
    : undefined;
}

/** Returns why two complete revisions of a service cannot run at the same time. */
function overlapProblem(spec: ServiceSpec): string | undefined {
  const hasHostPort = (spec.endpoint?.ports ?? []).some(
    ({ publishMode, publishedPort = 0 }) => publishMode === 'host' && publishedPort > 0,
  );
  const problems = {
    'the update order is stop-first': spec.update?.order === 'stop-first',
    'the tasks write to a volume or run at most once': mustNotOverlap(spec),
    'peers know each task by its slot': hasSlotIdentity(spec),
    'a port is published in host mode': hasHostPort,
  };
  return Object.entries(problems).find(([, applies]) => applies)?.[0];
}

/** Validates the labels of canary and blue-green updates. @throws SwarmError `invalid_argument`. */
export function assertUpdateStrategy(spec: ServiceSpec): void {
  const strategy = updateStrategyOf(spec);
  const unused = [...(strategy?.type === 'canary' ? [] : CANARY_LABELS), ...(strategy ? [] : STAGE_LABELS)];
  const stray = unused.find((label) => spec.labels?.[label] !== undefined);
  // An explicit `rolling` turns a strategy off without losing its settings.
  if (stray !== undefined && spec.labels?.[STRATEGY_LABEL] !== 'rolling') {
    const wanted = STAGE_LABELS.some((label) => label === stray) ? 'canary or blue-green' : 'canary';
    reject(stray, `it has no effect unless ${STRATEGY_LABEL} is ${wanted}; set that, or remove the label`);
  }
  if (strategy === undefined) {
    return;
  }
  const hosts = routesOf(spec).flatMap(({ domains }) => domains.map(({ host }) => host));
  const overlap = overlapProblem(spec);
  const problem =
    proxyProblem(spec) ??
    (hosts.length === 0
      ? 'the proxy splits the traffic, so the service needs a domain; set skep.domain'
      : undefined) ??
    (overlap && `both revisions run at the same time, but ${overlap}; use rolling updates`);
  if (problem !== undefined) {
    reject(STRATEGY_LABEL, problem);
  }
  assertTestDomain(strategy.testDomain, hosts);
}

function assertTestDomain(host: string | undefined, hosts: readonly string[]): void {
  if (host !== undefined && !hosts.includes(host)) {
    reject(TEST_DOMAIN_LABEL, `${host} is not a domain of the service; add it to skep.domain`);
  }
  if (hosts.every((each) => each === host)) {
    reject(
      TEST_DOMAIN_LABEL,
      `${hosts.join()} is the only domain of the service; add a separate one for tests`,
    );
  }
}

/** Validates the labels of a service that sleeps. @throws SwarmError `invalid_argument`. */
export function assertSleep(spec: ServiceSpec): void {
  const { labels = {} } = spec;
  if (labels[SLEEP_TIMEOUT_LABEL] !== undefined && labels[SLEEP_LABEL] === undefined) {
    reject(
      SLEEP_TIMEOUT_LABEL,
      `it has no effect without ${SLEEP_LABEL}; set that to a duration such as 15m`,
    );
  }
  if (sleepAfterMsOf(spec) === undefined) {
    return;
  }
  const problem = sleepProblem(spec);
  if (problem !== undefined) {
    reject(SLEEP_LABEL, problem);
  }
}

/** Returns why a service cannot have the label `skep.sleep`. */
export function sleepProblem(spec: ServiceSpec): string | undefined {
  if ((spec.endpoint?.ports ?? []).length > 0) {
    return 'a connection to a published port does not wake a service; remove the ports, or the label';
  }
  const canWake = routesOf(spec).length > 0 || spec.labels?.[STACK_LABEL] !== undefined;
  return (
    proxyProblem(spec) ??
    (canWake ? undefined : 'only a request to a domain wakes a service; set skep.domain, or remove the label')
  );
}
