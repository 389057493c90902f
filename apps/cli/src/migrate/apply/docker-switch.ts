import { randomUUID } from 'node:crypto';

import type { DockerService, DockerServiceSpec } from '@skep/docker-api';
import { pollUntil } from '@skep/io/timers';
import { SwarmError } from '@skep/kernel';

import { filters, ignoreNotFound, type DockerClient } from '../docker/client.ts';
import {
  PROJECT_LABEL,
  containerName,
  hasEnded,
  isActive,
  type EngineContainer,
  type SourceState,
  type SwarmTask,
} from '../docker/objects.ts';
import {
  MARKER_LABEL,
  isStoppedSpec,
  markerVolumeOf,
  originalSpec,
  serviceMarkerOf,
  stoppedSpec,
  type Marker,
  type ProjectMarker,
} from '../plan/markers.ts';
import type { WorkloadPlan } from '../plan/plan.ts';
import { graceSecondsOf } from '../plan/report.ts';
import {
  instancesOf,
  projectContainersOf,
  projectMarkerOf,
  type InspectedContainer,
  type Workload,
} from '../plan/workloads.ts';
import type { Migration, Snapshot } from './migration.ts';

/* Stops workloads in Docker, and starts them again. Neither deletes anything of the user's. */

const POLL_MS = 200;
const STOP_MARGIN_MS = 60_000;
const START_MS = 300_000;

/** Resolves when no task or container of the workloads runs any more. */
export async function stopInDocker(
  { docker: { manager }, line }: Migration,
  { source, target }: Snapshot,
  step: readonly WorkloadPlan[],
): Promise<void> {
  const marker = { clusterId: target.clusterId, stopId: randomUUID().slice(0, 8) };
  const names = step.map(({ workload }) => workload.name).join(', ');
  line.show(`${names}: stopping in Docker`);
  for (const { workload } of step.filter(
    ({ workload: { kind, isStopped } }) => kind === 'project' && !isStopped,
  )) {
    await stopProject(manager, source, workload.name, marker);
  }
  const services = step.flatMap(({ workload }) => workload.dockerServices);
  for (const service of services.filter(({ Spec }) => !isStoppedSpec(Spec))) {
    await updateService(
      manager,
      service,
      stoppedSpec(service, { ...marker, instances: instancesOf(source, service) }),
    );
  }
  const timeoutMs = Math.max(...step.map(graceSecondsOf)) * 1000 + STOP_MARGIN_MS;
  const projects = step
    .filter(({ workload }) => workload.kind === 'project')
    .map(({ workload }) => workload.name);
  const haveStopped = async (): Promise<boolean> =>
    !(await listsActiveContainer(manager, projects)) &&
    (await tasksOf(manager, services)).every(
      (task) => hasEnded(task) || task.NodeID === undefined || isOnLostNode(task, source),
    );
  if (!(await pollUntil(haveStopped, { timeoutMs, intervalMs: POLL_MS }))) {
    throw new SwarmError(
      'deadline_exceeded',
      `the tasks of ${names} have not stopped; see "docker service ps"`,
    );
  }
  line.end(`${names}: stopped in Docker`);
}

/** Docker responds to a stop before it updates its list of containers. */
async function listsActiveContainer(engine: DockerClient, projects: readonly string[]): Promise<boolean> {
  const active = projects.length === 0 ? [] : await engine.get<EngineContainer[]>('/containers/json');
  return active.some(({ Labels }) => projects.includes(Labels?.[PROJECT_LABEL] ?? ''));
}

/** Docker has replaced such a task already, and shows its last state until the node returns. */
function isOnLostNode({ ID }: SwarmTask, { tasks, nodes }: SourceState): boolean {
  const before = tasks.find((task) => task.ID === ID);
  return nodes.find(({ id }) => id === before?.NodeID)?.isDown === true;
}

