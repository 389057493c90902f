import {
  expandTemplate,
  volumeStorageOf,
  type Labels,
  type Mount,
  type Node,
  type ServiceSpec,
} from '@skep/model';
import { constraintSubject, constraintsOf, matchesConstraint } from '@skep/model/constraint';

import { containerName, usersOf, PROJECT_LABEL, type EngineVolume } from '../docker/objects.ts';
import { blocker, difference, risk, type Finding, type Risk } from './findings.ts';
import type { Instance } from './markers.ts';
import { hostnameOf, unreachable, type NodeMove, type NodePlan } from './nodes.ts';
import type { TargetState } from './target.ts';
import { declares, isLocal, isMounted, pluginNameOf } from './volume-drivers.ts';
import type { SourceService, Workload } from './workloads.ts';

const SWARM_SERVICE_LABEL = 'com.docker.swarm.service.id';

/** A volume on one Docker node whose files are copied. */
export interface SourceCopy {
  readonly name: string;
  readonly move: NodeMove;
  readonly labels: Labels;
  readonly sizeBytes: number | undefined;
}

export interface MountPlan {
  readonly copies: readonly SourceCopy[];
  /** The disks and directories of the host that its volumes mount. */
  readonly devices: readonly string[];
  readonly findings: readonly Finding[];
}

interface Context {
  readonly workload: Workload;
  readonly target: TargetState;
  readonly moves: NodePlan['moves'];
  readonly allowed: readonly Risk[];
}

export const keyOfCopy = ({ name, move }: SourceCopy): string => `${move.from.id}/${name}`;

/** Finds the volumes of a service. `spec` is its spec in Skep. */
export function planMounts(service: SourceService, spec: ServiceSpec, context: Context): MountPlan {
  const mounts = spec.task.container.mounts ?? [];
  const plans = mounts.flatMap(({ source, ...mount }) =>
    mount.type === 'volume' && source !== undefined
      ? [planVolume({ ...service, spec }, { ...mount, source }, context)]
      : [],
  );
  return {
    copies: plans.flatMap(({ copies }) => copies),
    devices: plans.flatMap(({ devices }) => devices),
    findings: [...plans.flatMap(({ findings }) => findings), ...checkAnonymous(service, context)],
  };
}

/** Docker deletes the anonymous volumes of a task when it scales its service down. */
function checkAnonymous(
  { spec, instances, containers }: SourceService,
  { workload, moves, allowed }: Context,
): Finding[] {
  const named = new Set(
    spec.task.container.mounts
      ?.filter(({ source }) => source !== undefined)
      .map(({ target }) => target.replace(/(.)\/$/, '$1')),
  );
  const paths = containers
    .flatMap(({ Mounts }) => Mounts ?? [])
    .filter(({ Type, Destination }) => Type === 'volume' && !named.has(Destination))
    .map(({ Destination }) => Destination);
  const unchecked = instances
    .flatMap(({ nodeId }) => moves.get(nodeId)?.from ?? [])
    .filter(({ engine }) => engine === undefined);
  return [
    ...paths.map((path) =>
      risk(
        'anonymous-volumes',
        `${spec.name} has an anonymous volume at ${path}, which Docker deletes when the task stops`,
        'move its files into a named volume',
        allowed,
      ),
    ),
    ...(workload.isStopped ? [] : unchecked).map(({ hostname }) =>
      risk(
        'anonymous-volumes',
        `${spec.name} may have anonymous volumes on ${hostname}, which cannot be reached; Docker deletes them when the task stops`,
        `connect with --source-node ${hostname}=ssh://USER@HOST`,
        allowed,
      ),
    ),
  ];
}

/** Returns the name that a task gets. What identifies a task, service or node differs between the clusters. */
function volumeName(
  template: string,
  spec: ServiceSpec,
  { slot }: Instance,
  node: { readonly id: string; readonly hostname: string },
): string {
  const context = {
    Service: { ID: node.id, Name: spec.name, Labels: spec.labels ?? {} },
    Node: { ID: node.id, Hostname: node.hostname, Platform: { Architecture: '', OS: 'linux' } },
    Task: { ID: node.id, Name: node.id, Slot: slot === 0 ? node.id : String(slot) },
  };
  return expandTemplate(template, context, `the volume of ${spec.name}`);
}

