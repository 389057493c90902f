import { defined } from '@skep/kernel';
import type { Service, Stack, StackRelease, StackDefinition, StackRestore } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { skipRun } from '../../core/revisions/skipped-run.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { restoreImageDigest } from '../images/image-digests.ts';
import { keepRestrictions } from '../routes/restrictions.ts';
import { assertStackDomains } from '../routes/service-routes.ts';
import { createService, removeService, updateService } from '../services/service.ts';
import { objectsOfStack, removalOf } from '../stacks/stack-prune.ts';
import { quarantineStack } from '../stacks/stack-quarantine.ts';
import type { StackChange } from '../stacks/stack-service.ts';
import { deployStackBatch, putStack, type DeployStackResult } from '../stacks/stack.ts';
import { belongsTo } from './saved-stack.ts';

type Restore = Pick<StackRestore, 'stack' | 'backup' | 'actor'> & { readonly definition: StackDefinition };

/** Restores up to `limit` networks, secrets and configs. External ones are only created, if they are missing. */
export function applyObjects(
  tx: WriteTx,
  { stack, actor, definition }: Restore,
  env: ControlEnv,
  limit = Infinity,
): StackChange[] {
  const payloads = (kind: 'secret' | 'config'): StackDefinition['secrets'] =>
    definition[`${kind}s`].filter(
      ({ spec }) => belongsTo(stack, spec) || tx.byName(kind, spec.name) === undefined,
    );
  const objects = { networks: definition.networks, secrets: payloads('secret'), configs: payloads('config') };
  // The saved data needs the saved passwords, even if they have been rotated since.
  const input = { ...objects, name: stack, services: [], isReset: true, deployedBy: actor.name, limit };
  return deployStackBatch(tx, input, env);
}

/**
 * Makes a saved definition the next revision of its stack. No later revision remains as the target of a rollback.
 * @throws SwarmError the errors of a deploy.
 */
export function applyDefinition(tx: WriteTx, restore: Restore, env: ControlEnv): DeployStackResult {
  const { stack, definition } = restore;
  assertNamesFree(tx, restore);
  const isKept = ({ spec: { name, mode } }: Service): boolean =>
    definition.services.some(({ spec }) => spec.name === name && spec.mode.type === mode.type);
  const changes = [
    ...applyObjects(tx, restore, env),
    ...objectsOfStack(tx, stack)
      .services.filter((service) => !isKept(service))
      .map(({ id }) => removalOf(removeService(tx, id))),
    ...definition.services.map((service) => applyService(tx, service, env)),
  ];
  assertStackDomains(tx, stack, []);
  const restored = putRevision(tx, restore, env);
  return { stack: definition.isQuarantined === true ? quarantineStack(tx, restored) : restored, changes };
}

function assertNamesFree(tx: ReadTx, { stack, definition }: Restore): void {
  const specs = {
    service: definition.services.map(({ spec }) => spec),
    network: definition.networks,
    secret: definition.secrets.map(({ spec }) => spec),
    config: definition.configs.map(({ spec }) => spec),
  };
  for (const kind of ['service', 'network', 'secret', 'config'] as const) {
    for (const spec of specs[kind]) {
      const existing = tx.byName(kind, spec.name);
      if (existing !== undefined && belongsTo(stack, spec) && !belongsTo(stack, existing.spec)) {
        throw precondition(
          `${kind} ${spec.name} exists and does not belong to stack ${stack}; remove it, or choose another name with --as`,
        );
      }
    }
  }
}

/** Creates or replaces a service without a rollback target, and without running its migrations again. */
export function applyService(
  tx: WriteTx,
  { spec, digest, isOneShot, hasSafeDefaults }: StackDefinition['services'][number],
  env: ControlEnv,
): StackChange {
  const existing = tx.byName('service', spec.name);
  const { id } =
    existing === undefined
      ? createService(tx, spec, env, true)
      : updateService(tx, {
          service: existing.id,
          spec: keepRestrictions(existing, spec, 'rollback'),
          origin: 'stack-rollback',
        });
  // The data has the migrations of this revision, and of no later one.
  const service = tx.patch('service', id, {
    preStart: undefined,
    // It is not known which of the restrictions the restored file has.
    declaredRestrictions: undefined,
    // Only a deploy applies the deferred defaults, because only its plan names them. Nothing lifts them.
    hasSafeDefaults: existing?.hasSafeDefaults ?? hasSafeDefaults,
    updateStatus: undefined,
    previousSpec: undefined,
    previousSpecVersion: undefined,
    revisions: undefined,
    lastGood: undefined,
    priorGood: undefined,
  });
  if (digest !== undefined) {
    restoreImageDigest(tx, service, digest);
  }
  if (isOneShot) {
    skipRun(tx, service);
  }
  return { kind: 'service', op: existing === undefined ? 'create' : 'update', id, name: spec.name };
}

function putRevision(
  tx: WriteTx,
  { stack: name, backup, actor, definition }: Restore,
  env: ControlEnv,
): Stack {
  const { source, variables, packed, failureAction } = definition;
  const ids = (['secret', 'config'] as const).flatMap((kind) =>
    definition[`${kind}s`]
      .filter(({ spec }) => belongsTo(name, spec))
      .map(({ spec }) => [`${kind}/${spec.name}`, tx.byName(kind, spec.name)?.id ?? ''] as const),
  );
  const revision = {
    name,
    payloads: Object.fromEntries(ids),
    deployedBy: actor.name,
    message: `restore of ${backup}`,
  };
  const stack = putStack(tx, defined({ ...revision, source, variables, packed, failureAction }), env);
  // A deploy of one of the other revisions must run its migrations.
  const history = stack.releases.history.map((release) =>
    defined<StackRelease>({ ...release, isUnproven: release.revision !== stack.revision || undefined }),
  );
  return tx.update(
    'stack',
    defined<Stack>({
      ...stack,
      restoredFrom: backup,
      releases: { history, good: [] },
      git: stack.git && { ...stack.git, error: { message: gitPauseMessage(name), sinceMs: tx.nowMs } },
    }),
  );
}

const gitPauseMessage = (stack: string): string =>
  `paused by the restore of a backup; to deploy the newest commit and resume, run "swarm stack git --sync ${stack}"`;
