import type { VolumeStorage } from './volume.ts';

/** A copy of a volume or data directory. `users` outlive their services. */
export interface StackDataCopy {
  readonly name: string;
  readonly storage?: VolumeStorage | undefined;
  readonly users?: readonly { readonly service: string }[] | undefined;
}

/** Whether a stack of this name has used a copy, and a new deploy would use its data again. */
export function isDataOfStack(
  { name, storage = 'local', users = [] }: StackDataCopy,
  stack: string,
): boolean {
  const names = users.length === 0 ? [name] : users.map(({ service }) => service);
  return (storage === 'local' || storage === 'network') && names.some((each) => each.startsWith(`${stack}_`));
}
