import type { MissingNode, VolumePlacementView, VolumeView } from '@skep/contract';
import type { Labels, Network, Node, ServiceSpec } from '@skep/model';

interface Payload {
  readonly id: string;
  readonly spec: { readonly name: string; readonly labels?: Labels | undefined };
}

/** Everything that a plan knows about Skep. */
export interface TargetState {
  readonly clusterId: string;
  readonly nodes: readonly Node[];
  readonly services: readonly { readonly id: string; readonly spec: ServiceSpec }[];
  readonly networks: readonly Network[];
  readonly secrets: readonly Payload[];
  readonly configs: readonly Payload[];
  readonly volumes: readonly VolumeView[];
  /** The nodes that did not list their volumes. */
  readonly missing: readonly MissingNode[];
  readonly placements: readonly VolumePlacementView[];
}
