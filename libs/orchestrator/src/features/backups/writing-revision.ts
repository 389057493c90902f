import {
  FILE_DIGEST_LABEL,
  STACK_LABEL,
  currentReleaseOf,
  retainedRevisions,
  type Service,
} from '@skep/model';
import type { ReadTx } from '@skep/store';

interface Writer {
  readonly service: Service;
  /** That of its running task. Absent: no task runs, so the last version that served wrote the data. */
  readonly specVersion?: number | undefined;
}

/**
 * Returns the revision of a stack whose tasks wrote a volume, if it is known. A revision that has not served counts only
 * if it changed these tasks.
 */
export function writingRevision(tx: ReadTx, name: string, writers: readonly Writer[]): number | undefined {
  const stack = tx.byName('stack', name);
  const specs = writers
    .filter(({ service }) => service.spec.labels?.[STACK_LABEL] === name)
    .map(({ service, specVersion = (service.lastGood ?? service).specVersion }) => ({
      name: service.spec.name,
      isCurrent: specVersion === service.specVersion,
      digest: retainedRevisions(service).find((each) => each.specVersion === specVersion)?.spec.labels?.[
        FILE_DIGEST_LABEL
      ],
    }));
  if (stack === undefined || specs.length === 0) {
    return undefined;
  }
  if (currentReleaseOf(stack).isUnproven !== true && specs.every(({ isCurrent }) => isCurrent)) {
    return stack.revision;
  }
  const served = stack.releases.good.find(({ services }) =>
    specs.every((spec) =>
      services.some((each) => each.name === spec.name && each.fileDigest === spec.digest),
    ),
  );
  return served?.revision ?? (specs.some(({ isCurrent }) => isCurrent) ? stack.revision : undefined);
}
