import { ok, type Result } from '@skep/kernel';

import { invalidField } from './invalid-field.ts';

const COMMIT = /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/;
// eslint-disable-next-line no-control-regex -- git forbids control characters in ref names.
const NOT_IN_REF = /[\u0000-\u0020\u007f~^:?*[\\]|\.\.|@\{|^[-/.]|[/.]$|\/\/|\.lock$/;

export function isCommitId(ref: string): boolean {
  return COMMIT.test(ref);
}

/** Validates a branch, tag or commit like `git check-ref-format`. */
export function checkRef(ref: string): Result<string> {
  if (NOT_IN_REF.test(ref)) {
    return invalidField('ref', `"${ref}" is not a valid branch or tag name`);
  }
  return ok(ref);
}

/** Validates and normalizes a path relative to the repository root. The root is the empty path. */
export function checkPath(path: string, example = 'deploy/compose.yaml'): Result<string> {
  const segments = path.split('/').filter((segment) => segment !== '' && segment !== '.');
  // eslint-disable-next-line no-control-regex -- git reads one path per line.
  if (path.startsWith('/') || segments.includes('..') || /[\u0000-\u001f]/.test(path)) {
    return invalidField(
      'paths',
      `"${path}" must be a path relative to the repository root, such as ${example}`,
    );
  }
  return ok(segments.join('/'));
}

/** A ref on the server and the commit that it points to. */
export interface RemoteRef {
  readonly name: string;
  readonly commit: string;
}

/** Returns the patterns for `git ls-remote`. */
export function refPatterns(ref: string | undefined): string[] {
  if (ref === undefined || ref === 'HEAD') {
    return ['HEAD'];
  }
  return ref.startsWith('refs/')
    ? [ref, `${ref}^{}`]
    : [`refs/heads/${ref}`, `refs/tags/${ref}`, `refs/tags/${ref}^{}`];
}

/**
 * Finds a ref in the output of `git ls-remote`. A branch wins over a tag of the same name, and an annotated tag is
 * peeled.
 */
export function findRef(output: string, ref: string | undefined): RemoteRef | undefined {
  const commits = new Map(
    output.split('\n').flatMap((line) => {
      const [commit = '', name] = line.split('\t');
      return name === undefined || !isCommitId(commit) ? [] : [[name, commit] as const];
    }),
  );
  const name = refPatterns(ref).find((pattern) => commits.has(pattern));
  const commit = name === undefined ? undefined : (commits.get(`${name}^{}`) ?? commits.get(name));
  return name === undefined || commit === undefined ? undefined : { name, commit };
}
