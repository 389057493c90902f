import type { DeploymentView } from '@skep/contract';
import { formatDurationMs } from '@skep/kernel';
import type { DeploymentChange, DeploymentPhase } from '@skep/model';
import { principalName } from '@skep/reasons';

import { ago, renderTable, shortId } from './output.ts';

/** Turns a state or trigger such as `rolledBack` into `rolled back`. */
export function formatTerm(term = ''): string {
  return term.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

/** Returns the state with the cause of a failure. */
export function formatResult({ state, failure }: Pick<DeploymentView, 'state' | 'failure'>): string {
  const retry = failure?.retryUntilMs === undefined ? '' : ' (retrying)';
  return `${formatTerm(state)}${retry}${failure === undefined ? '' : `: ${failure.message}`}`;
}

/** Describes the automatic rollback of a stack's deployment, and what is left for a user to do. */
export function formatRollback({ kind, name, rollback, changes }: DeploymentView): string | undefined {
  if (kind !== 'stack' || rollback === undefined) {
    return undefined;
  }
  const { scope, state, toRevision, deploymentId, message } = rollback;
  if (scope === 'services') {
    const changed = changes.filter((each) => each.serviceId !== undefined && each.op !== 'keep');
    const namesOf = (isRolledBack: boolean): string =>
      changed
        .flatMap((each) => ((each.state === 'rolledBack') === isRolledBack ? each.name : []))
        .sort()
        .join(', ');
    const advice =
      toRevision === undefined
        ? ''
        : ` ("swarm stack rollback --revision ${String(toRevision)} ${name}" reverts the whole stack)`;
    return namesOf(true) === '' || namesOf(false) === ''
      ? undefined
      : `rolled back: ${namesOf(true)}; not rolled back: ${namesOf(false)}${advice}`;
  }
  const target = toRevision === undefined ? '' : ` to revision ${String(toRevision)}`;
  const logs = deploymentId === undefined ? '' : ` (see "swarm deployment logs ${shortId(deploymentId)}")`;
  return {
    running: `stack ${name} is rolling back${target}`,
    complete: `stack ${name} was rolled back${target}`,
    failed: `the rollback of stack ${name}${target} failed: ${message ?? 'unknown error'}${logs}`,
    cancelled: `a later deployment has superseded the rollback of stack ${name}`,
  }[state];
}

export function formatMessage({ commit, message = '' }: Pick<DeploymentView, 'commit' | 'message'>): string {
  return commit === undefined ? message : `${commit.id.slice(0, 7)} ${commit.subject}`;
}

export function formatElapsed(startedAtMs: number, endedAtMs: number): string {
  return formatDurationMs(Math.max(0, endedAtMs - startedAtMs));
}

export function formatPhase({ name, state, startedAtMs, endedAtMs }: DeploymentPhase, nowMs: number): string {
  return `${name}: ${state}, ${formatElapsed(startedAtMs, endedAtMs ?? nowMs)}`;
}

export function describeDeployment(deployment: DeploymentView, nowMs: number): string {
  const { id, kind, name, revision, trigger, by, via, commit, phases, changes, omittedChanges } = deployment;
  const fields = [
    [`${kind}:`, revision === undefined ? name : `${name}, revision ${String(revision)}`],
    ['result:', formatResult(deployment)],
    ['rollback:', formatRollback(deployment) ?? ''],
    ['waits for:', deployment.waitsFor ?? ''],
    ['trigger:', `${formatTerm(trigger)}, by ${principalName(by)} via ${via}`],
    [commit === undefined ? 'message:' : 'commit:', formatMessage(deployment)],
    ['started:', ago(deployment.createdAtMs, nowMs)],
    ['duration:', formatElapsed(deployment.createdAtMs, deployment.endedAtMs ?? nowMs)],
  ];
  const section = (title: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`)];
  return [
    renderTable(
      ['deployment:', shortId(id)],
      fields.filter(([, text]) => text !== ''),
    ),
    ...section(
      'phases:',
      phases.map((phase) => formatPhase(phase, nowMs)),
    ),
    ...section('changes:', [...changes.flatMap(changeLines), ...more(omittedChanges)]),
  ].join('\n');
}

function changeLines({ op, kind, name, state, fields = [], omittedFields }: DeploymentChange): string[] {
  const details = fields.map(({ path, before, after }) =>
    (before ?? after) === undefined ? path : `${path}: ${before ?? 'unset'} -> ${after ?? 'unset'}`,
  );
  return [
    `${op} ${kind} ${name}${state === undefined ? '' : ` (${formatTerm(state)})`}`,
    ...[...details, ...more(omittedFields)].map((line) => `  ${line}`),
  ];
}

const more = (count: number | undefined): string[] =>
  count === undefined ? [] : [`and ${String(count)} more`];
