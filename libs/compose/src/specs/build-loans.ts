import type { DocumentPath, Report } from '../diagnostics.ts';
import type { ComposeBuild } from '../shape/build-keys.ts';
import type { ComposeFile } from '../shape/compose-file.ts';

/** What a build may use while it lasts, and the image does not keep. */
export interface BuildLoans {
  /** Name -> a folder, from that of the stack, an address, or `docker-image://name`. */
  readonly contexts: Readonly<Record<string, string>>;
  /** `default`, or an id with the socket of its agent: `work=/run/agent`. */
  readonly ssh: readonly string[];
  readonly secrets: readonly BuildSecret[];
}

export type BuildSecret =
  | { readonly id: string; readonly file: string }
  | { readonly id: string; readonly text: string };

interface Lender {
  readonly key: string;
  readonly path: DocumentPath;
  readonly file: ComposeFile;
  readonly variables: Readonly<Record<string, string>>;
  readonly report: Report;
}

/** What the text lends to the build of one service. Secrets are those of the file, by name. */
export function loansOf(build: ComposeBuild, lender: Lender): BuildLoans {
  const secrets = (build.secrets ?? []).flatMap((use, index) => {
    const { source = '', target } = typeof use === 'string' ? { source: use } : use;
    const found = secretNamed(source, lender);
    if (typeof found === 'string') {
      const message = `${lender.key}: ${found}`;
      lender.report({ severity: 'error', path: [...lender.path, 'secrets', index], message });
      return [];
    }
    return [{ id: target ?? source, ...found }];
  });
  return {
    contexts: Object.fromEntries(
      [...(build.additional_contexts ?? [])].map(([name, where]) => [name, where ?? '']),
    ),
    ssh: [...(build.ssh ?? [])].map(([id, socket]) => (socket === null ? id : `${id}=${socket}`)),
    secrets,
  };
}

/** A text says why there is none. */
function secretNamed(
  name: string,
  { file, variables }: Lender,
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
