import type { DockerNetwork, DockerService, DockerServiceSpec } from '@skep/docker-api';
import { STACK_LABEL, type Node } from '@skep/model';

import type { EngineContainer, EngineState, SourceNode, SourceState, SwarmTask } from '../docker/objects.ts';
import { planMigration, type PlanOptions } from '../plan/plan.ts';
import { blockersOf, toReport } from '../plan/report.ts';
import type { TargetState } from '../plan/target.ts';

export const IMAGE = { Id: 'sha256:aa', RepoTags: ['app:1'], RepoDigests: [], Size: 1 };
export const volume = (Name: string, Options: Record<string, string> | null = null) => ({
  Name,
  Driver: 'local',
  Labels: null,
  Options,
});
export const mounting = (Source: string, Type = 'volume') => ({
  Mounts: [{ Type, Source, Target: '/data' }],
});

export function dockerNode(number: number, engine: Partial<EngineState> = {}): SourceNode {
  const state = { containers: [], volumes: [volume('data')], images: [IMAGE], ...engine };
  return {
    id: `d${number}`,
    hostname: `old${number}`,
    address: `10.1.0.${number}`,
    architecture: 'x86_64',
    spec: { Role: 'worker' },
    engine: state,
  };
}

export const skepNode = (number: number, addr = `10.2.0.${number}`, architecture = 'x86_64'): Node =>
  ({
    id: `s${number}`,
    spec: { role: 'worker', availability: 'active' },
    status: { state: 'ready', addr },
    description: { hostname: `new${number}`, platform: { architecture }, engine: {} },
  }) as Node;

export function service(
  name: string,
  container: object = {},
  task: object = {},
  rest: DockerServiceSpec = {},
): DockerService {
  const Labels = { [STACK_LABEL]: name.split('_')[0] ?? '' };
  const TaskTemplate = { ContainerSpec: { Image: 'app:1', ...container }, ...task };
  return {
    ID: name,
    Endpoint: { Spec: {} },
    Spec: { Name: name, Labels, TaskTemplate, Mode: { Replicated: { Replicas: 1 } }, ...rest },
  } as unknown as DockerService;
}

export const task = (ServiceID: string, NodeID = 'd1', Slot = 1): SwarmTask => ({
  ...{
    ID: `${ServiceID}.${Slot}`,
    ServiceID,
    NodeID,
    Slot,
    CreatedAt: '2026-01-01T00:00:00Z',
    DesiredState: 'running',
  },
  Status: { State: 'running', ContainerStatus: { ContainerID: 'c1' } },
});

export const container = (changes: Partial<EngineContainer>): EngineContainer => ({
  ...{
    Id: 'c1',
    Names: ['/one'],
    ImageID: IMAGE.Id,
    State: 'running',
    Labels: { 'com.docker.swarm.service.id': 'x' },
    Mounts: [],
  },
  ...changes,
});

export const network = (Name: string, Subnet: string, rest: object = {}) =>
  ({
    Id: `id-${Name}`,
    Name,
    Driver: 'overlay',
    Labels: { [STACK_LABEL]: 'a' },
    IPAM: { Config: [{ Subnet }] },
    ...rest,
  }) as unknown as DockerNetwork;

export function plan(
  source: Partial<SourceState>,
  target: Partial<TargetState> = {},
  options: Partial<PlanOptions> = {},
) {
  const tasks = source.services?.map(({ ID }) => task(ID)) ?? [];
  const info = { ID: 'e', Name: 'old1', Architecture: 'x86_64' };
  const result = planMigration(
    {
      info,
      localNodeId: 'd1',
      nodes: [dockerNode(1)],
      services: [],
      tasks,
      networks: [],
      secrets: [],
      configs: [],
      projects: [],
      ...source,
    },
    {
      clusterId: 'c',
      nodes: [skepNode(1)],
      services: [],
      networks: [],
      secrets: [],
      configs: [],
      volumes: [],
      missing: [],
      placements: [],
      ...target,
    },
    { names: [], nodes: {}, allowed: [], isTogether: false, ...options },
  );
  const report = toReport(result);
  return { ...result, report, first: result.steps[0]![0]!, blockers: blockersOf(report).join('\n') };
}
