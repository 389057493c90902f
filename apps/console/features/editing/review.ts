import { editCompose, type EditedCompose } from '@skep/compose/edit';
import type { BodyOf, Plan, PlanAction, ResponseOf } from '@skep/contract';
import { isDeepEqual } from '@skep/kernel/deep-equal';
import type { ServiceSpec } from '@skep/model';
import { UNCHANGED } from '@skep/model/unchanged';

import { call, type useSyncedCall } from '../../api/call.ts';
import { diffPatch } from '../../edit/changes/patch.ts';
import { toBase64 } from '../../edit/files/base64.ts';
import type { ServiceRow, StackRow } from '../../live/rows.ts';

export interface ServiceEdit {
  readonly service: ServiceRow;
  readonly after: ServiceSpec;
  /** New values, by the name of the secret. */
  readonly secrets: readonly (readonly [name: string, value: string])[];
}

/** What a deployment of staged changes does. */
export interface Review {
  readonly plan: Plan;
  /** The secrets that get a new version outside a stack revision. */
  readonly rotations: ReadonlyMap<string, string>;
  readonly revision?: { readonly stack: string; readonly body: BodyOf<'deployStack'> } | undefined;
  /** The services that are updated directly. */
  readonly updates: readonly ServiceEdit[];
  /** The edit of the Compose file, without the values of secrets. */
  readonly file?: EditedCompose & { readonly before: string };
  readonly git?: ResponseOf<'getStackGit'>['git'];
  /** Why the stored Compose file is not used. */
  readonly obstacle?: 'noFile' | 'forbidden' | 'missingFiles' | 'layout';
  /** The services whose manual changes the revision reverts. */
  readonly reverted?: readonly string[];
}

export interface ReviewRequest {
  readonly edits: readonly ServiceEdit[];
  /** Undefined for a service that belongs to no stack. */
  readonly name: string | undefined;
  readonly stack: StackRow | undefined;
  /** All services of the stack. */
  readonly members: readonly ServiceRow[];
  readonly canReadFile: boolean;
}

const isScaling = ({ path }: { readonly path: string }): boolean => path === 'mode.replicas';
const hasSpecChange = ({ service, after }: ServiceEdit): boolean => !isDeepEqual(service.spec, after);
const changesOf = (edits: readonly ServiceEdit[]) =>
  edits.filter(hasSpecChange).map(({ service, after }) => ({ before: service.spec, after }));

/** Decides where staged changes go, and plans them. It changes nothing. */
export async function prepareReview(request: ReviewRequest, signal: AbortSignal): Promise<Review> {
  const { edits, name, stack, members, canReadFile } = request;
  const direct = (more: Partial<Review> = {}) =>
    withPlan(
      { updates: edits, rotations: new Map(edits.flatMap(({ secrets }) => secrets)), ...more },
      [],
      signal,
    );
  if (name === undefined || stack === undefined) {
    return direct(name === undefined ? {} : { obstacle: 'noFile' });
  }
  const options = { params: { stack: name }, signal };
  if (!(await call('getStack', options)).hasSource) {
    return direct({ obstacle: 'noFile' });
  }
  const stored = canReadFile ? await call('getStackSource', options) : undefined;
  // Without the file, an outline of it still shows which lines to commit.
  const before =
    stored?.source ??
    `services:\n${edits.map(({ after }) => `  ${after.name.slice(name.length + 1)}:\n`).join('')}`;
  const edit = (some: readonly ServiceEdit[], secrets: readonly (readonly [string, string])[] = []) =>
    editCompose({ stack: name, source: before, changes: changesOf(some), secrets: new Map(secrets) });
  if (stack.git !== undefined) {
    const { git } = await call('getStackGit', options);
    // Only new secret values can be deployed from here. If there are any, the plan shows that deployment.
    const updates = edits
      .filter(({ secrets }) => secrets.length > 0)
      .map((each) => ({ ...each, after: each.service.spec }));
    return direct({ git, file: { ...edit(edits), before }, ...(updates.length > 0 ? { updates } : {}) });
  }
  if (stored === undefined) {
    return direct({ obstacle: 'forbidden' });
  }
  const input = { source: before, variables: stored.variables ?? {}, prune: false };
  const current = await call('planStack', { ...options, body: { ...input, resolveImage: 'never' } });
  // The manager does not store an `env_file`. Without an optional one, the deploy would succeed and drop its variables.
  const isIncomplete =
    current.blockers.length > 0 || current.actions.some(({ changes }) => changes.length > 0);
  if (current.missingFiles !== undefined && isIncomplete) {
    return direct({ obstacle: 'missingFiles' });
  }
  const secrets = edits.flatMap((each) => each.secrets);
  // A changed definition replaces the replica count, so a manual scaling goes into the file.
  const withScaling = (each: ServiceEdit): ServiceEdit => {
    const { id, spec } = each.service;
    const { after: replicas } =
      current.actions.find((action) => action.id === id)?.drift?.find(isScaling) ?? {};
    const mode = { type: 'replicated', replicas: Number(replicas) } as const;
    return replicas === undefined ? each : { ...each, service: { ...each.service, spec: { ...spec, mode } } };
  };
  let unmatched: readonly string[];
  try {
    ({ unmatched } = edit(edits, secrets));
  } catch {
    return direct({ obstacle: 'layout' });
  }
  const inFile = edits.filter((each) => hasSpecChange(each) && !unmatched.includes(each.after.name));
  const { source, variables, externalSecrets } = edit(inFile.map(withScaling), secrets);
  const rotations = new Map(secrets.filter(([secret]) => externalSecrets.includes(secret)));
  const updates = edits.filter(
    (each) =>
      !inFile.includes(each) &&
      (hasSpecChange(each) || each.secrets.some(([secret]) => rotations.has(secret))),
  );
  const file = {
    ...edit(
      inFile.map(withScaling),
      secrets.map(([secret]) => [secret, UNCHANGED]),
    ),
    before,
    unmatched,
  };
  if (inFile.length === 0 && secrets.every(([secret]) => rotations.has(secret))) {
    return withPlan({ updates, rotations, file }, [], signal);
  }
  const body = { ...input, source, variables: { ...input.variables, ...variables } };
  const plan = await call('planStack', { ...options, body });
  // The manager's plan does not reveal whether the value of a secret differs, so it lacks the restarts that follow.
  const newValues = new Map(secrets);
  const isReplaced = (action: PlanAction) => action.kind === 'secret' && newValues.has(action.name);
  const actions = plan.actions.map((action): PlanAction =>
    isReplaced(action) ? { ...action, op: 'replace' } : action,
  );
  const restarts = members
    .map((service) => ({
      service,
      after: inFile.find((each) => each.service.id === service.id)?.after ?? service.spec,
      secrets,
    }))
    .filter(({ after }) => after.task.container.secrets?.some((each) => newValues.has(each.secretName)))
    .filter(({ service }) =>
      plan.actions.some(({ id, tasksRestarted }) => id === service.id && tasksRestarted === 0),
    )
    .map((each) => planUpdate(each, signal));
  const warnings = plan.warnings.filter(({ code }) => code !== 'secret_exists');
  const reverted = current.actions.filter(
    ({ id, drift = [] }) => !drift.every(isScaling) && inFile.some(({ service }) => service.id === id),
  );
  const revision = { stack: name, body: { ...body, planId: plan.planId } };
  return withPlan(
    { revision, updates, rotations, file, reverted: reverted.map((action) => action.name) },
    [{ ...plan, actions, warnings }, ...(await Promise.all(restarts))],
    signal,
  );
}

