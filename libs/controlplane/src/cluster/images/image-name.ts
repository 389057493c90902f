import { imageRepositoryOf } from '@skep/model';

/** A parsed and normalized image reference. */
export interface ImageName {
  /** The original text. */
  readonly text: string;
  /** `docker.io/library/app` */
  readonly repository: string;
  /** Absent for a reference with only a digest. */
  readonly tag?: string;
  readonly digest?: string;
}

/** Parses a reference by Docker's rules. Without a tag or digest, the tag is `latest`. */
export function parseImageName(text: string): ImageName {
  const [name = '', digest] = text.split('@');
  const { registry, repository } = imageRepositoryOf(text);
  const tag = name.slice(name.lastIndexOf('/') + 1).split(':')[1];
  return {
    text,
    repository: `${registry}/${repository}`,
    ...(digest === undefined ? { tag: tag ?? 'latest' } : { ...(tag === undefined ? {} : { tag }), digest }),
  };
}

/** Returns the form that nodes report, such as `docker.io/library/app:latest`. */
export const fullTag = ({ repository, tag = 'latest' }: ImageName): string => `${repository}:${tag}`;
