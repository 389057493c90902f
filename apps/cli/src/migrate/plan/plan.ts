import { SwarmError, defined } from '@skep/kernel';
import { STACK_IMAGE_LABEL, STACK_LABEL, type Labels, type ServiceSpec } from '@skep/model';

import type { SourceState } from '../docker/objects.ts';
import { demandsOf, type Demand } from './capacity.ts';
import {
  blocker,
  difference,
  risk,
  undoCommand,
  withoutDuplicates,
  type Finding,
  type Risk,
} from './findings.ts';
import { planHostPaths } from './host-paths.ts';
import { planArchitectures, planImage, type ImagePlan } from './images.ts';
import { planLeftovers } from './leftovers.ts';
import { IMPORT_LABEL, ORIGIN_LABEL } from './markers.ts';
import { hostnameOf, moveConstraint, planNodes, type NodePlan } from './nodes.ts';
import {
  NO_OBJECTS,
  namesUsedBy,
  planObjects,
  type ObjectContext,
  type ObjectKind,
  type ObjectPlan,
} from './objects.ts';
import { checkPlacement, type PlacedService } from './placement.ts';
import type { TargetState } from './target.ts';
import { withDeclaredVolumes } from './volume-drivers.ts';
import { keyOfCopy, planMounts, type SourceCopy } from './volumes.ts';
import { workloadsOf, type Workload } from './workloads.ts';
import { checkDockerWriters } from './writers.ts';

export interface PlanOptions {
  /** Empty: everything. */
  readonly names: readonly string[];
  /** Skep nodes by Docker node. */
  readonly nodes: Labels;
  readonly allowed: readonly Risk[];
  readonly isTogether: boolean;
}

export interface VolumePlan extends SourceCopy {
  /** The origin label of the final copy. Absent until all services of the volume are stopped. */
  readonly origin: string | undefined;
  /** The import that created the volume which the Skep node has now. */
  readonly previous: { readonly importId: string; readonly digest: string } | undefined;
  readonly isCommitted: boolean;
}

interface ServicePlan {
  readonly spec: ServiceSpec;
  readonly image: ImagePlan;
  /** The Docker nodes on which its tasks have data in host paths. */
  readonly hostPathNodeIds: readonly string[];
}

export interface WorkloadPlan {
  readonly workload: Workload;
  /** `stopped`: it runs in neither cluster. */
  readonly phase: 'pending' | 'stopped' | 'moved';
  readonly services: readonly ServicePlan[];
  readonly jobs: readonly ServiceSpec[];
  readonly objects: ObjectPlan;
  readonly volumes: readonly VolumePlan[];
  readonly demands: readonly Demand[];
  readonly findings: readonly Finding[];
}

export interface MigrationPlan {
  readonly nodes: NodePlan;
  /** In order. The workloads of a step stop and start together. */
  readonly steps: readonly (readonly WorkloadPlan[])[];
  /** What no service uses. It moves only if no names are given. */
  readonly leftovers: ObjectPlan;
  readonly findings: readonly Finding[];
}

interface Context extends ObjectContext {
  readonly moves: NodePlan['moves'];
  readonly workloads: readonly Workload[];
}

type Draft = Omit<WorkloadPlan, 'volumes' | 'demands'> & {
  readonly copies: readonly SourceCopy[];
  readonly placed: readonly PlacedService[];
};

const specsOf = ({ services, jobs }: Workload): ServiceSpec[] => [
  ...services.map(({ spec }) => spec),
  ...jobs,
];

const uses = (workload: Workload, kind: ObjectKind, name: string): boolean =>
  specsOf(workload).some((spec) => namesUsedBy(spec, kind).includes(name));

/** Returns the services that a workload has in Skep, or whose names it needs. */
export function servicesInSkep(
  workload: Workload,
  { services }: Pick<TargetState, 'services'>,
): TargetState['services'] {
  const names = new Set(workload.dockerServices.map(({ Spec }) => Spec.Name));
  return services.filter(
    ({ spec }) =>
      names.has(spec.name) || (workload.kind !== 'service' && spec.labels?.[STACK_LABEL] === workload.name),
  );
}

