import { imageRepositoryOf } from '@skep/model';

/** An image as a spec or a person names it, in full. */
export interface ImageName {
  /** As people wrote it. */
  readonly text: string;
  /** `docker.io/library/app` */
  readonly repository: string;
  /** Absent where only the digest counts. */
  readonly tag?: string;
  readonly digest?: string;
}

/** Reads a name by Docker's rules: without tag and digest it means `latest`. */
export function readImageName(text: string): ImageName {
  const [name = '', digest] = text.split('@');
  const { registry, repository } = imageRepositoryOf(text);
  const tag = name.slice(name.lastIndexOf('/') + 1).split(':')[1];
  return {
    text,
    repository: `${registry}/${repository}`,
    ...(digest === undefined ? { tag: tag ?? 'latest' } : { ...(tag === undefined ? {} : { tag }), digest }),
  };
}

/** `docker.io/library/app:latest`, as nodes tell their names. */
export const fullTag = ({ repository, tag = 'latest' }: ImageName): string => `${repository}:${tag}`;
