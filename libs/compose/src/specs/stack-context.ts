import type { Budget } from '@skep/kernel/budget';

import type { BuiltImages } from '../builds/built-images.ts';
import type { Report } from '../diagnostics/diagnostics.ts';
import type { StackFiles } from '../files/stack-files.ts';
import type { ComposeFile } from '../shape/compose-file.ts';
import type { BundledFiles } from './bundled-files.ts';
import type { DataDirectories } from './data-directories.ts';
import type { DirectoryLocations } from './directory-locations.ts';
import type { EncryptedFiles } from './encrypted-files.ts';
import type { Relations } from './relations.ts';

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
  readonly bundled: BundledFiles;
  readonly encrypted: EncryptedFiles;
  readonly data: DataDirectories;
  readonly locations: DirectoryLocations;
  /** See StackInput. */
  readonly kept: ReadonlyMap<string, string | undefined> | undefined;
  readonly report: Report;
  /** What remains of the stack's budget, for the files and values that a service expands. */
  readonly budget: Budget;
}

/** Removes duplicates as Compose does: the last item with a key takes the position of the first. */
export function lastOfEach<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}
