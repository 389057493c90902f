import { PROJECT_HEADER, type Operation, type ServiceView } from '@skep/contract';
import { defined } from '@skep/kernel';
import { DEFAULT_PROJECT, type Task } from '@skep/model';

import type { SwarmApi } from '../swarm/swarm-api.ts';
import type { ProjectFilter } from './project-filter.ts';

interface Labelled {
  readonly labels?: Readonly<Record<string, string>> | undefined;
}

function withShortLabels<T extends Labelled>(filter: ProjectFilter, object: T): T {
  return object.labels === undefined ? object : { ...object, labels: filter.shortenLabels(object.labels) };
}

function shortSpec<T extends Labelled & { readonly name: string }>(filter: ProjectFilter, spec: T): T {
  return { ...withShortLabels(filter, spec), name: filter.shorten(spec.name) };
}

function shortTaskSpec(filter: ProjectFilter, spec: Task['spec']): Task['spec'] {
  const { mounts, secrets, configs } = spec.container;
  const container = defined<Task['spec']['container']>({
    ...withShortLabels(filter, spec.container),
    mounts: mounts?.map((mount) =>
      mount.type === 'volume'
        ? defined({
            ...mount,
            source: mount.source && filter.shorten(mount.source),
            volume: mount.volume && withShortLabels(filter, mount.volume),
          })
        : mount,
    ),
    secrets: secrets?.map((each) => ({ ...each, secretName: filter.shorten(each.secretName) })),
    configs: configs?.map((each) => ({ ...each, configName: filter.shorten(each.configName) })),
  });
  return { ...spec, container };
}

function shortService(filter: ProjectFilter, service: ServiceView): ServiceView {
  const short = (spec: ServiceView['spec']): ServiceView['spec'] => ({
    ...shortSpec(filter, spec),
    task: shortTaskSpec(filter, spec.task),
  });
  const { spec, previousSpec } = service;
  return { ...service, spec: short(spec), ...(previousSpec && { previousSpec: short(previousSpec) }) };
}

function shortTask(filter: ProjectFilter, task: Task): Task {
  const { serviceName, spec } = task;
  return {
    ...withShortLabels(filter, task),
    serviceName: filter.shorten(serviceName),
    spec: shortTaskSpec(filter, spec),
  };
}

function shortObject(
  filter: ProjectFilter,
  object: { readonly spec: Labelled & { readonly name: string } },
): object {
  return { ...object, spec: shortSpec(filter, object.spec) };
}

type Shorten = (filter: ProjectFilter, response: never) => object;

const listOf =
  (shorten: Shorten): Shorten =>
  (filter, page: { readonly items: readonly never[] }) => ({
    ...page,
    items: page.items.map((item) => shorten(filter, item)),
  });

/** The responses whose names Docker clients read. */
const SHORTENERS: Readonly<Partial<Record<Operation, Shorten>>> = {
  getService: shortService,
  listServices: listOf(shortService),
  getTask: shortTask,
  listTasks: listOf(shortTask),
  getNetwork: shortObject,
  listNetworks: listOf(shortObject),
  getSecret: shortObject,
  listSecrets: listOf(shortObject),
  getConfig: shortObject,
  listConfigs: listOf(shortObject),
};

/**
 * Returns a client that works in the project of a certificate. The managers qualify the short names of requests, and this
 * client shortens those of responses, because the Docker CLI compares them with the names in a Compose file.
 */
export function inProject(swarm: SwarmApi, filterOf: () => ProjectFilter | undefined): SwarmApi {
  const currentFilter = (): ProjectFilter | undefined => {
    const filter = filterOf();
    return filter?.project === DEFAULT_PROJECT ? undefined : filter;
  };
  const send = swarm.call.bind(swarm) as (operation: Operation, input?: object) => Promise<never>;
  const call = async (operation: Operation, input?: { readonly headers?: object }): Promise<unknown> => {
    const filter = currentFilter();
    if (filter === undefined) {
      return send(operation, input);
    }
    const headers = { ...input?.headers, [PROJECT_HEADER]: filter.project };
    const response = await send(operation, { ...input, headers });
    return SHORTENERS[operation]?.(filter, response) ?? response;
  };
  return {
    call: call as SwarmApi['call'],
    logs: (options) => swarm.logs(options),
  };
}