/** Decides what is left to do, from the state of both clusters alone. @throws SwarmError `not_found` for an unknown name. */
export function planMigration(source: SourceState, target: TargetState, options: PlanOptions): MigrationPlan {
  const { names, allowed } = options;
  const workloads = workloadsOf(source);
  const unknown = names.find((name) => !workloads.some((workload) => workload.name === name));
  if (unknown !== undefined) {
    const known = workloads.map(({ name }) => name).join(', ') || 'none';
    throw new SwarmError(
      'not_found',
      `Docker has no stack, service or project named ${unknown}; it has: ${known}`,
    );
  }
  const nodes = planNodes(source.nodes, target.nodes, options.nodes);
  const isShared: ObjectContext['isShared'] = (kind, name, stack) =>
    workloads.some((workload) =>
      uses(workload.name === stack ? { ...workload, services: [] } : workload, kind, name),
    );
  const context = { source, target, allowed, isShared, workloads, moves: nodes.moves };
  const drafts = workloads.map((workload) => draftOf(workload, context));
  const isSelected = ({ workload }: Draft): boolean => names.length === 0 || names.includes(workload.name);
  const order = ({ workload }: Draft): number => names.indexOf(workload.name);
  const selected = drafts
    .filter(isSelected)
    .sort((a, b) => Number(b.phase === 'stopped') - Number(a.phase === 'stopped') || order(a) - order(b));
  const groups = options.isTogether ? [selected] : groupBySharedVolumes(selected);
  const leftovers =
    names.length === 0
      ? planLeftovers({ workloads, copies: drafts.flatMap(({ copies }) => copies) }, context)
      : { objects: NO_OBJECTS, findings: [] };
  return {
    nodes,
    steps: groups
      .filter((group) => group.length > 0)
      .map((group) => group.map((draft) => complete(draft, { group, drafts }, context))),
    leftovers: leftovers.objects,
    findings: [...nodes.findings, ...leftovers.findings],
  };
}

function draftOf(workload: Workload, context: Context): Draft {
  const { source, target, moves } = context;
  const existing = servicesInSkep(workload, target);
  const phase = !workload.isStopped ? 'pending' : existing.length > 0 ? 'moved' : 'stopped';
  const mountContext = { ...context, workload };
  const services = workload.services.map((service) => {
    const moved = withDeclaredVolumes(moveSpec(service.spec, workload, moves), service, mountContext);
    const { image, findings } = planImage(service, moves);
    const { spec, findings: excluded } = planArchitectures({ ...service, spec: moved }, image, context);
    const mounts = planMounts(service, spec, mountContext);
    const pinned = planHostPaths({ ...service, spec }, mounts.devices, context);
    return {
      spec: pinned.spec,
      image,
      hostPathNodeIds: pinned.nodeIds,
      nodeIds: service.instances.flatMap(({ nodeId }) => moves.get(nodeId)?.to.id ?? []),
      copies: mounts.copies,
      findings: [...findings, ...excluded, ...mounts.findings, ...pinned.findings],
    };
  });
  const used = (kind: 'secrets' | 'configs'): ObjectPlan['secrets'] =>
    source[kind].filter(({ Spec }) => uses(workload, kind, Spec.Name ?? ''));
  const { objects, findings } = planObjects(
    { networks: workload.networks, secrets: used('secrets'), configs: used('configs') },
    context,
  );
  const otherCluster = workload.markers.find(({ clusterId }) => clusterId !== target.clusterId);
  const conflict = `Skep already has ${existing.map(({ spec }) => spec.name).join(', ')}`;
  const remedy =
    workload.markers.length > 0
      ? `, and Docker runs ${workload.name} again; stop it in Docker, or run ${undoCommand([workload.name])}`
      : '; remove or rename one of them';
  return {
    ...{ workload, phase, objects },
    placed: services,
    services: services.map(({ spec, image, hostPathNodeIds }) => ({ spec, image, hostPathNodeIds })),
    jobs: workload.jobs.map((spec) => moveSpec(spec, workload, moves)),
    copies: [
      ...new Map(services.flatMap(({ copies }) => copies).map((copy) => [keyOfCopy(copy), copy])).values(),
    ],
    findings: [
      ...(otherCluster === undefined
        ? []
        : [
            blocker(
              `it was migrated to another Skep cluster (${otherCluster.clusterId}); connect to that cluster`,
            ),
          ]),
      ...(phase === 'pending' && existing.length > 0 ? [blocker(`${conflict}${remedy}`)] : []),
      ...(phase === 'pending' ? checkDockerWriters(workload, source) : []),
      ...(phase === 'moved'
        ? []
        : [
            ...workload.findings,
            ...findings,
            ...services.flatMap((service) => service.findings),
            ...checkNames(workload),
          ]),
    ],
  };
}

