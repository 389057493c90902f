import { imagesOf, retainedSpecs, type GoodStackRevision } from '@skep/model';
import { type ReadTx } from '@skep/store';

import { goodStackRevisions } from '../../core/revisions/good-stack-revisions.ts';
import { imageDigestOf, tagDigestOf } from './image-digests.ts';

/** Returns the images that services run or that a rollback restores, as written, with the digest that ran if it is known. */
export function retainedImages(
  tx: ReadTx,
): Pick<GoodStackRevision['services'][number], 'image' | 'digest'>[] {
  const ofServices = tx.list('service').flatMap((service) =>
    retainedSpecs(service).flatMap((spec) =>
      imagesOf(spec.task.container).map((image) => ({
        image,
        digest:
          image === spec.task.container.image
            ? imageDigestOf(service, spec)
            : tagDigestOf(tx, service, image),
      })),
    ),
  );
  return [...ofServices, ...goodStackRevisions(tx).flatMap(({ services }) => services)];
}
