import { SwarmError } from '@skep/kernel';

/** What a machine is, as it was asked for. Kept in its folder. */
export interface MachineRecord {
  readonly name: string;
  /** Of the image: the version of Skep, and its architecture in Debian's words. */
  readonly version: string;
  readonly architecture: ImageArchitecture;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
  /** Where published ports listen on the laptop. */
  readonly listen: string;
  readonly folders: readonly SharedFolder[];
}

export type ImageArchitecture = 'amd64' | 'arm64';

/** A folder of the laptop that is at the same path in the machine. */
export interface SharedFolder {
  readonly path: string;
  readonly isReadOnly: boolean;
}

export type Accelerator = 'kvm' | 'hvf' | 'whpx' | 'tcg';

/** What a machine does, as its keeper tells. There is no such record while it is off. */
export interface MachineStatus {
  readonly phase: 'booting' | 'starting' | 'running' | 'failed';
  /** Why, when it failed. */
  readonly error?: string;
  readonly keeperPid: number;
  readonly qemuPid?: number;
  readonly accelerator?: Accelerator;
  readonly ports?: MachinePorts;
  readonly published?: readonly PublishedPort[];
}

/** Ports of the laptop that lead to fixed ones of the machine. */
export interface MachinePorts {
  readonly ssh: number;
  readonly gate: number;
  readonly console: number;
}

/** A port that a service or container publishes, and why the laptop does not have it. */
export interface PublishedPort {
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  /** Published on the machine's own loopback address. */
  readonly isLocal: boolean;
  readonly problem?: string;
}

export const DEFAULT_MACHINE = 'skep';
const NAME_LENGTH_MAX = 32;

/** @throws SwarmError `invalid_argument` for what cannot be the name of a machine, its host and its contexts. */
export function checkMachineName(name: string): void {
  if (!/^[a-z][a-z\d]*(-[a-z\d]+)*$/.test(name) || name.length > NAME_LENGTH_MAX) {
    throw new SwarmError(
      'invalid_argument',
      `invalid machine name "${name}"; use up to ${String(NAME_LENGTH_MAX)} lowercase letters, digits and single hyphens, starting with a letter`,
    );
  }
  if (name === 'default') {
    throw new SwarmError(
      'invalid_argument',
      'the name "default" is reserved for the local context of docker and swarm; choose another name',
    );
  }
}
