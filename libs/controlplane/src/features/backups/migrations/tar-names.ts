/** A copy of a volume in the tar format of 0.2.0. */
export interface TarCopy {
  readonly backup: string;
  readonly node: string;
  readonly name: string;
}

export interface TarFiles {
  readonly copy: TarCopy;
  /** The file names, in order. */
  readonly pieces: readonly string[];
}

export function volumeFileName({ backup, node, name }: TarCopy, number: number): string {
  return `${backup}~${node}~${name}~${String(number).padStart(6, '0')}`;
}

/** The tar copies in a listing, including incomplete ones. */
export function tarCopies(files: readonly string[]): TarFiles[] {
  const copies = new Map<string, { copy: TarCopy; pieces: string[] }>();
  for (const file of files.toSorted()) {
    const [, key, backup = '', node = '', name = ''] =
      /^((skep-[^~]+\.backup)~([^~]+)~([^~]+))~\d{6,}$/.exec(file) ?? [];
    if (key !== undefined) {
      const found = copies.get(key) ?? { copy: { backup, node, name }, pieces: [] };
      found.pieces.push(file);
      copies.set(key, found);
    }
  }
  return [...copies.values()];
}
