import type { ImageConfig } from '@skep/oci';

import type { LineRange } from './errors.ts';

/** A file tree that a stage starts from, copies from or mounts. */
export type Source =
  | { readonly kind: 'scratch' }
  | { readonly kind: 'image'; readonly id: string }
  | { readonly kind: 'stage'; readonly index: number }
  /** The main build context has the empty name. */
  | { readonly kind: 'context'; readonly name: string };

export const MAIN_CONTEXT: Source = { kind: 'context', name: '' };

/** Selects files of a tree. */
export interface Selection {
  readonly path: string;
  readonly hasWildcards: boolean;
  /** With `--parents`: the pattern below `path`, whose directories are copied too. */
  readonly nested?: string;
  readonly exclude: readonly string[];
}

/** Files that a step reads. Their content is part of the step's cache key. */
export type Input =
  | { readonly kind: 'files'; readonly source: Source; readonly selection: Selection }
  | { readonly kind: 'heredoc'; readonly name: string; readonly content: string }
  | { readonly kind: 'url'; readonly url: string; readonly name: string; readonly checksum: string }
  | {
      readonly kind: 'git';
      readonly url: string;
      readonly keepsGitDir: boolean;
      readonly checksum: string;
      readonly exclude: readonly string[];
    };

export interface FileAccess {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** A `RUN --mount`. `input` is an index into the step's inputs. */
export type Mount = { readonly target: string } & (
  | { readonly type: 'bind'; readonly input: number; readonly isReadOnly: boolean }
  | { readonly type: 'tmpfs'; readonly sizeBytes: number; readonly isReadOnly: boolean }
  | { readonly type: 'script'; readonly content: string }
  | (FileAccess & {
      readonly type: 'cache';
      readonly id: string;
      readonly sharing: string;
      readonly input: number | undefined;
      readonly isReadOnly: boolean;
    })
  /** The target is empty for a secret that is only an environment variable. */
  | (FileAccess & {
      readonly type: 'secret' | 'ssh';
      readonly id: string;
      readonly env: string;
      readonly isRequired: boolean;
    })
);

export interface RunOperation {
  readonly kind: 'run';
  readonly args: readonly string[];
  readonly env: readonly string[];
  readonly workingDir: string;
  readonly user: string;
  readonly hostname: string;
  /** `none`, `host`, or empty for the network of the build. */
  readonly network: string;
  readonly mounts: readonly Mount[];
}

export interface CopyOperation {
  readonly kind: 'copy';
  /** Absolute. A trailing slash marks a directory. */
  readonly destination: string;
  readonly chown: string;
  readonly chmod: string;
  /** The kinds of inputs that are extracted if they are tar archives. */
  readonly unpack: readonly Input['kind'][];
}

export type Operation =
  | RunOperation
  | CopyOperation
  | { readonly kind: 'mkdir'; readonly path: string; readonly chown: string };

export interface Step {
  /** The instruction as written, and as progress shows it with the values of its variables. */
  readonly text: string;
  readonly title: string;
  readonly lines: LineRange;
  /** The entry in the image's history. */
  readonly createdBy: string | undefined;
  /** Absent if the step only changes the image's configuration. */
  readonly operation?: Operation;
  readonly inputs: readonly Input[];
}

export interface Stage {
  readonly index: number;
  readonly name: string;
  readonly from: Pick<Step, 'text' | 'title' | 'lines'>;
  readonly base: Source;
  readonly steps: readonly Step[];
  /** The final configuration, except for layers and history. */
  readonly config: ImageConfig;
}

/** A Dockerfile with all variables, stage names and ONBUILD triggers resolved. */
export interface BuildPlan {
  /** The stages that the target needs, by index. Each comes after its dependencies. */
  readonly stages: ReadonlyMap<number, Stage>;
  readonly target: Stage;
  readonly stageCount: number;
  /** `SOURCE_DATE_EPOCH`. */
  readonly epochMs: number | undefined;
  /** The arguments that these stages declare, each with the values of the build and of the global scope. */
  readonly stageArgs: readonly (readonly [string, string | undefined, string | undefined])[];
  /** Build arguments that no ARG instruction declares. */
  readonly unusedArgs: readonly string[];
}

/** The trees that steps read. */
export function sourcesOf(steps: readonly Step[]): readonly Source[] {
  return steps.flatMap(({ inputs }) =>
    inputs.flatMap((input) => (input.kind === 'files' ? [input.source] : [])),
  );
}

/** The paths and patterns that a build reads from a context, so that the client need not send the rest. */
export function contextPaths({ stages }: BuildPlan, name: string): readonly string[] {
  return [...stages.values()]
    .flatMap(({ steps }) => steps.flatMap(({ inputs }) => inputs))
    .flatMap((input) =>
      input.kind === 'files' && input.source.kind === 'context' && input.source.name === name
        ? [input.selection]
        : [],
    )
    .map(({ path, nested }) =>
      nested === undefined ? path : `${path}/${nested.replace(/(?<=^|\/)[^/]*\*\*.*/s, '')}`,
    );
}
