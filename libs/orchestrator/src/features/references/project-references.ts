import type { SwarmError } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  STACK_LABEL,
  claimedDomainsOf,
  imagesOf,
  isForeignImage,
  localImageNameOf,
  projectPrefix,
  sidecarTargetOf,
  startAfterOf,
  START_AFTER_LABEL,
  type Labels,
  type ServiceSpec,
} from '@skep/model';
import { routeLabelOf, routesOf } from '@skep/model/route-labels';
import { hasProjects, imageScopeOf, projectOf, type ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';

/** A message about one project must not name the objects of another. */
export function isSameProject(tx: ReadTx, a: string, b: string): boolean {
  return projectOf(tx, a) === projectOf(tx, b);
}

function outsideProject(project: string, [path, what, name]: readonly [string, string, string]): SwarmError {
  return invalidField(
    path,
    `${what} ${name} is outside project ${project}; only networks, secrets and configs can be shared`,
  );
}

function assertOwn(
  tx: ReadTx,
  owner: string,
  [path, what, name]: readonly [string, string, string | undefined],
): void {
  if (name !== undefined && !isSameProject(tx, name, owner)) {
    throw outsideProject(projectOf(tx, owner), [path, what, name]);
  }
}

/** Rejects an object whose label puts it in the stack of another project. */
export function assertStackInProject(
  tx: ReadTx,
  { name, labels }: { readonly name: string; readonly labels?: Labels | undefined },
): void {
  assertOwn(tx, name, [`labels.${STACK_LABEL}`, 'stack', labels?.[STACK_LABEL]]);
}

/** Returns the text with which every expansion of a volume name starts. `isOpen`: a template adds more. */
function volumePrefixOf(
  source: string,
  serviceName: string,
): { readonly text: string; readonly isOpen: boolean } {
  const known = source
    .replaceAll(/\{\{\s*\.Service\.Name\s*\}\}/g, serviceName)
    .replace(/\{\{\s*\.Task\.Name\s*\}\}/, `${serviceName}.{{`);
  const end = known.indexOf('{{');
  return { text: end === -1 ? known : known.slice(0, end), isOpen: end !== -1 };
}

/** A template that only prints the ID, slot or node of a task. Its author does not choose the result. */
const PLAIN_TEMPLATE = /\{\{\s*\.(?:Service\.(?:ID|Name)|(?:Task|Node)\.[\w.]+)\s*\}\}/g;

/** Whether a spec of the default project would refer to the objects of a project that does not exist yet. */
export function refersToPrefix({ name, labels, task }: ServiceSpec, prefix: string): boolean {
  const hasPrefix = (text: string | undefined): boolean => text?.toLowerCase().startsWith(prefix) === true;
  const volumes = (task.container.mounts ?? []).flatMap(({ type, source = '' }) =>
    type === 'volume' ? source : [],
  );
  return (
    [labels?.[STACK_LABEL], sidecarTargetOf(task), ...imagesOf(task.container).map(localImageNameOf)].some(
      hasPrefix,
    ) ||
    volumes.some((source) => {
      const { text } = volumePrefixOf(source, name);
      return (
        hasPrefix(text) ||
        (source.replaceAll(PLAIN_TEMPLATE, '').includes('{{') && prefix.startsWith(text.toLowerCase()))
      );
    })
  );
}

function assertOwnVolumes(tx: ReadTx, spec: ServiceSpec, stored: ServiceSpec | undefined): void {
  spec.task.container.mounts?.forEach(({ type, source = '' }, index) => {
    if (type !== 'volume' || source === '') {
      return;
    }
    const path = `task.container.mounts[${String(index)}].source`;
    const { text, isOpen } = volumePrefixOf(source, spec.name);
    assertOwn(tx, spec.name, [path, 'volume', text]);
    // A template that reads no label expands as it did before the project existed.
    const isStored =
      !source.includes('Labels') &&
      stored?.task.container.mounts?.some((mount) => mount.source === source) === true;
    const canReachOther = ({ name }: { readonly name: string }): boolean =>
      name !== DEFAULT_PROJECT && projectPrefix(name).startsWith(text.toLowerCase());
    if (
      isOpen &&
      !isStored &&
      projectOf(tx, spec.name) === DEFAULT_PROJECT &&
      tx.list('project').some(canReachOther)
    ) {
      throw invalidField(
        path,
        `the template of volume ${source} could name a volume of another project; start it with fixed text, such as "${spec.name}_"`,
      );
    }
  });
}

/** An image that was built for a project has its prefix. Other projects could read its files. */
function assertOwnImages(tx: ReadTx, { name, task }: ServiceSpec): void {
  const project = projectOf(tx, name);
  // The first test needs no list of projects, and rules out most images.
  const foreign = imagesOf(task.container).find(
    (image) => isForeignImage({ project }, image) && isForeignImage(imageScopeOf(tx, project), image),
  );
  if (foreign !== undefined) {
    throw outsideProject(project, ['task.container.image', 'image', localImageNameOf(foreign)]);
  }
}

/** One project has all paths of a host, because the pages of a host share their cookies. */
export function assertOwnHosts(tx: ReadTx, spec: ServiceSpec, stored: ServiceSpec | undefined): void {
  if (!hasProjects(tx)) {
    return;
  }
  const held = new Set(
    routesOf(stored ?? {})
      .flatMap(claimedDomainsOf)
      .map(({ host }) => host),
  );
  for (const route of routesOf(spec)) {
    for (const { host } of claimedDomainsOf(route).filter((domain) => !held.has(domain.host))) {
      const wildcard = `*${host.slice(host.indexOf('.'))}`;
      const claimed = [host, wildcard].find((each) =>
        tx.servicesByDomain(each).some((other) => !isSameProject(tx, other.spec.name, spec.name)),
      );
      if (claimed !== undefined) {
        const label = routeLabelOf(route.name);
        throw invalidField(
          `labels.${label}`,
          `label ${label}: another project serves ${host}; use another host name`,
          'in_use',
        );
      }
    }
  }
}

/**
 * Rejects the references of a service that can never cross projects. Its networks, secrets and configs are resolved in
 * the view of its project instead.
 * @throws SwarmError `invalid_argument`.
 */
export function assertOwnReferences(tx: ReadTx, spec: ServiceSpec, stored: ServiceSpec | undefined): void {
  if (!hasProjects(tx)) {
    return;
  }
  assertStackInProject(tx, spec);
  assertOwn(tx, spec.name, [
    `task.container.labels.${STACK_LABEL}`,
    'stack',
    spec.task.container.labels?.[STACK_LABEL],
  ]);
  assertOwn(tx, spec.name, ['task.networks', 'service', sidecarTargetOf(spec.task)]);
  startAfterOf(spec.labels).forEach(({ service }) =>
    assertOwn(tx, spec.name, [`labels.${START_AFTER_LABEL}`, 'service', service]),
  );
  assertOwnVolumes(tx, spec, stored);
  assertOwnImages(tx, spec);
}
