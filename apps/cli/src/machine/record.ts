import { SwarmError } from '@skep/kernel';

/** The configuration of a machine, stored in its directory. */
export interface MachineRecord {
  readonly name: string;
  /** The Skep version of the image. */
  readonly version: string;
  readonly architecture: ImageArchitecture;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
  /** The host address for published ports. */
  readonly listen: string;
  readonly folders: readonly SharedDirectory[];
}

export type ImageArchitecture = 'amd64' | 'arm64';

/** A host directory that is mounted at the same path in the machine. */
export interface SharedDirectory {
  readonly path: string;
  readonly isReadOnly: boolean;
}

export type Accelerator = 'kvm' | 'hvf' | 'whpx' | 'tcg';

/** The runtime status that the supervisor writes. It does not exist while the machine is off. */
export interface MachineStatus {
  readonly phase: 'booting' | 'starting' | 'running' | 'failed';
  /** Set in the `failed` phase. */
  readonly error?: string;
  readonly keeperPid: number;
  readonly qemuPid?: number;
  readonly accelerator?: Accelerator;
  readonly ports?: MachinePorts;
  readonly published?: readonly PublishedPort[];
}

/** The host ports that forward to the guest's fixed ports. `gate` is the tunnel. */
export interface MachinePorts {
  readonly ssh: number;
  readonly gate: number;
  readonly console: number;
}

/** A port that a service or container publishes. `problem` explains why it is not forwarded. */
export interface PublishedPort {
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
  /** Whether it is bound to the guest's loopback address. */
  readonly isLocal: boolean;
  readonly problem?: string;
}

export const DEFAULT_MACHINE = 'skep';
const NAME_LENGTH_MAX = 32;

/** @throws SwarmError `invalid_argument` unless the name is valid for a machine, its hostname and its contexts. */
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
