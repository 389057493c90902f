import type { Report } from '../diagnostics.ts';
import type { ComposeFile } from '../shape/compose-file.ts';
import type { KeyValues } from '../shape/scalars.ts';
import type { StackFiles } from '../files/stack-files.ts';
import type { BundledFiles } from './bundled-files.ts';
import type { BuiltImages } from './built-images.ts';
import type { DataDirectories } from './data-directories.ts';
import type { Relations } from './relations.ts';

export const STACK_IMAGE_LABEL = 'com.docker.stack.image';

/** The state that is shared while a Compose file is converted to specs. */
export interface StackContext {
  readonly stackName: string;
  /** See StackInput. */
  readonly service: string | undefined;
  readonly file: ComposeFile;
  readonly relations: Relations;
  readonly variables: Readonly<Record<string, string>>;
  /** Reads a variable that the file does not refer to explicitly, and marks it for storage with the stack. */
  readonly variable: (name: string) => string | undefined;
  readonly files: StackFiles;
  readonly builtImages: BuiltImages;
  readonly brought: BundledFiles;
  readonly data: DataDirectories;
  /** See StackInput. */
  readonly kept: ReadonlyMap<string, string | undefined> | undefined;
  readonly report: Report;
}

/** Returns an object's name in the cluster: `<stack>_<key>`, unless it has an explicit name. */
export function scopedName(stackName: string, key: string, explicitName?: string): string {
  return explicitName ?? `${stackName}_${key}`;
}

/** The inverse of {@link scopedName}. Undefined if the name lacks the stack's prefix. */
export function keyInStack(stackName: string, name: string): string | undefined {
  const prefix = scopedName(stackName, '');
  return name.startsWith(prefix) ? name.slice(prefix.length) : undefined;
}

/** Returns the cluster name of a top-level network, volume, secret or config. */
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

/** Converts key-value pairs to a record. A missing value becomes an empty string. */
export function toRecord(values: KeyValues | undefined): Record<string, string> {
  return Object.fromEntries([...(values ?? [])].map(([key, value]) => [key, value ?? '']));
}

/** Removes duplicates as Compose does: the last item with a key takes the position of the first. */
export function lastOfEach<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}
