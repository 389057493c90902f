import type { Report } from '../diagnostics.ts';
import type { ComposeFile } from '../shape/compose-file.ts';
import type { KeyValues } from '../shape/scalars.ts';
import type { StackFiles } from '../files/stack-files.ts';
import type { BroughtFiles } from './brought-files.ts';
import type { BuiltImages } from './built-images.ts';
import type { DataDirectories } from './data-directories.ts';
import type { Relations } from './relations.ts';

export const STACK_IMAGE_LABEL = 'com.docker.stack.image';

/** What the translation of a stack needs to know besides each of its objects. */
export interface StackContext {
  readonly stackName: string;
  /** See StackInput. */
  readonly service: string | undefined;
  readonly file: ComposeFile;
  readonly relations: Relations;
  readonly variables: Readonly<Record<string, string>>;
  /** The value of a variable that is needed without the text naming it: it is kept with the stack. */
  readonly variable: (name: string) => string | undefined;
  readonly files: StackFiles;
  readonly builtImages: BuiltImages;
  /** What mounted files became. */
  readonly brought: BroughtFiles;
  readonly data: DataDirectories;
  /** See StackInput. */
  readonly kept: ReadonlyMap<string, string | undefined> | undefined;
  readonly report: Report;
}

/** Name of an object of a stack in the cluster: `<stack>_<name>`, unless it has a name of its own. */
export function scopedName(stackName: string, key: string, given?: string): string {
  return given ?? `${stackName}_${key}`;
}

/** The key in the stack's file that makes a name in the cluster; undefined if the stack's name is not before it. */
export function keyInStack(stackName: string, name: string): string | undefined {
  const prefix = scopedName(stackName, '');
  return name.startsWith(prefix) ? name.slice(prefix.length) : undefined;
}

/** Name of something that the top level declares. */
export function declaredName(
  stackName: string,
  key: string,
  declared?: {
    readonly name?: string;
    readonly external?: { readonly isExternal: boolean; readonly name?: string };
  },
): string {
  const external = declared?.external?.isExternal === true ? (declared.external.name ?? key) : undefined;
  return scopedName(stackName, key, declared?.name ?? external);
}

/** Labels and the like as plain texts: a missing value is an empty one. */
export function plain(values: KeyValues | undefined): Record<string, string> {
  return Object.fromEntries([...(values ?? [])].map(([key, value]) => [key, value ?? '']));
}

/** Removes duplicates as Compose does: the last item with a key takes the position of the first. */
export function lastOfEach<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}
