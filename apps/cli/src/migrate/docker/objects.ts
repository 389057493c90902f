import type { DockerNetwork, DockerNode, DockerPayload, DockerService } from '@skep/docker-api';
import type { Labels } from '@skep/model';

/* The parts of Docker's responses that a migration reads. Go encodes empty lists and maps as null. */

export interface EngineInfo {
  readonly ID: string;
  readonly Name: string;
  readonly Architecture: string;
  readonly Swarm?: {
    readonly NodeID: string;
    readonly NodeAddr: string;
    readonly LocalNodeState: string;
    readonly ControlAvailable: boolean;
    readonly Cluster?: {
      readonly ID: string;
      readonly DefaultAddrPool?: readonly string[] | null;
      readonly SubnetSize?: number;
    };
  };
}

export interface SwarmTask {
  readonly ID: string;
  readonly ServiceID: string;
  readonly NodeID?: string;
  readonly Slot?: number;
  readonly CreatedAt: string;
  readonly DesiredState: string;
  readonly Status: { readonly State: string; readonly ContainerStatus?: { readonly ContainerID?: string } };
}

export interface EngineContainer {
  readonly Id: string;
  readonly Names: readonly string[];
  readonly ImageID: string;
  readonly State: string;
  readonly Labels: Labels | null;
  readonly Mounts:
    | readonly { readonly Type: string; readonly Name?: string; readonly Destination: string }[]
    | null;
}

export interface EngineVolume {
  readonly Name: string;
  readonly Driver: string;
  readonly Labels: Labels | null;
  readonly Options: Labels | null;
  readonly UsageData?: { readonly Size: number } | null;
}

export interface EngineImage {
  readonly Id: string;
  readonly RepoTags: readonly string[] | null;
  readonly RepoDigests: readonly string[] | null;
  readonly Size: number;
}

/** What only a node's own engine knows. */
export interface EngineState {
  readonly containers: readonly EngineContainer[];
  readonly volumes: readonly EngineVolume[];
  readonly images: readonly EngineImage[];
}

export interface SourceNode {
  readonly id: string;
  readonly hostname: string;
  /** Empty for a host that is not in a swarm. */
  readonly address: string;
  readonly architecture: string;
  readonly spec: DockerNode['Spec'];
  readonly isDown?: boolean;
  /** Absent if the engine cannot be reached; `error` then has the reason. */
  readonly engine?: EngineState;
  readonly error?: string;
}

export interface ComposeProject {
  readonly name: string;
  readonly containers: readonly unknown[];
  readonly images: readonly unknown[];
  readonly networks: readonly unknown[];
}

/** Everything that a plan knows about Docker. */
export interface SourceState {
  readonly info: EngineInfo;
  /** The node that `--from` names, which runs the Compose projects. */
  readonly localNodeId: string;
  readonly nodes: readonly SourceNode[];
  readonly services: readonly DockerService[];
  readonly tasks: readonly SwarmTask[];
  readonly networks: readonly DockerNetwork[];
  readonly secrets: readonly DockerPayload[];
  readonly configs: readonly DockerPayload[];
  readonly projects: readonly ComposeProject[];
}

/** On the short-lived containers and services that a migration runs in Docker. */
export const HELPER_LABEL = 'skep.migrate.helper';
export const PROJECT_LABEL = 'com.docker.compose.project';

const ENDED_STATES = ['complete', 'shutdown', 'failed', 'rejected', 'orphaned'];

export const hasEnded = ({ Status }: SwarmTask): boolean => ENDED_STATES.includes(Status.State);

export const isActive = ({ State }: EngineContainer): boolean =>
  ['running', 'paused', 'restarting'].includes(State);

export const containerName = ({ Id, Names }: EngineContainer): string => Names[0]?.slice(1) ?? Id;

/** Returns the containers that can write to a volume now. */
export function usersOf(containers: readonly EngineContainer[], volume: string): EngineContainer[] {
  return containers.filter(
    (container) =>
      isActive(container) &&
      container.Labels?.[HELPER_LABEL] === undefined &&
      container.Mounts?.some(({ Name }) => Name === volume) === true,
  );
}