function planVolume(
  service: SourceService,
  mount: Mount & { readonly source: string },
  context: Context,
): MountPlan {
  const { spec } = service;
  const copies: SourceCopy[] = [];
  const devices: string[] = [];
  const findings: Finding[] = [];
  const { moves } = context;
  const holders = [...moves.values()].filter(({ from }) =>
    from.engine?.volumes.some((volume) => volume.Name === mount.source && isLocal(volume)),
  );
  const instances =
    service.instances.length > 0
      ? service.instances
      : holders.map(({ from }) => ({ nodeId: from.id, slot: 1 }));
  if (service.instances.length === 0 && (holders.length > 1 || mount.source.includes('{{'))) {
    return {
      copies,
      devices,
      findings: [
        blocker(
          `${spec.name} has no task, so it is unknown which copies of volume ${mount.source} are current; start the service in Docker`,
        ),
      ],
    };
  }
  instances
    .toSorted((a, b) => a.slot - b.slot)
    .forEach((instance, index) => {
      const move = moves.get(instance.nodeId);
      if (move?.from.engine === undefined) {
        findings.push(
          move === undefined
            ? blocker(`the Docker node with volume ${mount.source} has left the swarm`)
            : unreachable(move.from, `volume ${mount.source}`),
        );
        return;
      }
      const name = volumeName(mount.source, spec, instance, move.from);
      // Skep numbers the slots from 1, without gaps.
      const slot = instance.slot === 0 ? 0 : index + 1;
      if (
        name !==
        volumeName(
          mount.source,
          spec,
          { ...instance, slot },
          { id: move.to.id, hostname: hostnameOf(move.to) },
        )
      ) {
        findings.push(
          blocker(
            `${spec.name} would not use volume ${name} in Skep, where ${mount.source} gives another name; use a name that depends only on consecutive slots`,
          ),
        );
        return;
      }
      const volume = move.from.engine.volumes.find(({ Name }) => Name === name);
      if (volume !== undefined && !declares(mount, volume)) {
        findings.push(otherStorage(spec, name, move));
      } else if (volume !== undefined && isLocal(volume)) {
        const size = volume.UsageData?.Size ?? -1;
        copies.push({ name, move, labels: volume.Labels ?? {}, sizeBytes: size < 0 ? undefined : size });
        findings.push(...checkCopy(spec, { name, move }, context));
      } else if (volume !== undefined) {
        devices.push(...devicesOf(volume));
        findings.push(...checkMountedVolume(volume, context));
      }
    });
  const left = holders.filter((move) => !copies.some((copy) => copy.move === move));
  return { copies, devices, findings: [...findings, ...checkOtherCopies(service, { mount, left }, context)] };
}

const otherStorage = ({ name }: ServiceSpec, volume: string, { from }: NodeMove): Finding =>
  blocker(
    `volume ${volume} on ${from.hostname} has another driver or other options than ${name} would use in Skep; give the mount and the volumes of all nodes the same ones`,
  );

/** Reports the copies that stay in Docker. A task that Docker has rescheduled leaves its data on the previous node. */
function checkOtherCopies(
  { spec, instances }: SourceService,
  { mount, left }: { readonly mount: Mount; readonly left: readonly NodeMove[] },
  { moves }: Context,
): Finding[] {
  const { source = '', volume } = mount;
  const unchecked = [...moves.values()]
    .map(({ from }) => from)
    .filter(({ id, engine }) => engine === undefined && !instances.some(({ nodeId }) => nodeId === id));
  return [
    ...left.map(({ from }) =>
      difference(
        `no task of ${spec.name} uses the volume ${source} on ${from.hostname}, so that copy does not move with it`,
      ),
    ),
    ...(isMounted(volume?.driver) ? [] : unchecked).map((node) =>
      instances.length === 0
        ? unreachable(node, `volume ${source}`)
        : difference(
            `${node.hostname} cannot be reached; if it has a copy of volume ${source}, that copy does not move`,
          ),
    ),
  ];
}

function checkCopy(
  spec: ServiceSpec,
  { name, move: { from, to } }: Pick<SourceCopy, 'name' | 'move'>,
  { workload }: Context,
): Finding[] {
  const strangers = usersOf(from.engine?.containers ?? [], name).filter(
    ({ Labels }) => Labels?.[workload.kind === 'project' ? PROJECT_LABEL : SWARM_SERVICE_LABEL] === undefined,
  );
  const { constraints = [] } = spec.task.placement ?? {};
  const unmet = constraintsOf(spec.task.placement).findIndex(
    (constraint) => !matchesConstraint(constraint, constraintSubject(to)),
  );
  const remedy = `choose another node with --node ${from.hostname}=NODE`;
  const state = to.status.state === 'ready' ? to.spec.availability : to.status.state;
  return [
    ...strangers.map((container) =>
      blocker(
        `container ${containerName(container)} on ${from.hostname} also uses volume ${name}; stop it first`,
      ),
    ),
    ...(unmet < 0
      ? []
      : [
          blocker(
            `volume ${name} would move to ${hostnameOf(to)}, which does not satisfy "${constraints[unmet] ?? ''}" of ${spec.name}; ${remedy}`,
          ),
        ]),
    ...(state === 'active'
      ? []
      : [blocker(`volume ${name} would move to ${hostnameOf(to)}, whose state is ${state}; ${remedy}`)]),
  ];
}

const devicesOf = ({ Driver, Options }: EngineVolume): string[] =>
  Driver === 'local' && volumeStorageOf(Options ?? {}) === 'device' ? [Options?.['device'] ?? ''] : [];

/** The files of such a volume are outside Docker, so Skep mounts them again. */
function checkMountedVolume({ Name, Driver, Options }: EngineVolume, context: Context): Finding[] {
  if (Driver !== 'local') {
    const plugin = pluginNameOf(Driver);
    const hasPlugin = ({ description }: Node): boolean =>
      description?.engine.plugins?.some(({ type, name }) => type === 'Volume' && name === plugin) === true;
    return context.target.nodes.some(hasPlugin)
      ? [
          difference(
            `volume ${Name} is not copied; the plugin ${plugin} on Skep's nodes must provide the same storage`,
          ),
        ]
      : [
          blocker(
            `volume ${Name} needs the plugin ${plugin}, which no Skep node has; run it there as a host service`,
          ),
        ];
  }
  return volumeStorageOf(Options ?? {}) === 'network'
    ? [
        difference(
          `volume ${Name} is not copied; Skep's nodes must be able to mount ${Options?.['device'] ?? ''}`,
        ),
      ]
    : [];
}
