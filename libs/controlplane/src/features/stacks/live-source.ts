// After the rollback of a service, the stored Compose file still has the definition that failed. An edit must not start from it.
import type { StoredText } from '@skep/compose';
import type { ServiceChange } from '@skep/compose/edit';
import {
  DATA_SOURCES_LABEL,
  FILE_DIGEST_LABEL,
  STACK_IMAGE_LABEL,
  type Service,
  type ServiceSpec,
  type Stack,
} from '@skep/model';
import { withLiveRevision } from '@skep/orchestrator/features/releases/released-revision';
import { isRolledBack, observedRelease } from '@skep/orchestrator/features/releases/stack-releases';
import { objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import type { ReadTx } from '@skep/store';

import { significantChanges } from '../../cluster/audit/diff.ts';
import { readableSpec } from './readable-spec.ts';

/** A revision of a stack, as its Compose file defines it. */
interface RevisionFile {
  readonly services: readonly ServiceSpec[];
  readonly stored: StoredText;
}

/** A Compose file, and the changes after which it describes the live services. */
interface LiveSourcePlan {
  readonly file: StoredText;
  readonly changes: readonly ServiceChange[];
}

/** The fields that `editCompose` can write. */
const EDITABLE = /^(?:labels\b|mode\.replicas$|task\.resources\b|task\.container\.(?:image$|env\b))/;

/** Returns the revisions whose files may describe what is live, the current one first. Empty unless there was a rollback. */
export function candidateRevisions(tx: ReadTx, stack: Stack): number[] {
  const release = observedRelease(tx, stack);
  if (stack.source === undefined || !isRolledBack(release)) {
    return [];
  }
  const good = stack.releases.good.find(({ revision }) => revision !== stack.revision);
  return release.hasRolledBackService === true && good !== undefined
    ? [stack.revision, good.revision]
    : [stack.revision];
}

/**
 * Decides how to describe the live services. The base is the good file if no service runs a definition that only the
 * current one has. Scaling and the remaining differences are written into the base. Returns undefined if they cannot be.
 */
export function planLiveSource(
  tx: ReadTx,
  name: string,
  current: RevisionFile,
  good: RevisionFile | undefined,
): LiveSourcePlan | undefined {
  const live = objectsOfStack(tx, name).services.map((service) => withLiveRevision(tx, service));
  const pathsBetween = (a: ServiceSpec, b: ServiceSpec): string[] =>
    significantChanges(readableSpec(tx, a), readableSpec(tx, b), undefined).map(({ path }) => path);
  const comparisons = live.flatMap((service) => {
    const [next, before] = [definitionIn(current, service), good && definitionIn(good, service)];
    if (next === undefined || good === undefined) {
      return [];
    }
    if (before === undefined) {
      return { isUpdated: tx.hasTask(service.id, ({ status }) => status.state === 'running'), undone: [] };
    }
    // Scaling is independent of the release.
    const released = pathsBetween(asInFile(before, next), next).filter((path) => path !== 'mode.replicas');
    const missing = pathsBetween(asInFile(service.spec, next), next).filter((path) =>
      released.includes(path),
    );
    return { isUpdated: missing.length < released.length, undone: missing };
  });
  const base = good !== undefined && !comparisons.some(({ isUpdated }) => isUpdated) ? good : current;
  if (base === current && comparisons.some(({ undone }) => undone.some((path) => !EDITABLE.test(path)))) {
    return undefined;
  }
  const changes = live.flatMap((service) => {
    const before = definitionIn(base, service);
    const after = before && asInFile(service.spec, before);
    const isEdited =
      before !== undefined &&
      after !== undefined &&
      pathsBetween(before, after).some((path) => EDITABLE.test(path));
    return isEdited ? { before, after } : [];
  });
  return { file: base.stored, changes };
}

const definitionIn = ({ services }: RevisionFile, { spec }: Service): ServiceSpec | undefined =>
  services.find(({ name }) => name === spec.name);

const DEPLOY_LABELS: readonly string[] = [FILE_DIGEST_LABEL, DATA_SOURCES_LABEL, STACK_IMAGE_LABEL];

/** Returns a live spec without what a deploy adds to a definition: its labels, the digest of a tag, and the IDs of secrets. */
function asInFile(live: ServiceSpec, file: ServiceSpec): ServiceSpec {
  const { container } = live.task;
  const { image, secrets } = file.task.container;
  const [tag] = container.image.split('@');
  const labels = Object.fromEntries([
    ...Object.entries(live.labels ?? {}).filter(([key]) => !DEPLOY_LABELS.includes(key)),
    ...Object.entries(file.labels ?? {}).filter(([key]) => DEPLOY_LABELS.includes(key)),
  ]);
  const references = container.secrets?.map((secret) => ({
    ...secret,
    ...secrets?.find((each) => each.secretName === secret.secretName && each.file.name === secret.file.name),
  }));
  return {
    ...live,
    labels,
    task: {
      ...live.task,
      container: {
        ...container,
        image: tag === image || tag === `${image}:latest` ? image : container.image,
        ...(references && { secrets: references }),
      },
    },
  };
}
