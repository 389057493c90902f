import type { StackSpecs } from '@skep/compose';
import { mapImages, qualifiedImage, type ServiceSpec } from '@skep/model';
import {
  nameInProject,
  qualifyReference,
  qualifyServiceSpec,
} from '@skep/orchestrator/features/references/project-names';
import { hasProjects, projectOf, type ReadTx } from '@skep/store';

type Payload = StackSpecs['secrets'][number];

/** Reports whether the stack manages a secret or config, which is false for an external one. */
export const isManaged = ({ data, isKept, source }: Payload): boolean =>
  (data ?? source) !== undefined || isKept === true;

/** Qualifies the images that the stack has built, which have a digest. Without a build, a name can be that of a registry. */
function withBuiltImages(project: string, { services, builtNames }: StackSpecs): ServiceSpec[] {
  const names = new Set(builtNames.values());
  const built = new Set(
    services
      .map(({ task }) => task.container.image.split('@'))
      .flatMap(([name = '', digest]) => (digest !== undefined && names.has(name) ? name : [])),
  );
  const qualify = (image: string): string =>
    built.has(image.split('@')[0] ?? '') ? qualifiedImage(project, image) : image;
  return services.map((spec) => ({
    ...spec,
    task: { ...spec.task, container: mapImages(spec.task.container, qualify) },
  }));
}

/**
 * Moves the explicit and external names of a Compose file into the project of its stack. The other names start with
 * that of the stack, and already have the prefix.
 * @throws SwarmError `invalid_argument` for a name that is too long, or that belongs to another project.
 */
export function qualifyStack<S extends StackSpecs>(tx: ReadTx, stack: S): S {
  if (!hasProjects(tx)) {
    return stack;
  }
  const project = projectOf(tx, stack.name);
  const planned = new Set<string>();
  const qualify = (kind: 'network' | 'secret' | 'config', name: string, isOwn: boolean): string => {
    if (!isOwn) {
      return qualifyReference(tx, project, { kind, ref: name });
    }
    const qualified = nameInProject(tx, project, name);
    planned.add(`${kind}/${qualified}`);
    return qualified;
  };
  const networks = stack.networks.map((network) => ({
    ...network,
    spec: { ...network.spec, name: qualify('network', network.spec.name, !network.isExternal) },
  }));
  const secrets = stack.secrets.map((each) => ({
    ...each,
    name: qualify('secret', each.name, isManaged(each)),
  }));
  const configs = stack.configs.map((each) => ({
    ...each,
    name: qualify('config', each.name, isManaged(each)),
  }));
  const services = withBuiltImages(project, stack).map((spec) =>
    qualifyServiceSpec(tx, project, spec, planned),
  );
  const builtNames = new Map(
    [...stack.builtNames].map(([key, name]) => [key, qualifiedImage(project, name)]),
  );
  return { ...stack, networks, secrets, configs, services, builtNames };
}
