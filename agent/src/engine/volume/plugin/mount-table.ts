import { readFileSync } from 'node:fs';

/** A line of /proc/<pid>/mountinfo (proc(5)). */
export interface MountEntry {
  /** `major:minor` of the file system. */
  readonly device: string;
  readonly point: string;
  /** The per-mount options, such as `ro` and `nosuid`. */
  readonly flags: readonly string[];
  readonly type: string;
  /** The device, or what the file system reports in its place. */
  readonly source: string;
}

export function parseMountTable(mountinfo: string): MountEntry[] {
  return mountinfo.split('\n').flatMap((line) => {
    const [before = '', after = ''] = line.split(' - ');
    const [, , device = '', , escaped = '', flags = ''] = before.split(' ');
    // Whitespace and backslashes are escaped in octal.
    const point = escaped.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
      String.fromCharCode(Number.parseInt(octal, 8)),
    );
    const [type = '', source = ''] = after.split(' ');
    return point === '' ? [] : [{ device, point, flags: flags.split(','), type, source }];
  });
}

/** Returns the topmost mount that contains a canonical path. Unlike statfs(2), it never waits for a file system. */
export function mountContaining(
  path: string,
  table = parseMountTable(readFileSync('/proc/self/mountinfo', 'utf8')),
): MountEntry | undefined {
  return table
    .filter(({ point }) => point === '/' || `${path}/`.startsWith(`${point}/`))
    .sort((a, b) => a.point.length - b.point.length)
    .at(-1);
}
