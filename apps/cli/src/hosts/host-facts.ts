import { tryParseJson } from '@skep/kernel';

import { toHostStatus, type HostInfo } from '../connection/host-info.ts';

/** The result of inspecting a host. */
export interface HostFacts {
  /** Unix time in seconds. */
  readonly clockS: number;
  /** Such as `Debian GNU/Linux 13 (trixie)`. */
  readonly system: string;
  /** The output of `uname -m`. */
  readonly machine: string;
  readonly kernel: string;
  readonly hasSystemd: boolean;
  readonly hasOverlay: boolean;
  /** The package manager: `apt-get`, `dnf`, `zypper` or `pacman`. */
  readonly installer: string | undefined;
  /** Free space in /usr and /var/lib. */
  readonly programBytes: number;
  readonly dataBytes: number;
  /** The installed Skep version, if any. */
  readonly skep: string | undefined;
  /** The installation method, `deb` or `archive`. An upgrade needs the same kind of package. */
  readonly installMethod: string | undefined;
  /** The status from swarmd, or undefined if it does not respond. */
  readonly info: HostInfo | undefined;
  readonly isInDockerSwarm: boolean;
  /** The managers that the host can reach. */
  readonly reachableManagers: readonly string[];
}

/** Parses the output of the INSPECT script. Ignores other lines, such as those of a login shell. */
export function parseHostFacts(text: string): HostFacts {
  const lines = text.split('\n').flatMap((line) => {
    const [, name = '', value = ''] = /^([a-z]+)=(.*)$/.exec(line) ?? [];
    return name === '' || value === '' ? [] : [[name, value] as const];
  });
  const facts = new Map(lines);
  const bytes = (name: string): number => Number(facts.get(name) ?? 0) * 1024;
  const info = tryParseJson(facts.get('info') ?? '');
  return {
    clockS: Number(facts.get('clock') ?? 0),
    system: facts.get('system') ?? 'unknown system',
    machine: facts.get('machine') ?? '',
    kernel: facts.get('kernel') ?? '',
    hasSystemd: facts.has('systemd'),
    hasOverlay: facts.has('overlay'),
    installer: facts.get('installer'),
    programBytes: bytes('usr'),
    dataBytes: bytes('data'),
    skep: facts.get('skep'),
    installMethod: facts.get('means'),
    info: info === undefined ? undefined : toHostStatus(info),
    isInDockerSwarm: !['inactive', undefined].includes(facts.get('docker')),
    reachableManagers: lines.flatMap(([name, value]) => (name === 'reaches' ? [value] : [])),
  };
}

/** Whether the host is a member of any cluster. */
export function isMember({ info }: HostFacts): boolean {
  return info?.state !== undefined && info.state !== 'inactive';
}
