import { SwarmError } from '@skep/kernel';
import type { ServiceSpec } from '@skep/model';
import { quotaOfName } from '@skep/orchestrator/control/quota';
import { resolveStack } from '@skep/orchestrator/control/resolve';
import { withImage } from '@skep/orchestrator/control/service';
import { isUnprovenRevision, stackRollbackTarget } from '@skep/orchestrator/control/stacks/stack-releases';
import type { ReadTx } from '@skep/store';

interface RevisionRequest {
  /** The stored revision to deploy. Absent for a new Compose file. */
  readonly revision?: number;
  /** The same revision, if deploying it is a rollback. */
  readonly toRevision?: number;
  readonly message?: string;
}

/** @throws SwarmError `not_found`, or `failed_precondition` if there is nothing to roll back to. */
export function resolveRevisionRequest(
  tx: ReadTx,
  name: string,
  body: { readonly revision?: number | undefined; readonly rollback?: true | undefined },
): RevisionRequest {
  if (body.revision === undefined && body.rollback === undefined) {
    return {};
  }
  const stack = resolveStack(tx, name);
  const revision = body.revision ?? stackRollbackTarget(stack);
  if (revision === undefined) {
    const remedy =
      stack.revision === 1
        ? ''
        : ` that served and differs from the current one; select a revision from "swarm stack history ${name}" with --revision`;
    throw new SwarmError('failed_precondition', `stack ${name} has no previous revision${remedy}`);
  }
  return revision === stack.revision || isUnprovenRevision(stack, revision)
    ? { revision, message: `redeploy of revision ${String(revision)}` }
    : { revision, toRevision: revision, message: `rollback to revision ${String(revision)}` };
}

/** Keeps an automatic rollback from undoing a deploy that was made after the failure. */
export function assertCurrentRevision(tx: ReadTx, name: string, revision: number | undefined): void {
  if (revision !== undefined && tx.byName('stack', name)?.revision !== revision) {
    throw new SwarmError('version_conflict', `stack ${name} is no longer at revision ${String(revision)}`);
  }
}

/** Returns the specs with the digests that a rollback restores, if the project's quota must check where those come from. */
export function servedSpecs(
  tx: ReadTx,
  { name, services }: { readonly name: string; readonly services: readonly ServiceSpec[] },
  toRevision: number | undefined,
): ServiceSpec[] {
  const { registries, signingKeys } = quotaOfName(tx, name) ?? {};
  const good = tx.byName('stack', name)?.releases?.good.find(({ revision }) => revision === toRevision);
  const images = new Map(good?.services.map((each) => [each.name, each.image]));
  return ((registries ?? signingKeys) === undefined ? [] : services).flatMap((spec) => {
    const image = images.get(spec.name);
    return image?.includes('@') === true ? withImage(spec, image) : [];
  });
}
