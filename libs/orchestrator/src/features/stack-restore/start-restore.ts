import { SwarmError, defined, isDeepEqual } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  StackDefinition,
  volumeIdOf,
  type Actor,
  type ServiceSpec,
  type StackRestore,
} from '@skep/model';
import { ENTRY_CHANGES_MAX, projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { invalidField, type ControlEnv } from '../../core/commands/env.ts';
import { findProject } from '../../core/commands/find-project.ts';
import { holdingRestore } from '../../core/commands/restore-hold.ts';
import { assertNoStackOperation } from '../../core/commands/stack-hold.ts';
import { matchesPlacement } from '../../core/tasks/node-fitness.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import { volumeSourcesOf } from '../../storage/bindings/needed-volumes.ts';
import { mayHaveData } from '../../storage/copies/locate.ts';
import { precondition, repinned } from '../../storage/copies/transfer-plan.ts';
import { VolumeIndex } from '../../storage/copies/volume-index.ts';
import { quarantineMessage } from '../releases/quarantined-service.ts';
import { objectsOfStack } from '../stacks/stack-prune.ts';
import { restoreVolumes } from '../volumes/volume-restore.ts';
import { omittedAutomation, withoutAutomation } from './automation.ts';
import { assertNewest } from './choose-backup.ts';
import { planData, type DataRequest, type PlannedData } from './plan-data.ts';
import { outsideUsers } from './saved-data.ts';
import { belongsTo, savedDefinition, type Omission } from './saved-stack.ts';
import { StackCopy } from './stack-copy.ts';

/** The last entry of a restore also writes the stack, the deployment and the restore. */
const CHANGES_MAX = ENTRY_CHANGES_MAX - 3;

export interface StackRestoreRequest extends DataRequest {
  readonly as?: string | undefined;
  readonly toNode?: string | undefined;
  readonly replace?: boolean | undefined;
  readonly start?: boolean | undefined;
  readonly passphrase?: string | undefined;
  readonly actor: Actor;
}

interface PlacedData extends PlannedData {
  readonly nodeId: string;
  readonly overwrites: boolean;
}

export interface StartedRestore {
  readonly restore: StackRestore & { readonly definition: StackDefinition };
  readonly volumes: readonly PlacedData[];
  readonly needsReplace: boolean;
  readonly omitted: Omission[];
  readonly warnings: string[];
}

/**
 * Starts the restore of a stack. Nothing that runs changes yet.
 * @throws SwarmError `not_found`, `invalid_argument`, `failed_precondition`, `already_exists`, `too_large`.
 */
export function startStackRestore(
  tx: WriteTx,
  request: StackRestoreRequest,
  env: ControlEnv,
): StartedRestore {
  const { stack: sourceStack, as, saved, backup, actor, start = true } = request;
  const stack = as ?? sourceStack;
  assertNoStackOperation(tx, stack);
  assertSameProject(tx, request);
  const source = savedDefinition(
    saved,
    sourceStack,
    request.copies.filter((copy) => copy.backup === backup),
  );
  const stackCopy = as === undefined ? undefined : new StackCopy(source, sourceStack, as);
  const unplaced = stackCopy?.definition ?? source;
  const { restores, omitted, emptyVolumes } = planData(tx, request, stackCopy);
  assertConsistent(request, restores);
  assertTarget(tx, request, unplaced, restores);
  const exists = objectsOfStack(tx, stack).services.length > 0;
  if (exists && request.replace !== true) {
    throw invalidField(
      'replace',
      `stack ${stack} exists; set "replace" to overwrite its services and data`,
      'required',
    );
  }
  const id = env.newId();
  const volumes = startTransfers(tx, { ...request, groupId: id }, restores, env);
  const services = unplaced.services.map((each) => ({
    ...each,
    spec: withoutAutomation(tx, followData(tx, each.spec, volumes)),
  }));
  const definition = { ...unplaced, services };
  const isPartial = holdingRestore(tx, stack)?.isPartial;
  tx.list('stackRestore')
    .filter((each) => each.stack === stack)
    .forEach((each) => tx.remove('stackRestore', each.id));
  const bindings = volumes.map(({ name, nodeId, users }) => ({ name, nodeId, users }));
  const restore = tx.create(
    'stackRestore',
    defined({
      id,
      stack,
      sourceStack,
      backup,
      actor,
      phase: 'copying' as const,
      definition,
      bindings,
      emptyVolumes,
      start,
      isPartial,
    }),
  );
  return {
    restore: { ...restore, definition },
    volumes,
    needsReplace: exists || volumes.some(({ overwrites }) => overwrites),
    omitted: [...omitted, ...(stackCopy?.omitted ?? []), ...omittedAutomation(tx, request, unplaced)],
    warnings: warningsOf(tx, request, unplaced, volumes),
  };
}

/** Checks that the backup has one state of the stack, and that it is the newest unless the user selected it. */
function assertConsistent(request: StackRestoreRequest, restores: readonly PlannedData[]): void {
  const { stack, saved, backup } = request;
  const remedy = 'select another backup from "swarm backup ls" with --from';
  if (objectsOfStack(saved, stack).services.length === 0) {
    // Later backups still have the volumes of a removed stack, with its last writes.
    const last = request.copies
      .filter((copy) => copy.stack === stack && copy.revision !== undefined)
      .map((copy) => copy.backup)
      .sort()
      .at(-1);
    const advice =
      last === undefined || last >= backup
        ? remedy
        : `deploy it again to use its remaining volumes, or restore its earlier state with --from ${last}`;
    throw new SwarmError('not_found', `stack ${stack} not found in ${backup}; ${advice}`);
  }
  if (holdingRestore(saved, stack) !== undefined) {
    throw precondition(`stack ${stack} was partly restored at the time of ${backup}; ${remedy}`);
  }
  const { revision = Infinity } = saved.byName('stack', stack) ?? {};
  if (restores.some(({ copy }) => copy.stack === stack && (copy.revision ?? 0) > revision)) {
    throw precondition(
      `stack ${stack} was deployed during ${backup}, which lacks the revision that wrote its data; ${remedy}, or use "swarm volume restore"`,
    );
  }
  if (!request.isSelected) {
    assertNewest(
      restores.map(({ copy }) => copy),
      request.copies,
    );
  }
}

function assertTarget(
  tx: ReadTx,
  request: StackRestoreRequest,
  definition: StackDefinition,
  restores: readonly PlannedData[],
): void {
  const { as, stack, saved } = request;
  const specs = definition.services.map(({ spec }) => spec);
  const dropped = objectsOfStack(tx, as ?? stack).services.filter(
    ({ spec }) => !specs.some(({ name }) => name === spec.name),
  );
  if (specs.length + 2 * (dropped.length + restores.length) > CHANGES_MAX) {
    throw new SwarmError(
      'too_large',
      `stack ${stack} has too many services and volumes for one atomic restore; stop it, and use "swarm volume restore"`,
    );
  }
  for (const spec of specs.filter((each) =>
    volumeSourcesOf(each).some((name) => name.includes('.Service.ID')),
  )) {
    if (as !== undefined || tx.byName('service', spec.name)?.id !== saved.byName('service', spec.name)?.id) {
      throw precondition(
        `a volume name of ${spec.name} contains the service ID, which the restore would change; use "swarm volume restore --as"`,
      );
    }
  }
  if (as !== undefined) {
    assertSeparate(tx, { ...request, as }, definition, restores);
  }
}

/** Checks that the names of a copy are valid, and that they are not those of another stack's data. */
function assertSeparate(
  tx: ReadTx,
  { as, stack }: { readonly as: string; readonly stack: string },
  definition: StackDefinition,
  restores: readonly PlannedData[],
): void {
  if (as.toLowerCase() === stack.toLowerCase() || (tx.byName('stack', as)?.name ?? as) !== as) {
    throw invalidField(
      'as',
      `the name ${as} is taken by the original, or differs from a stack's name only in case; choose another name`,
    );
  }
  const issue = StackDefinition.safeParse(definition).error?.issues.find(
    ({ path }) => path.at(-1) === 'name',
  );
  if (issue !== undefined) {
    throw invalidField('as', `the name ${as} is too long for the objects of the stack: ${issue.message}`);
  }
  const index = new VolumeIndex(tx);
  for (const name of [
    ...restores.map((each) => each.name),
    ...definition.services.flatMap(({ spec }) => volumeSourcesOf(spec)),
  ]) {
    const user =
      outsideUsers(index, as, name)[0] ??
      (restores.some(({ copy }) => copy.name === name) ? stack : undefined);
    if (user !== undefined) {
      throw invalidField(
        'as',
        `the copy would use volume ${name}, which belongs to ${user}; choose another name`,
      );
    }
  }
}

/** Without its project, a stack would be restored in the default project, whose members could read its secrets. */
function assertSameProject(tx: ReadTx, { stack, saved }: StackRestoreRequest): void {
  const project = projectOf(saved, stack);
  if (project !== DEFAULT_PROJECT && findProject(tx, project) === undefined) {
    throw precondition(
      `stack ${stack} belongs to project ${project}, which does not exist in this cluster; run "swarm project create ${project}" first`,
    );
  }
}

function startTransfers(
  tx: WriteTx,
  request: StackRestoreRequest & { readonly groupId: string },
  restores: readonly PlannedData[],
  env: ControlEnv,
): PlacedData[] {
  const { copies, toNode, replace, passphrase, groupId } = request;
  const transfers = restoreVolumes(tx, { copies, restores, toNode, replace, passphrase, groupId }, env);
  return restores.map((restore) => {
    const { name, copy } = restore;
    const transfer = transfers.find(
      ({ backup, volumes }) => backup?.node === copy.node && volumes.some((each) => each.name === name),
    );
    if (transfer?.groupId !== groupId) {
      throw precondition(`volume ${name} is being restored; wait for that restore to finish, or cancel it`);
    }
    const target = tx.get('volume', volumeIdOf(transfer.toNodeId, name));
    return { ...restore, nodeId: transfer.toNodeId, overwrites: target !== undefined && mayHaveData(target) };
  });
}

/** A constraint that names the node of the data at the time of the backup follows the data. */
function followData(tx: ReadTx, spec: ServiceSpec, volumes: readonly PlacedData[]): ServiceSpec {
  const data = volumes.find(({ users }) => users.some(({ service }) => service === spec.name));
  const node = data && tx.get('node', data.nodeId);
  if (data === undefined || node === undefined) {
    return spec;
  }
  const moved = repinned(spec, data.origin, node);
  if (node.spec.availability !== 'active' || !matchesPlacement(node, moved.task)) {
    throw invalidField(
      'toNode',
      `${data.name} would be restored to ${nodeTitle(tx, node.id)}, where ${spec.name} cannot run; activate or label that node, or select another with --to`,
    );
  }
  return moved;
}

function warningsOf(
  tx: ReadTx,
  request: StackRestoreRequest,
  definition: StackDefinition,
  volumes: readonly PlacedData[],
): string[] {
  const { as, stack: source, saved, backup } = request;
  const stack = as ?? source;
  const index = new VolumeIndex(tx);
  const { error, drill } = tx.list('backup').find(({ name }) => name === backup) ?? {};
  return [
    ...(drill?.volumes ?? [])
      .filter(({ name, outcome }) => outcome === 'failed' && volumes.some(({ copy }) => copy.name === name))
      .map((each) => `${each.name} failed its restore drill: ${each.error ?? ''}`),
    ...(error === undefined ? [] : [`${backup} has an error: ${error}`]),
    ...volumes
      .filter(({ copy }) => copy.isDamaged === true)
      .map(({ copy }) => `the copy of ${copy.name} is marked as damaged`),
    ...(definition.isQuarantined === true ? [quarantineMessage(stack)] : []),
    ...objectsOfStack(saved, source)
      .services.filter(({ lastGood }) => lastGood !== undefined)
      .map(
        ({ spec }) =>
          `an update of ${spec.name} was unfinished at the time of the backup; the revision that was running is restored`,
      ),
    ...volumes.flatMap(({ name }) =>
      outsideUsers(index, stack, name).map(
        (user) => `service ${user} also uses ${name}, and restarts on the restored data`,
      ),
    ),
    ...volumes
      .filter(({ origin, nodeId }) => origin.nodeId !== nodeId)
      .map(
        ({ name, origin, nodeId }) =>
          `${name} was on ${origin.nodeName}; its services and their node constraints follow it to ${nodeTitle(tx, nodeId)}`,
      ),
    ...(['secret', 'config'] as const).flatMap((kind) =>
      definition[`${kind}s`]
        .filter(
          ({ spec, data }) => !belongsTo(stack, spec) && !isDeepEqual(tx.byName(kind, spec.name)?.data, data),
        )
        .map(({ spec: { name } }) =>
          tx.byName(kind, name) === undefined
            ? `the external ${kind} ${name} no longer exists, and is created from the backup`
            : `the external ${kind} ${name} has changed since the backup, and keeps its current value`,
        ),
    ),
  ];
}
