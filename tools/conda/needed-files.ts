import type { CondaProgram } from './programs.ts';

/** The C library always comes from the host. */
export const isGlibc = (soname: string): boolean =>
  /^(?:ld-linux-.+|lib(?:c|m|dl|rt|pthread|resolv|util))\.so\.\d+$/.test(soname);

/**
 * Selects the programs, their data and the libraries that they load from the paths of a conda environment.
 * @throws Error if one of them is missing.
 */
export function neededFiles(
  { id, title, binaries, data }: CondaProgram,
  paths: readonly string[],
  librariesOf: (path: string) => readonly string[],
): string[] {
  const needed = new Set(binaries);
  // The loop also visits the paths that it adds.
  for (const path of needed) {
    if (!paths.includes(path)) {
      throw new Error(`${title} needs ${path}, but no pinned package contains it: run npm run pin:${id}`);
    }
    for (const soname of librariesOf(path).filter((name) => !isGlibc(name))) {
      needed.add(`lib/${soname}`);
    }
  }
  return [...needed, ...paths.filter((path) => data?.test(path) === true)].toSorted();
}