function checkNames({ name, kind, services, jobs }: Workload): Finding[] {
  const renamed = kind === 'service' ? [] : services.filter(({ spec }) => !spec.name.startsWith(`${name}_`));
  return [
    ...renamed.map(({ spec }) => difference(`${spec.name} is renamed to ${name}_${spec.name}`)),
    ...jobs.map((job) =>
      difference(
        `job ${job.name} is not deployed, because it would run again; ${name}.jobs.yaml has its definition, and volumes that only it uses are not copied`,
      ),
    ),
  ];
}

function moveSpec(spec: ServiceSpec, { kind }: Workload, moves: NodePlan['moves']): ServiceSpec {
  // With this label, the Compose file would name the image without its digest.
  const { [STACK_IMAGE_LABEL]: _image, ...labels } = spec.labels ?? {};
  const constraints =
    kind === 'project'
      ? [...moves.values()].map(({ to }) => `node.hostname == ${hostnameOf(to)}`)
      : spec.task.placement?.constraints?.map((text) => moveConstraint(text, moves));
  return {
    ...spec,
    labels,
    task: { ...spec.task, placement: defined({ ...spec.task.placement, constraints }) },
  };
}

const sharesVolume = (a: Pick<Draft, 'copies'>, b: Draft): boolean =>
  a.copies.some((copy) => b.copies.some((other) => keyOfCopy(copy) === keyOfCopy(other)));

function groupBySharedVolumes(drafts: readonly Draft[]): Draft[][] {
  const rest = new Set(drafts);
  const take = (draft: Draft): Draft[] =>
    rest.delete(draft) ? [draft, ...drafts.filter((other) => sharesVolume(draft, other)).flatMap(take)] : [];
  return drafts.map(take);
}

/** Adds what depends on the other workloads. */
function complete(
  { copies, placed, ...draft }: Draft,
  { group, drafts }: { readonly group: readonly Draft[]; readonly drafts: readonly Draft[] },
  context: Context,
): WorkloadPlan {
  const { workload, phase } = draft;
  const outside = drafts.filter((other) => !group.includes(other));
  const volumes = copies.map((copy) => planCopy(copy, drafts, context.target));
  const partners = outside.filter(
    (other) => sharesVolume({ copies }, other) && (phase === 'moved' || other.phase !== 'moved'),
  );
  const cutOff = workload.networks.flatMap(({ name }) => {
    const others = outside
      .filter((other) => other.phase !== 'moved' && uses(other.workload, 'networks', name))
      .map((other) => other.workload.name);
    return others.length === 0
      ? []
      : [
          difference(
            `it cannot reach ${others.join(', ')} on network ${name} until all have moved; --together moves them at once`,
          ),
        ];
  });
  const all = drafts.flatMap((other) => other.placed);
  const findings = [
    ...partners.map((other) =>
      blocker(`it shares a volume with ${other.workload.name}; name both in the command`),
    ),
    ...draft.findings,
    ...(phase === 'moved'
      ? volumes.flatMap(({ name }) => checkMoved(workload, name, context.target))
      : [
          ...volumes.flatMap((volume) => checkTarget(volume, drafts, context)),
          ...placed.flatMap((service) => checkPlacement(service, all, { ...context, workload })),
          ...cutOff,
        ]),
  ];
  const demands = phase === 'moved' ? [] : placed.flatMap((service) => demandsOf(service, context));
  return { ...draft, volumes, demands, findings: withoutDuplicates(findings) };
}

