import type { Service, Stack } from '@skep/model';
import { currentDeployment } from '@skep/orchestrator/core/commands/deployments';
import type { ReadTx } from '@skep/store';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { serviceSubject, stackSubject } from '../subjects.ts';

type Problem = Omit<Finding, 'subject'>;

/** Reports the problems of stacks as a whole. All of their services can be healthy meanwhile. */
export function checkStacks({ tx, services }: ClusterState): CheckResult {
  const members = Map.groupBy(services, ({ summary }) => summary.stack);
  const stacks = new Map(tx.list('stack').map((stack) => [stack.name, stack]));
  const names = [...new Set([...stacks.keys(), ...members.keys()])].filter((name) => name !== undefined);
  const findings = names.flatMap((name) => {
    const stack = stacks.get(name);
    const own = (members.get(name) ?? []).map(({ service }) => service);
    return [
      ...(stack === undefined ? [] : [...storedProblems(stack), ...deploymentProblems(tx, stack, own)]),
      ...stoppedProblems(name, own),
    ].map((problem) => ({ ...problem, subject: stackSubject(name) }));
  });
  return { checked: names.length, findings };
}

function storedProblems({ name: self, git, releases, incompleteDeploy, isQuarantined }: Stack): Problem[] {
  const problems: Problem[] = [];
  if (git?.error !== undefined) {
    const { message, sinceMs } = git.error;
    problems.push({
      severity: 'error',
      reason: { code: 'stack.syncFailed', params: { self, message }, sinceMs },
    });
  }
  if (releases.rollbackError !== undefined) {
    const reason = { code: 'stack.rollbackFailed', params: { self, message: releases.rollbackError } };
    problems.push({ severity: 'error', reason, alert: { holdMs: 0 } });
  }
  if (incompleteDeploy !== undefined) {
    problems.push({ severity: 'warning', reason: { code: 'stack.incomplete', params: { self } } });
  }
  if (isQuarantined === true) {
    problems.push({ severity: 'info', reason: { code: 'stack.quarantined', params: { self } } });
  }
  return problems;
}

function deploymentProblems(tx: ReadTx, { name: self, git }: Stack, services: readonly Service[]): Problem[] {
  const { id, state, failure, endedAtMs } = currentDeployment(tx, self, services) ?? {};
  if ((state !== 'failed' && state !== 'rolledBack') || !failure || failure.message === git?.error?.message) {
    return [];
  }
  const reason = {
    code: `stack.${state}`,
    params: { self, id, message: failure.message },
    sinceMs: endedAtMs,
  };
  // The result of a deployment is sent as a one-time event.
  return [{ severity: state === 'failed' ? 'error' : 'warning', reason, alert: false }];
}

function stoppedProblems(self: string, services: readonly Service[]): Problem[] {
  const affects = services.filter(({ stopped }) => stopped !== undefined).map(serviceSubject);
  return affects.length === 0
    ? []
    : [{ severity: 'info', affects, reason: { code: 'stack.stopped', params: { self } } }];
}
