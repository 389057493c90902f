/** The programs that the manager runs. */
export const PROGRAMS: readonly string[] = ['postgres', 'initdb'];

/** The modules that initdb loads. The history database uses no other extension, and no encoding but UTF-8. */
export const MODULES: readonly string[] = ['plpgsql.so', 'dict_snowball.so'];

const DATA = /^share\/(?:[^/]+|(?:timezonesets|tsearch_data)\/.+|extension\/plpgsql.+)$/;

/** The C library always comes from the host. */
export const isGlibc = (soname: string): boolean =>
  /^(?:ld-linux-.+|lib(?:c|m|dl|rt|pthread|resolv|util))\.so\.\d+$/.test(soname);

/**
 * Selects the programs, their data and the libraries that they load from the paths of a conda environment.
 * @throws Error if one of them is missing.
 */
export function neededFiles(
  paths: readonly string[],
  librariesOf: (path: string) => readonly string[],
): string[] {
  const needed = new Set([...PROGRAMS.map((name) => `bin/${name}`), ...MODULES.map((name) => `lib/${name}`)]);
  // The loop also visits the paths that it adds.
  for (const path of needed) {
    if (!paths.includes(path)) {
      throw new Error(
        `PostgreSQL needs ${path}, but no pinned package contains it: run npm run pin:postgres`,
      );
    }
    for (const soname of librariesOf(path).filter((name) => !isGlibc(name))) {
      needed.add(`lib/${soname}`);
    }
  }
  return [...needed, ...paths.filter((path) => DATA.test(path))].toSorted();
}
