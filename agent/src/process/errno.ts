import koffi from 'koffi';

const NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(koffi.os.errno)
    .reverse()
    .map(([name, errno]) => [errno, name]),
);

/** The name of an errno value, such as `EEXIST`. */
export function errnoName(errno: number): string {
  return NAMES.get(errno) ?? `errno ${String(errno)}`;
}