function planCopy(copy: SourceCopy, drafts: readonly Draft[], target: TargetState): VolumePlan {
  const users = drafts
    .filter(({ copies }) => copies.some((other) => keyOfCopy(other) === keyOfCopy(copy)))
    .map(({ workload }) => workload);
  const stops = [...new Set(users.flatMap(({ markers }) => markers.map(({ stopId }) => stopId)))].sort();
  const origin = users.every(({ isStopped }) => isStopped)
    ? [copy.move.from.id, ...stops].join(' ')
    : undefined;
  const { labels = {} } =
    target.volumes.find(({ name, nodeId }) => name === copy.name && nodeId === copy.move.to.id) ?? {};
  const [importId, digest = ''] = /^([a-z\d]{32}) (.*)$/.exec(labels[IMPORT_LABEL] ?? '')?.slice(1) ?? [];
  const previous = importId === undefined ? undefined : { importId, digest };
  return { ...copy, origin, previous, isCommitted: origin !== undefined && origin === labels[ORIGIN_LABEL] };
}

/** A user can deploy the stack to Skep after an interrupted run. Its tasks then create empty volumes. */
function checkMoved(workload: Workload, name: string, { volumes, missing }: TargetState): Finding[] {
  const present = volumes.filter((volume) => volume.name === name);
  const isCopied = present.some(({ labels }) => labels[ORIGIN_LABEL] !== undefined);
  return isCopied || present.length === 0 || missing.length > 0
    ? []
    : [
        blocker(
          `it runs in Skep, but volume ${name} there is not a copy of Docker's; to move the data, run ${undoCommand([workload.name])} first`,
        ),
      ];
}

function checkTarget(volume: VolumePlan, drafts: readonly Draft[], { target, allowed }: Context): Finding[] {
  const { name, move, isCommitted } = volume;
  const node = hostnameOf(move.to);
  const siblings = drafts.flatMap(({ copies }) => copies).filter((copy) => copy.name === name);
  const rival = siblings.find((copy) => copy.move !== move && copy.move.to.id === move.to.id);
  const present = target.placements.filter(
    (placement) => placement.name === name && placement.hasData !== false,
  );
  const elsewhere = present.filter(
    ({ nodeId, state }) => state !== 'stale' && !siblings.some((copy) => copy.move.to.id === nodeId),
  );
  const missing = target.missing.find(({ nodeId }) => nodeId === move.to.id);
  const mountedFrom = target.volumes.find(
    (other) => other.name === name && other.nodeId === move.to.id,
  )?.mountedFrom;
  return [
    ...(mountedFrom === undefined
      ? []
      : [
          blocker(
            `volume ${name} on ${node} is mounted from ${mountedFrom}, so a copy cannot replace it; remove it, or choose another node with --node`,
          ),
        ]),
    ...(missing === undefined ? [] : [blocker(`cannot list the volumes of ${node}: ${missing.reason}`)]),
    ...(rival === undefined
      ? []
      : [
          blocker(
            `two different copies of volume ${name} would move to ${node}; add a Skep node for each, and pair them with --node`,
          ),
        ]),
    ...elsewhere.map((placement) =>
      blocker(
        `Skep has another volume ${name} on ${placement.node}; remove it with "swarm volume rm ${name} --node ${placement.node}"`,
      ),
    ),
    ...(!isCommitted && present.some(({ nodeId }) => nodeId === move.to.id)
      ? [
          risk(
            'replace-volumes',
            `volume ${name} on ${node} has data, which Docker's copy replaces`,
            `remove it with "swarm volume rm ${name} --node ${node}"`,
            allowed,
          ),
        ]
      : []),
  ];
}