/** The version makes Docker reject the update if the service has changed since it was read. */
function updateService(
  manager: DockerClient,
  { ID, Version }: DockerService,
  spec: DockerServiceSpec,
): Promise<void> {
  return manager.call('POST', `/services/${ID}/update?version=${String(Version.Index)}`, spec);
}

async function tasksOf(manager: DockerClient, services: readonly DockerService[]): Promise<SwarmTask[]> {
  return services.length === 0
    ? []
    : manager.get(`/tasks?${filters({ service: services.map(({ ID }) => ID) })}`);
}

async function stopProject(
  engine: DockerClient,
  source: SourceState,
  name: string,
  marker: Marker,
): Promise<void> {
  const members = projectContainersOf(source, name);
  const inspected = source.projects.find((project) => project.name === name)
    ?.containers as readonly InspectedContainer[];
  const stored: ProjectMarker = {
    ...marker,
    containers: inspected.map(({ Id, State, HostConfig, NetworkSettings }) => ({
      id: Id,
      state: { ...State, Health: undefined },
      ports: NetworkSettings.Ports,
      restartPolicy: HostConfig.RestartPolicy,
      wasActive: members.some((member) => member.Id === Id && isActive(member)),
    })),
  };
  // Docker keeps the labels of an existing volume, so the marker of an interrupted run stays.
  await engine.call('POST', '/volumes/create', {
    Name: markerVolumeOf(name),
    Labels: { [MARKER_LABEL]: JSON.stringify(stored) },
  });
  await Promise.all(
    members.map(async ({ Id }) => {
      // With `restart: always`, Docker would start the container again after a reboot.
      await engine.call('POST', `/containers/${Id}/update`, { RestartPolicy: { Name: 'no' } });
      await engine.call('POST', `/containers/${Id}/stop`).catch(ignoreNotFound);
    }),
  );
}

/** Restores what {@link stopInDocker} changed, and waits until the tasks run. */
export async function startInDocker(
  { docker: { manager }, line, options }: Migration,
  source: SourceState,
  workload: Workload,
): Promise<void> {
  line.show(`${workload.name}: starting in Docker`);
  await (workload.kind === 'project' ? startProject(manager, source, workload.name) : Promise.resolve());
  const marked = workload.dockerServices.filter(({ Spec }) => serviceMarkerOf(Spec) !== undefined);
  for (const service of marked) {
    await updateService(manager, service, originalSpec(service));
  }
  let waiting: string[] = [];
  const haveStarted = async (): Promise<boolean> => {
    const tasks = await tasksOf(manager, marked);
    const running = ({ ID }: DockerService): SwarmTask[] =>
      tasks.filter(
        ({ ServiceID, DesiredState, Status }) =>
          ServiceID === ID && DesiredState === 'running' && Status.State === 'running',
      );
    waiting = marked
      .filter((service) => running(service).length < instancesOf(source, service).length)
      .map(({ Spec }) => Spec.Name ?? '');
    return waiting.length === 0;
  };
  if (!(await pollUntil(haveStarted, { timeoutMs: options.timeoutMs ?? START_MS, intervalMs: POLL_MS }))) {
    throw new SwarmError(
      'deadline_exceeded',
      `Docker has not started all tasks of ${waiting.join(', ')} yet; see "docker service ps"`,
    );
  }
  line.end(`${workload.name}: running in Docker`);
}

async function startProject(engine: DockerClient, source: SourceState, name: string): Promise<void> {
  const members = projectContainersOf(source, name);
  for (const { id, restartPolicy, wasActive } of projectMarkerOf(source, name)?.containers ?? []) {
    const member = members.find(({ Id }) => Id === id);
    if (member !== undefined) {
      await engine.call('POST', `/containers/${id}/update`, { RestartPolicy: restartPolicy });
      await (wasActive
        ? engine.call('POST', `/containers/${containerName(member)}/start`)
        : Promise.resolve());
    }
  }
  await engine.call('DELETE', `/volumes/${markerVolumeOf(name)}`).catch(ignoreNotFound);
}