/** A new version of a secret has no ID yet, so the plan uses a forced update instead. */
async function planUpdate({ service, after, secrets }: ServiceEdit, signal: AbortSignal): Promise<Plan> {
  const forced = { ...after, task: { ...after.task, forceUpdate: Number(after.task.forceUpdate ?? 0) + 1 } };
  const plan = await call('createPlan', {
    body: { kind: 'service', service: service.id, spec: secrets.length > 0 ? forced : after },
    signal,
  });
  const actions = plan.actions.map((action) => ({
    ...action,
    changes: action.changes.filter(({ path }) => path !== 'task.forceUpdate'),
  }));
  return { ...plan, actions };
}

async function withPlan(
  review: Omit<Review, 'plan'>,
  planned: readonly Plan[],
  signal: AbortSignal,
): Promise<Review> {
  const plans = [...planned, ...(await Promise.all(review.updates.map((each) => planUpdate(each, signal))))];
  const none = { tasksStarted: 0, tasksRestarted: 0, tasksStopped: 0 };
  const versions = [...review.rotations.keys()].map((name): PlanAction => ({
    kind: 'secret',
    op: 'replace',
    name,
    changes: [],
    ...none,
  }));
  const byObject = new Map(
    [...plans.flatMap((plan) => plan.actions), ...versions].map((action) => [
      `${action.kind} ${action.name}`,
      action,
    ]),
  );
  const actions = [...byObject.values()];
  const sum = (key: keyof typeof none) => actions.reduce((total, action) => total + action[key], 0);
  const impact = {
    tasksStarted: sum('tasksStarted'),
    tasksRestarted: sum('tasksRestarted'),
    tasksStopped: sum('tasksStopped'),
  };
  const [warnings, blockers] = [
    plans.flatMap((plan) => plan.warnings),
    plans.flatMap((plan) => plan.blockers),
  ];
  return { ...review, plan: { planId: '', baseRev: 0, actions, warnings, blockers, impact } };
}

/** Applies a review. The plan ID and the service versions make it fail instead of overwriting a concurrent change. */
export async function applyReview(
  { rotations, revision, updates }: Review,
  syncedCall: ReturnType<typeof useSyncedCall>,
): Promise<void> {
  const newIds = new Map<string, string>();
  for (const [secret, value] of rotations) {
    const data = toBase64(new TextEncoder().encode(value));
    newIds.set(secret, (await syncedCall('rotateSecret', { params: { secret }, body: { data } })).item.id);
  }
  if (revision !== undefined) {
    const params = { stack: revision.stack };
    const { planId, ...input } = revision.body;
    // A new version of a secret changes the plan.
    const current = rotations.size === 0 ? planId : (await call('planStack', { params, body: input })).planId;
    await syncedCall('deployStack', { params, body: { ...input, planId: current } });
  }
  for (const { service, after } of updates) {
    const { container } = after.task;
    const secrets = container.secrets?.map((each) => ({
      ...each,
      secretId: newIds.get(each.secretName) ?? each.secretId,
    }));
    const body = diffPatch(service.spec, {
      ...after,
      task: { ...after.task, container: { ...container, secrets } },
    });
    await syncedCall('patchService', {
      params: { service: service.id },
      query: { version: service.version },
      body,
    });
  }
}
