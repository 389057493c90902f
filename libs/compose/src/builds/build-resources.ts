import type { DocumentPath, Report } from '../diagnostics/diagnostics.ts';
import type { ComposeBuild } from '../shape/build-keys.ts';
import type { ComposeFile } from '../shape/compose-file.ts';

/** Resources that are available during a build but are not stored in the image. */
export interface BuildResources {
  /** Named contexts: a directory relative to the stack's, a URL, or `docker-image://name`. */
  readonly contexts: Readonly<Record<string, string>>;
  /** `default`, or an ID with an agent socket: `work=/run/agent`. */
  readonly ssh: readonly string[];
  readonly secrets: readonly BuildSecret[];
}

export type BuildSecret =
  | { readonly id: string; readonly file: string }
  | { readonly id: string; readonly text: string };

interface BuildScope {
  readonly key: string;
  readonly path: DocumentPath;
  readonly file: ComposeFile;
  readonly variables: Readonly<Record<string, string>>;
  readonly report: Report;
}

/** Returns the contexts, SSH agents and secrets of one service's build. Secrets refer to the top-level `secrets`. */
export function buildResourcesOf(build: ComposeBuild, scope: BuildScope): BuildResources {
  const secrets = (build.secrets ?? []).flatMap((reference, index) => {
    const { source = '', target } = typeof reference === 'string' ? { source: reference } : reference;
    const found = resolveSecret(source, scope);
    if (typeof found === 'string') {
      const message = `${scope.key}: ${found}`;
      scope.report({ severity: 'error', path: [...scope.path, 'secrets', index], message });
      return [];
    }
    return [{ id: target ?? source, ...found }];
  });
  return {
    contexts: Object.fromEntries(
      [...(build.additional_contexts ?? [])].map(([name, source]) => [name, source ?? '']),
    ),
    ssh: [...(build.ssh ?? [])].map(([id, socket]) => (socket === null ? id : `${id}=${socket}`)),
    secrets,
  };
}

/** Returns the source of a build secret, or an error message. */
function resolveSecret(
  name: string,
  { file, variables }: BuildScope,
): { readonly file: string } | { readonly text: string } | string {
  const declared = file.secrets?.get(name);
  if (declared === undefined) {
    return `secret ${name} is not declared; add it under secrets at the top level, with file or environment`;
  }
  if (declared.file !== undefined) {
    return { file: declared.file };
  }
  const text = declared.content ?? variables[declared.environment ?? ''];
  return text === undefined
    ? `secret ${name} has no value; a build secret needs a file, or an environment variable that is set`
    : { text };
}
