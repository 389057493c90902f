import { sha256Hex } from '@skep/kernel';

import type { BaseUse } from './dockerfile.ts';
import type { Instruction, Word } from './dockerfile-text.ts';
import type { StageSetting } from './dockerfile-variables.ts';

/** What builders of some versions cannot do. */
export interface BuilderAbilities {
  /** `--build-context`, by which documents, secrets and named contexts come. */
  readonly hasContexts: boolean;
  /** Passes over stages that nothing needs. */
  readonly skipsStages: boolean;
  /** `RUN --network`. */
  readonly hasRunNetwork: boolean;
  /** `HEALTHCHECK --start-interval`. */
  readonly hasStartInterval: boolean;
  /** `COPY --exclude`, `${NAME%pattern}`. */
  readonly hasExclude: boolean;
  /** Removes nothing from the image that was there before something was mounted on it. */
  readonly keepsMountTargets: boolean;
  /** Looks at the files of a bind mount before it takes a step from the cache. */
  readonly comparesMounts: boolean;
  /** Keeps the sources of mounts inside their stage, context or cache, also through symbolic links. */
  readonly confinesMounts: boolean;
  /** Keeps the lock file of a cache outside the cache, where a step cannot replace it with a link. */
  readonly locksCaches: boolean;
}

/** An image or a context as the builder is to call it. */
export interface Provided {
  /** 64 digits. */
  readonly id: string;
  /** Files without a configuration: a context. */
  readonly isDirectory: boolean;
  /** What a stage that is built on it begins with. */
  readonly setting: StageSetting;
  /** The ONBUILD instructions of an image. */
  readonly triggers?: readonly string[];
}

/** A file that the builder finds in a context of its own. */
export interface ProvidedFile {
  /** Relative, and safe to write. */
  readonly path: string;
  readonly mode: number;
  readonly content: string;
}

/** A secret as one mount wants it. */
export interface SecretFile {
  readonly path: string;
  readonly id: string;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** Files of a context that `COPY --parents` names; they become a context of their own. */
export interface PickedFiles {
  /** Of the new context. */
  readonly id: string;
  /** Id of the context that they are in; undefined: that of the build. */
  readonly from: string | undefined;
  readonly patterns: readonly string[];
  readonly lines: readonly [first: number, last: number];
}

/** The source of a mount that the mount guard resolves. */
export type MountSource = readonly [key: string, path: string];

/** Files that a cache mount keeps. */
export interface CacheMount {
  readonly key: string;
  /** `uid:gid`. */
  readonly owner: string;
  readonly description: string;
  /** The mount is exclusive, and the builder cannot lock it. */
  readonly needsLock: boolean;
}

/** What the rewriting of one instruction has to know. */
export interface RewriteScope {
  readonly abilities: BuilderAbilities;
  readonly escape: string;
  readonly setting: StageSetting;
  readonly secretIds: ReadonlySet<string>;
  readonly uses: readonly BaseUse[];
  readonly nameOf: (use: BaseUse) => string;
  /** Whether files can be picked out of a context by its id. */
  readonly canPickFrom: (id: string | undefined) => boolean;
  /** Says which files a bind mount will show; the same answer means the same files. */
  readonly digestOf: (from: string | undefined) => string;
}

/** What comes of an instruction. */
export interface Rewritten {
  /** Instead of the whole instruction; one line for each step of the builder. Undefined: it stays as it is written. */
  readonly lines?: readonly string[];
  /** What RUN starts, when that is not what stands behind its flags. */
  readonly command?: string;
  readonly files?: readonly ProvidedFile[];
  readonly secrets?: readonly SecretFile[];
  readonly picked?: readonly PickedFiles[];
  readonly cacheMounts?: readonly CacheMount[];
  readonly mountSources?: readonly MountSource[];
  readonly warnings?: readonly string[];
}

/** The names of the contexts that carry documents and secrets. No image can have them. */
export const DOCUMENTS_CONTEXT = contextId('documents');
export const SECRETS_CONTEXT = contextId('secrets');

/** What the builder calls a context by. It looks like an id, so that the output can name it as the user does. */
export function contextId(name: string): string {
  return hashOf(`context ${name}`);
}

/** A word with the images in it called as the builder knows them. */
export function renamedWord(word: Word, { uses, nameOf }: Pick<RewriteScope, 'uses' | 'nameOf'>): string {
  const use = uses.find((each) => each.start >= word.start && each.end <= word.start + word.text.length);
  return use === undefined
    ? word.text
    : word.text.slice(0, use.start - word.start) + nameOf(use) + word.text.slice(use.end - word.start);
}

/** The text behind the flags of an instruction, as it is written. */
export function textBehindFlags({ text }: Pick<Instruction, 'text'>): string {
  return text.replace(/^\S+\s*/, '').replace(/^(--\S+\s+)+/, '');
}

export function hashOf(text: string): string {
  return sha256Hex(new TextEncoder().encode(text));
}
