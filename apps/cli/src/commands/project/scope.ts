import type { Command } from 'commander';

import { SwarmError } from '@skep/kernel';
import { ALL_PROJECTS, DEFAULT_PROJECT, isAnonymousVolumeName, qualifiedName } from '@skep/model';

import { connect, resolveTarget, type Connection, type GlobalOptions } from '../../connection/connection.ts';
import { assertProject, implicitProject, ownersOf, selectedProject } from '../../connection/project.ts';
import { allCommands, pathOf, rootOf } from '../../usage/tree.ts';

const commands = (text: string): ReadonlySet<string> => new Set(text.split(/,\s+/));

/** These commands and groups cover all projects, unless `--project` is on the command line. */
const OF_CLUSTER =
  commands(`init, join, leave, join-token, ca, info, update, unlock-key, unlock, backup, restore, node,
  rebalance, proxy, floating-ip, registry, notification, silence, heartbeat, container, image ls, image inspect, image rm,
  image pull, image push, recover, system,
  version, doctor, upgrade, user, token, role, setup-link, docker, audit, sso, network rotate-keys, template, project`);

/** These lists get `--all-projects`. */
const LISTS =
  commands(`service ls, service autoscale ls, schedule ls, stack ls, deployment ls, task ls, ps, secret ls,
  config ls, domain ls, network ls, certificate ls, volume ls, volume standbys, volume transfers, builds ls,
  events, top`);

/** The managers resolve these arguments, which can also be IDs or the names of shared objects. */
const REFERENCES = commands(
  'service, service=replicas, service-or-task, task, network, volume-or-id, source, destination',
);
const NAMES_ARE_REFERENCES = commands('network, secret, config, why, top');

/** The CLI qualifies these arguments and options, because it derives image names from them, or sends them to an engine. */
const NAMES = commands('stack, volume, as');

const ID = /^[a-z\d]{25}$/;

type Options = Readonly<Record<string, unknown>>;

/** The argument of a command handler. */
export interface CommandContext<O> {
  readonly connection: Connection;
  readonly options: O;
  readonly args: readonly string[];
}

const isIn = (set: ReadonlySet<string>, path: string): boolean =>
  path.split(' ').some((_, index, words) => set.has(words.slice(0, index + 1).join(' ')));

/** Adds `--all-projects` to the lists of objects that belong to a project. */
export function addAllProjects(program: Command): void {
  for (const command of allCommands(program).filter((each) => LISTS.has(pathOf(each)))) {
    command.option('--all-projects', 'include every project in which you have a role');
  }
}

type Kind = 'name' | 'reference' | undefined;

function argumentKind(path: string, placeholder: string): Kind {
  const isVolume = placeholder === 'name' && path.startsWith('volume ');
  if (NAMES.has(placeholder) || isVolume || path === 'rebalance') {
    return 'name';
  }
  const isReference = placeholder.startsWith('name')
    ? isIn(NAMES_ARE_REFERENCES, path)
    : REFERENCES.has(placeholder);
  return isReference ? 'reference' : undefined;
}

function optionKind(path: string, key: string): Kind {
  if (NAMES.has(key) || (key === 'service' && path === 'volume use')) {
    return 'name';
  }
  return key === 'service' || (key === 'name' && path === 'service create') ? 'reference' : undefined;
}

/** Returns the arguments and options of a command, with the names of objects replaced. */
function mapNames(
  command: Command,
  replace: (name: string, kind: NonNullable<Kind>, isArgument: boolean) => string,
): Omit<CommandContext<Options>, 'connection'> {
  const path = pathOf(command);
  const map = (value: unknown, kind: Kind, isArgument = false): unknown => {
    if (kind === undefined || typeof value !== 'string') {
      return Array.isArray(value) ? value.map((each) => map(each, kind, isArgument)) : value;
    }
    // A volume can be given as NODE/VOLUME. A data directory and an anonymous volume have no prefix.
    const [, node = '', name = value] = (kind === 'name' ? /^([^/]+\/)(.+)$/.exec(value) : null) ?? [];
    const hasNoPrefix = name === '' || name.startsWith('/') || ID.test(name) || isAnonymousVolumeName(name);
    const isLocalPath = path === 'cp' && !/^[^.:][^:]+:/.test(value);
    return hasNoPrefix || isLocalPath ? value : node + replace(name, kind, isArgument);
  };
  const args = command.registeredArguments.flatMap((argument, index) =>
    map(command.processedArgs[index], argumentKind(path, argument.name()), true),
  );
  const options = Object.entries(command.opts<Options>()).map(
    ([key, value]) => [key, map(value, optionKind(path, key))] as const,
  );
  return { args: args.filter((each) => typeof each === 'string'), options: Object.fromEntries(options) };
}

/**
 * Connects to the project of a command, and qualifies its names. Arguments that all have the prefix of one project
 * select it, and so do options if no argument is a name. Otherwise the flags, the environment or the context do.
 * @throws SwarmError if the selected project does not exist, or the manager has no projects.
 */
export async function contextOf(command: Command): Promise<CommandContext<Options>> {
  const path = pathOf(command);
  const global = rootOf(command).opts<GlobalOptions>();
  const base = connect(resolveTarget(global));
  const names: string[] = [];
  const subjects: string[] = [];
  const given = mapNames(command, (name, _kind, isArgument) => {
    names.push(name);
    subjects.push(...(isArgument ? [name] : []));
    return name;
  });
  const flag = projectFlag(command);
  const isWide = given.options['allProjects'] === true || (flag === undefined && isIn(OF_CLUSTER, path));
  if (isWide && names.length === 0) {
    return { ...given, connection: base.inProject(ALL_PROJECTS) };
  }
  const selected = selectedProject({ ...global, project: flag });
  // Without a selection, the names stay as they are, so a host without a manager can still handle them.
  const owners = await ownersOf(base, names).catch((error: unknown) => {
    if (selected !== undefined) {
      throw error;
    }
    return [];
  });
  const ownerOf = (name: string): string | undefined => owners[names.indexOf(name)];
  const [named = DEFAULT_PROJECT, other] = new Set((subjects.length > 0 ? subjects : names).map(ownerOf));
  const isNamed = named !== DEFAULT_PROJECT && other === undefined;
  const project = isNamed
    ? named
    : (selected ?? (names.length === 0 ? undefined : await implicitProject(base)));
  if (selected !== undefined && (!isNamed || flag !== undefined)) {
    await checkSelection(base, path, selected);
  }
  const qualified = mapNames(command, (name, kind) =>
    kind === 'name' && ownerOf(name) === DEFAULT_PROJECT
      ? qualifiedName(flag ?? project ?? DEFAULT_PROJECT, name)
      : name,
  );
  const selection = isWide ? ALL_PROJECTS : project;
  return { ...qualified, connection: selection === undefined ? base : base.inProject(selection) };
}

/** Returns the `--project` of the command line. A command that limits a credential also has the flag itself. */
export function projectFlag(command: Command): string | undefined {
  return command.opts<GlobalOptions>().project ?? rootOf(command).opts<GlobalOptions>().project;
}

async function checkSelection(connection: Connection, path: string, project: string): Promise<void> {
  if (path.startsWith('migrate') && project !== DEFAULT_PROJECT) {
    throw new SwarmError(
      'invalid_argument',
      `project ${project} is selected, but a migration keeps all names; use --project default`,
    );
  }
  await assertProject(connection, project);
}
