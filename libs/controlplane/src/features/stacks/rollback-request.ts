import { SwarmError } from '@skep/kernel';
import type { ServiceSpec, StackRelease } from '@skep/model';
import { quotaOfName } from '@skep/orchestrator/admin/projects/quota';
import { resolveStack } from '@skep/orchestrator/core/commands/resolve';
import {
  isRolledBack,
  isUnprovenRevision,
  observedRelease,
  stackRollbackTarget,
} from '@skep/orchestrator/features/releases/stack-releases';
import { withImage } from '@skep/orchestrator/features/services/service';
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
  const release = observedRelease(tx, stack);
  const history = [release, ...stack.releases.history.slice(1)];
  const revision =
    body.revision ?? stackRollbackTarget({ ...stack, releases: { ...stack.releases, history } });
  if (revision === undefined) {
    throw new SwarmError('failed_precondition', noTargetMessage(name, release));
  }
  const isRedeploy = body.rollback === undefined && revision === stack.revision;
  return isRedeploy || (revision !== stack.revision && isUnprovenRevision(stack, revision))
    ? { revision, message: `redeploy of revision ${String(revision)}` }
    : { revision, toRevision: revision, message: `rollback to revision ${String(revision)}` };
}

function noTargetMessage(name: string, release: StackRelease): string {
  const remedy = `select a revision from "swarm stack history ${name}" with --revision`;
  if (release.revision === 1) {
    return `stack ${name} has no previous revision`;
  }
  if (release.isRollback === true) {
    return `stack ${name} was already rolled back; to go further back, ${remedy}`;
  }
  return release.state === 'good' && isRolledBack(release)
    ? `a service of stack ${name} was already rolled back; to roll back the entire stack, ${remedy}`
    : `stack ${name} has no previous revision that served and differs from the current one; ${remedy}`;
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
  const good = tx.byName('stack', name)?.releases.good.find(({ revision }) => revision === toRevision);
  const images = new Map(good?.services.map((each) => [each.name, each.image]));
  return ((registries ?? signingKeys) === undefined ? [] : services).flatMap((spec) => {
    const image = images.get(spec.name);
    return image?.includes('@') === true ? withImage(spec, image) : [];
  });
}
