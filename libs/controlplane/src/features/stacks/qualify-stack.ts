import type { StackSpecs } from '@skep/compose';
import {
  nameInProject,
  qualifyReference,
  qualifyServiceSpec,
} from '@skep/orchestrator/control/project-names';
import { hasProjects, projectOf, type ReadTx } from '@skep/store';

type Payload = StackSpecs['secrets'][number];

/** Reports whether the stack manages a secret or config, which is false for an external one. */
export const isManaged = ({ data, isKept }: Payload): boolean => data !== undefined || isKept === true;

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
  const services = stack.services.map((spec) => qualifyServiceSpec(tx, project, spec, planned));
  return { ...stack, networks, secrets, configs, services };
}
