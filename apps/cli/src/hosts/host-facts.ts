import type { HostInfo } from '../connection/host-info.ts';

/** What a host answered when it was looked at. */
export interface HostFacts {
  /** Seconds since 1970. */
  readonly clockS: number;
  /** Such as `Debian GNU/Linux 13 (trixie)`. */
  readonly system: string;
  /** As `uname -m` says it. */
  readonly machine: string;
  readonly kernel: string;
  readonly hasSystemd: boolean;
  readonly hasOverlay: boolean;
  /** Program that installs packages: `apt-get`, `dnf`, `zypper`, `pacman`. */
  readonly installer: string | undefined;
  /** Free, below /usr and /var/lib. */
  readonly programBytes: number;
  readonly dataBytes: number;
  /** Version of Skep; undefined where there is none. */
  readonly skep: string | undefined;
  /** What it was installed from: the same kind upgrades it. */
  readonly means: string | undefined;
  /** What swarmd says; undefined when it does not answer. */
  readonly info: HostInfo | undefined;
  /** Docker is in a swarm of its own. */
  readonly isInDockerSwarm: boolean;
  /** The managers that can be reached from there. */
  readonly reached: readonly string[];
}

/** Reads the lines that the script LOOK printed. What else was printed, by a login shell for example, is passed over. */
export function readHostFacts(text: string): HostFacts {
  const lines = text.split('\n').flatMap((line) => {
    const [, name = '', value = ''] = /^([a-z]+)=(.*)$/.exec(line) ?? [];
    return name === '' || value === '' ? [] : [[name, value] as const];
  });
  const facts = new Map(lines);
  const bytes = (name: string): number => Number(facts.get(name) ?? 0) * 1024;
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
    means: facts.get('means'),
    info: readInfo(facts.get('info')),
    isInDockerSwarm: !['inactive', undefined].includes(facts.get('docker')),
    reached: lines.flatMap(([name, value]) => (name === 'reaches' ? [value] : [])),
  };
}

function readInfo(text: string | undefined): HostInfo | undefined {
  try {
    return text === undefined ? undefined : (JSON.parse(text) as HostInfo);
  } catch {
    return undefined;
  }
}

/** Whether the host is in a swarm, whichever. */
export function isMember({ info }: HostFacts): boolean {
  return info?.state !== undefined && info.state !== 'inactive';
}
